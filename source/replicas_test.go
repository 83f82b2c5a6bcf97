package source

import (
	"context"
	"database/sql"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
)

// refusing is a server that refuses each statement.
type refusing struct{}

func (refusing) Query(context.Context, string) ([][]sql.NullString, error) {
	return nil, mysql.NewDefaultError(mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR, "SUPER")
}

// interrupting is a server that fails each statement with its code.
type interrupting uint16

func (code interrupting) Query(context.Context, string) ([][]sql.NullString, error) {
	return nil, mysql.NewError(uint16(code), "interrupted")
}

func TestInspect_InterruptionIsNotRejection(t *testing.T) {
	for i, inspect := range []func(context.Context, Querier, *ServerInfo) error{InspectReplication, InspectReplicas, InspectRDS} {
		for _, code := range []uint16{1317, 1927, 2013} {
			var info ServerInfo
			info.RDS.Is = true
			if err := inspect(t.Context(), interrupting(code), &info); !HasCode(err, code) {
				t.Errorf("function %d: got %v, want error %d", i, err, code)
			}
		}
	}
}

func TestAskReplicates(t *testing.T) {
	f := func(want bool, s Querier, info ServerInfo) {
		t.Helper()
		if err := InspectReplication(t.Context(), s, &info); err != nil || info.Replicates != want {
			t.Errorf("%+v: %v, %v", info, info.Replicates, err)
		}
	}
	state := func(running string) []string {
		return []string{"Waiting|h|u|3306|60|b.1|4|r.1|4|b.1|Yes|" + running + "|"}
	}
	old, late := ServerInfo{Flavor: event.MySQL, Release: Release{5, 7, 44}}, ServerInfo{Flavor: event.MySQL, Release: Release{8, 4, 0}}
	f(true, answers{"SHOW SLAVE STATUS": state("Yes")}, old)
	f(true, answers{"SHOW REPLICA STATUS": append(state("No"), state("Yes")...)}, late)
	f(false, answers{"SHOW REPLICA STATUS": state("No")}, late)
	f(false, answers{"SHOW REPLICA STATUS": nil}, late)
	f(true, answers{"SHOW GLOBAL STATUS": {"Slaves_running|2"}}, ServerInfo{Flavor: event.MariaDB})
	f(false, answers{"SHOW GLOBAL STATUS": {"Slaves_running|0"}}, ServerInfo{Flavor: event.MariaDB})
	f(true, answers{}, ServerInfo{Flavor: event.MariaDB, Galera: true})
	f(false, answers{}, ServerInfo{Flavor: event.MySQL, LogsReplicated: true})
	f(false, refusing{}, late)
	if err := InspectReplication(t.Context(), answers{}, &late); err == nil {
		t.Error("a lost connection is passed over")
	}
}
