package migratetest

import (
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"

	"cdcd/internal/testenv/connecttest"
	"cdcd/internal/testenv/daemontest"
	"cdcd/internal/testenv/mysqltest"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

var bothDirections = []direction{toCdcd, toDebezium}

func TestMigrate(t *testing.T) {
	c := startClusters(t, connecttest.Config{Version: connecttest.Newest})
	noGTIDs := mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF")
	for i, s := range []struct {
		name    string
		run     func(*pipeline)
		version mysqltest.Version
		flags   []mysqltest.Option
	}{
		{"short", testShort, mysqltest.MySQL97, nil},
		{"gtids", testRoundTrips, mysqltest.MySQL97, nil},
		{"files", testRoundTrips, mysqltest.MySQL97, []mysqltest.Option{noGTIDs}},
		{"mariadb", testRoundTrips, mysqltest.MariaDB1011, nil},
		{"kills", testKills, mysqltest.MySQL97, nil},
		{"faults", testFaults, mysqltest.MySQL97, nil},
		{"refusals", testRefusals, mysqltest.MySQL97, []mysqltest.Option{noGTIDs}},
	} {
		if i > 0 && !daemontest.Everything() {
			break
		}
		t.Run(s.name, func(t *testing.T) {
			p := c.startPipeline(t, s.name, mysqltest.Start(t, s.version, append(s.flags, mysqltest.Own())...))
			s.run(p)
			p.checkTopics()
		})
	}
}

// TestMigrate_OtherWorker uses Debezium 3.6 on a worker with exactly-once delivery and without
// topic tracking.
func TestMigrate_OtherWorker(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("make test-all starts a second worker")
	}
	c := startClusters(t, connecttest.Config{Properties: map[string]string{"exactly.once.source.support": "enabled", "topic.tracking.enable": "false"}})
	p := c.startPipeline(t, "other", mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()))
	testShort(p)
	p.checkTopics()
}

// once returns a fault that runs after the first change with the given name.
func once(name string, inject fault) fault {
	var first sync.Once
	return func(c change) (code int) {
		if c.name == name {
			first.Do(func() { code = inject(c) })
		}
		return code
	}
}

func kill(c change) int {
	_ = c.process.Kill()
	return 0
}

func respond(code int) fault { return func(change) int { return code } }

func testShort(p *pipeline) {
	p.move(toCdcd)
	if !strings.Contains(p.output, "read_uncommitted") {
		p.t.Error("the move did not warn about consumers")
	}
	p.renameColumn()
	p.waitMovable(toDebezium)
	p.move(toDebezium)
}

func testRoundTrips(p *pipeline) {
	for trip := range 3 {
		for _, d := range bothDirections {
			if trip == 1 && d == toDebezium {
				p.worker.Delete(p.name)
			}
			p.renameColumn()
			p.waitMovable(d)
			p.move(d)
		}
	}
	p.stopWriting() // an idle server must not stall a move
	p.move(toCdcd)
	p.verify("unaltered", 0)
	p.verify("t", 3) // no differences, but records from before a rename
	p.move(toDebezium)
}

// testKills kills the command after each request that changes a side.
func testKills(p *pipeline) {
	finished := map[direction]bool{}
	for n := 0; !finished[toCdcd] || !finished[toDebezium]; n++ {
		for _, d := range bothDirections {
			if n == 0 && d == toDebezium { // the first round creates the targets
				p.worker.Delete(p.name)
			}
			p.renameColumn()
			p.waitMovable(d)
			if !finished[d] {
				p.mustFail(d, func(c change) int {
					if c.number != max(n, 1) {
						return 0
					}
					p.t.Logf("%s: killed after request %d, %s", d, c.number, c.name)
					finished[d] = c.isLast
					return kill(c)
				}, "configuring")
			}
			p.move(d)
		}
	}
}

func testFaults(p *pipeline) {
	for _, d := range bothDirections {
		p.waitMovable(d)
		p.mustNotMove(d, once("target offsets", respond(http.StatusBadRequest)), "injected fault")
		p.mustNotMove(d, once("target resume", func(c change) int {
			_ = c.process.Signal(os.Interrupt)
			return 0
		}), "interrupted")

		// These rows would be published under the new column name.
		p.mustNotMove(d, once("target offsets", func(change) int {
			if err := p.insertRows(p.server.DB(p.t)); err != nil {
				p.t.Error(err)
			}
			p.renameColumn()
			return 0
		}), "ALTER TABLE faults.t")

		p.waitMovable(d)
		p.mustFail(d, once("target offsets", kill), "final offset")
		p.renameColumn()
		p.mustNotMove(d, nil, "ALTER TABLE faults.t")

		p.waitMovable(d)
		rebalance := once("source stop", func(change) int {
			if out, err := p.migrate(d, nil, "--apply"); err == nil || !strings.Contains(out, "another cdcd migrate") {
				p.t.Errorf("a concurrent command returned %v:\n%s", err, out)
			}
			return http.StatusConflict
		})
		p.mustFail(d, func(c change) int {
			if c.isLast {
				return http.StatusGatewayTimeout
			}
			return rebalance(c)
		}, "or move back with")
		p.move(d)
	}
}

func testRefusals(p *pipeline) {
	request := func(method, url, resource, body string) {
		if code, text := p.send(method, url+"/connectors/"+p.name+"/"+resource, nil, strings.NewReader(body)); code >= 300 {
			p.t.Fatalf("%s: %d %s", resource, code, text)
		}
	}
	p.server.Exec(p.t, "CREATE TABLE refusals.xa (id INT AUTO_INCREMENT PRIMARY KEY)")
	for _, d := range bothDirections {
		source, target := p.sides(d)
		p.waitMovable(d)
		p.mustNotMove(d, nil, "cannot move", "--token", "mistyped")
		p.mustNotMove(d, nil, "administ", "--token", readerToken)
		p.mustNotMove(d, nil, "Access denied", "--set", "database.password=wrong-"+password)

		p.mustNotMove(d, once("target offsets", func(change) int {
			p.server.Exec(p.t, "XA START 'a'", "INSERT INTO refusals.xa VALUES ()", "XA END 'a'", "XA PREPARE 'a'")
			return 0
		}), "XA transaction is prepared")
		p.server.Exec(p.t, "XA COMMIT 'a'")
		p.renameColumn() // makes waitMovable wait for an offset after the commit
		p.waitMovable(d)

		request("PUT", source, "pause", "")
		p.wantOnly(source, "PAUSED", target)
		p.mustFail(d, once("target offsets", respond(http.StatusBadRequest)), "not moved; the connector is paused")
		p.move(d)

		// Repeating the move must not rewind a target that has run and was stopped.
		p.renameColumn()
		p.waitMovable(map[direction]direction{toCdcd: toDebezium, toDebezium: toCdcd}[d])
		request("PUT", target, "stop", "")
		p.wantOnly(target, "STOPPED", source)
		p.mustFail(d, nil, "has a later offset", "--set", "poll.interval.ms=51")
		request("PUT", target, "resume", "")
		p.wantOnly(target, "RUNNING", source)
	}
}
