package archiver

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/internal/position"
	"cdcd/internal/server"
	"cdcd/internal/server/monitor"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
	"cdcd/source"
)

// The replica would log the changes of shop.absent as empty transactions, or not at all.
func TestDialServer_FilterHidesCapturedTable(t *testing.T) {
	f := newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--replicate-do-table=shop.a", "--log-slave-updates")))
	f.server.Exec(t, fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d", f.server.Host, f.server.Port)) // never started
	cfg := f.parse(map[string]string{"table.include.list": "shop.a.*", "database.hostname": f.server.Addr() + ",localhost"})
	for name, usable := range map[string]bool{"a": true, "absent": false} {
		cfg.Tables = func(context.Context) ([]schema.ID, error) { return []schema.ID{{Database: "shop", Name: name}}, nil }
		s, err := dialServer(t.Context(), cfg, cfg.Source.List.Endpoints[0], position.Files)
		if err == nil {
			servers{s}.close()
		}
		if (err == nil) != usable || strings.Contains(fmt.Sprint(err), "excludes shop.absent") == usable {
			t.Errorf("with table %s in the history: %v", name, err)
		}
	}
}

func TestPlanChecks_OnlyHealthyMemberIsPolledOften(t *testing.T) {
	for member, want := range map[*monitor.Member]time.Duration{nil: time.Minute, {Fault: "it has left"}: time.Minute, {}: 10 * time.Second} {
		interval, checksMember := planChecks(&server.Server{Replication: monitor.Status{Member: member}}, &source.ServerList{StallTimeout: time.Minute})
		if interval != want || checksMember != (want < time.Minute) {
			t.Errorf("%+v: got %v, %v", member, interval, checksMember)
		}
	}
}
