package mysqlsim

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap/zaptest"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/dial"
	"cdcd/internal/test/env/simnet"
	"cdcd/internal/test/env/virtual"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

func TestConnector_SnapshotsAndStreams(t *testing.T) {
	for name, o := range map[string]Options{"mysql": {GTIDs: true}, "anonymous": {FullMetadata: true}, "mariadb": {Flavor: event.MariaDB}} {
		for _, locking := range []string{"none", "minimal", "extended"} {
			if name == "anonymous" && locking == "none" {
				continue // needs GTIDs
			}
			t.Run(name+"/"+locking, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := startRig(t, o)
					r.exec(fixture()...)
					r.exec("CREATE TABLE d.signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data TEXT)", "CREATE TABLE d.u (k VARCHAR(9), n INT, PRIMARY KEY (k, n))")
					for i := range 40 {
						r.exec(fmt.Sprintf("INSERT INTO d.u VALUES ('k%d', %d)", i/3, i))
					}
					r.SetCommitDelay(time.Millisecond)
					const signal = `INSERT INTO d.signals VALUES ('%s', 'execute-snapshot', '{"type": "%[1]s", "data-collections": ["d.u"]}')`
					out := r.runConnector(locking, "ALTER TABLE d.t ADD n INT FIRST", "FLUSH BINARY LOGS",
						"XA START 'x'", "UPDATE d.t SET v = 0", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'",
						fmt.Sprintf(signal, "incremental"), fmt.Sprintf(signal, "blocking"))
					r.equal(fmt.Sprint(strings.Count(out, `"op":"r"`), strings.Count(out, `"op":"u"`)), "122 2")
				})
			})
		}
	}
}

// runConnector returns a connector's output. It cuts the connections before each statement.
func (r *rig) runConnector(locking string, statements ...string) string {
	cfg, _, err := config.Parse("test", map[string]string{
		"connector.class":   "io.debezium.connector." + r.choose("mysql.MySqlConnector | mariadb.MariaDbConnector"),
		"database.hostname": "127.0.0.1", "database.port": "1", "database.user": "root", "database.server.id": "9",
		"topic.prefix": "test", "table.include.list": `d\.[tu]`, "signal.data.collection": "d.signals",
		"snapshot.locking.mode": locking, "snapshot.max.threads": "3", "snapshot.fetch.size": "2", "incremental.snapshot.chunk.size": "7",
	})
	check(r.t, err)
	var out bytes.Buffer
	c := connector.New(cfg, connector.Deps{
		Store: connector.NewMemory(event.State{}), Metrics: connector.NewMetrics(cfg.Name, nil), Logger: zaptest.NewLogger(r.t),
		OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (connector.Sink, error) {
			return stdout.New(&out, stdout.Options{OnCommit: h.Committed}), nil
		},
	})
	ctx, cancel := context.WithCancel(dial.With(r.t.Context(), r.host.Dial))
	done := make(chan error)
	go func() { done <- c.Run(ctx) }()
	session := r.Session()
	for _, statement := range statements {
		virtual.Sleep(time.Minute)
		r.host.SetLink(address, simnet.Link{Down: true})
		r.host.SetLink(address, simnet.Link{})
		r.equal(r.ask(session, statement), "ok")
	}
	virtual.Sleep(time.Minute)
	cancel()
	check(r.t, <-done)
	return out.String()
}
