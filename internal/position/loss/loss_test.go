package loss

import (
	"testing"

	"cdcd/internal/mark"
	"cdcd/internal/position"
)

func TestDecide(t *testing.T) {
	waits, leaves, stops := Decision{Action: Wait}, Decision{Action: Leave}, Decision{mark.Source, Stop}
	for name, tt := range map[string]struct {
		kind Kind
		role Role
		want Decision
	}{
		"no loss":                      {None, Role{}, Decision{}},
		"purged witnesses":             {Uncompared, Role{}, Decision{mark.Unverified, Follow}},
		"reset by the operator":        {Abandoned, Role{}, Decision{mark.Source, Follow}},
		"undone DDL":                   {Contradicted, Role{}, Decision{mark.Source, Follow}},
		"idle copy":                    {Behind, Role{}, waits},
		"idle copy in a list":          {Behind, Role{Listed: true, LastResort: true}, waits},
		"copy with a new identity":     {Forked, Role{}, stops},
		"stopped replica with errants": {Forked, Role{Replica: true}, waits},
		"replica that is being built":  {Forked, Role{ReadOnly: true}, waits},
		"lagging group member":         {Forked, Role{Member: true}, waits},
		"copy beside other servers":    {Forked, Role{Listed: true}, leaves},
		"copy without a candidate":     {Forked, Role{Listed: true, LastResort: true}, stops},
		"promoted MariaDB replica":     {Renumbered, Role{Replica: true}, stops},
		"MariaDB replica with writes":  {Renumbered, Role{Replica: true, Replicating: true}, waits},
		"Galera node":                  {Renumbered, Role{Member: true}, waits},
		"promoted replica in a list":   {Renumbered, Role{Listed: true}, leaves},
		"restored primary":             {Reset, Role{}, stops},
		"restored single replica":      {Reset, Role{Replica: true}, stops},
		"restored primary in a list":   {Reset, Role{Listed: true}, Decision{mark.Source, Leave}},
		"restored replica in a list":   {Reset, Role{Listed: true, Replica: true, LastResort: true}, leaves},
		"reused GTIDs":                 {Replaced, Role{Replica: true}, stops},
		"reused by a listed primary":   {Replaced, Role{Listed: true}, stops},
		"reused on a listed replica":   {Replaced, Role{Listed: true, Replica: true}, Decision{mark.Source, Leave}},
		"reused on a read-only server": {Replaced, Role{Listed: true, ReadOnly: true}, Decision{mark.Source, Leave}},
	} {
		if got := Decide(tt.kind, tt.role); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestClassify(t *testing.T) {
	for want, v := range map[Kind]position.Verdict{Behind: {}, Forked: {Forked: true}, Renumbered: {Forked: true, Diverged: true}} {
		if got := Classify(v); got != want {
			t.Errorf("got %d, want %d", got, want)
		}
	}
}
