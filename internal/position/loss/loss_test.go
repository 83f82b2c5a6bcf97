package loss

import (
	"testing"

	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/problem"
)

func TestDecide(t *testing.T) {
	waits, leaves, stops := Decision{Action: Wait}, Decision{Action: Leave}, Decision{mark.Source, Stop}
	for name, tt := range map[string]struct {
		kind problem.Loss
		role Role
		want Decision
	}{
		"no loss":                      {problem.NoLoss, Role{}, Decision{}},
		"purged witnesses":             {problem.Uncompared, Role{}, Decision{mark.Unverified, Follow}},
		"reset by the operator":        {problem.Abandoned, Role{}, Decision{mark.Source, Follow}},
		"undone DDL":                   {problem.Contradicted, Role{}, Decision{mark.Source, Follow}},
		"server without a binlog":      {problem.Unlogged, Role{}, Decision{mark.Unverified, Stop}},
		"published rollback":           {problem.RolledBack, Role{Listed: true}, stops},
		"purge":                        {problem.Purged, Role{}, Decision{Action: Stop}},
		"purge in a list":              {problem.Purged, Role{Listed: true}, leaves},
		"offset of another server":     {problem.Foreign, Role{}, waits},
		"idle copy":                    {problem.Behind, Role{}, waits},
		"idle copy in a list":          {problem.Behind, Role{Listed: true, LastResort: true}, waits},
		"copy with a new identity":     {problem.Forked, Role{}, stops},
		"stopped replica with errants": {problem.Forked, Role{Replica: true}, waits},
		"replica that is being built":  {problem.Forked, Role{ReadOnly: true}, waits},
		"lagging group member":         {problem.Forked, Role{Member: true}, waits},
		"copy beside other servers":    {problem.Forked, Role{Listed: true}, leaves},
		"copy without a candidate":     {problem.Forked, Role{Listed: true, LastResort: true}, stops},
		"promoted MariaDB replica":     {problem.Renumbered, Role{Replica: true}, stops},
		"MariaDB replica with writes":  {problem.Renumbered, Role{Replica: true, Replicating: true}, waits},
		"Galera node":                  {problem.Renumbered, Role{Member: true}, waits},
		"promoted replica in a list":   {problem.Renumbered, Role{Listed: true}, leaves},
		"restored primary":             {problem.Reset, Role{}, stops},
		"restored single replica":      {problem.Reset, Role{Replica: true}, stops},
		"restored primary in a list":   {problem.Reset, Role{Listed: true}, Decision{mark.Source, Leave}},
		"restored replica in a list":   {problem.Reset, Role{Listed: true, Replica: true, LastResort: true}, leaves},
		"reused GTIDs":                 {problem.Replaced, Role{Replica: true}, stops},
		"reused by a listed primary":   {problem.Replaced, Role{Listed: true}, stops},
		"reused on a listed replica":   {problem.Replaced, Role{Listed: true, Replica: true}, Decision{mark.Source, Leave}},
		"reused on a read-only server": {problem.Replaced, Role{Listed: true, ReadOnly: true}, Decision{mark.Source, Leave}},
	} {
		if got := Decide(tt.kind, tt.role); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestClassify(t *testing.T) {
	for want, v := range map[problem.Loss]position.Verdict{problem.Behind: {}, problem.Forked: {Forked: true}, problem.Renumbered: {Forked: true, Diverged: true}} {
		if got := Classify(v); got != want {
			t.Errorf("got %d, want %d", got, want)
		}
	}
}
