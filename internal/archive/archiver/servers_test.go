package archiver

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/internal/position"
	"cdcd/internal/server"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
)

// The replica would log the changes of shop.absent as empty transactions, or not at all.
func TestDialServer_FilterHidesCapturedTable(t *testing.T) {
	f := newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--replicate-do-table=shop.a", "--log-slave-updates")))
	f.server.Exec(t, fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d", f.server.Host, f.server.Port)) // never started
	cfg := f.parse(map[string]string{"table.include.list": "shop.a.*", "database.hostname": f.server.Addr() + ",localhost:" + strconv.Itoa(f.server.Port)})
	history := []schema.ID{{Database: "shop", Name: "a"}}
	cfg.Tables = func(context.Context) ([]schema.ID, error) { return history, nil }
	s, err := dialServer(t.Context(), cfg, cfg.Source.List.Endpoints[0], position.Files)
	if err != nil {
		t.Fatal(err)
	}
	defer servers{s}.close()
	history = append(history, schema.ID{Database: "shop", Name: "absent"})
	if _, err := dialServer(t.Context(), cfg, s.Endpoint, position.Files); !strings.Contains(fmt.Sprint(err), "excludes shop.absent") {
		t.Errorf("a new chain: %v", err)
	}
	running := chain{Archiver: &Archiver{cfg: cfg, log: zap.NewNop()}, start: &location{server: s}}
	if err := running.watchServer()(t.Context()); !errors.Is(err, server.ErrUnlogged) {
		t.Errorf("a running chain: %v", err)
	}
}
