package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

const rowLimit, byteLimit = "cdcd.snapshot.max.rows.per.second", "cdcd.snapshot.max.bytes.per.second"

// TestThrottle_ChangedWhileRunning starts each kind of snapshot with a limit at which it would take
// many minutes, and then raises the limit.
func TestThrottle_ChangedWhileRunning(t *testing.T) {
	raidOne(t, mysqltest.MySQL97, func(t *testing.T, version mysqltest.Version) {
		t.Helper()
		const rows = 1000
		server, kafka := mysqltest.Start(t, version, mysqltest.Own()), kafkatest.Start(t, kafkatest.Config{})
		server.Exec(t, "CREATE DATABASE load_db", "CREATE TABLE load_db.log (id INT)",
			"CREATE TABLE load_db.t (id INT AUTO_INCREMENT PRIMARY KEY, note TEXT)",
			"INSERT INTO load_db.t (note) VALUES "+strings.Repeat(",(REPEAT('n', 500))", rows)[1:])
		props := properties(server, map[string]string{"snapshot.mode": "initial", "snapshot.max.threads": "2", rowLimit: "1"})
		if version != mysqltest.MySQL97 {
			props["exactly.once.support"] = "disabled"
		}
		d := newDaemon(t, kafka.Bootstrap(), props)
		count, changes := counter(t, kafka, "it.load_db.t"), 0
		command := func(args ...string) {
			if out, err := d.Command(append([]string{"connectors"}, args...)...); err != nil {
				t.Fatal(out, err)
			}
		}
		signal := func(data string) { // "streaming" is logged before the connector accepts signals
			d.Until(time.Minute, "the signal is accepted", func() bool {
				out, err := d.Command("connectors", "signal", "it", "--type", "execute-snapshot", "--data", data)
				if err != nil && !strings.Contains(out, "the connector is not streaming") {
					t.Fatal(out, err)
				}
				return err == nil
			})
		}
		setLimits := func(rows, bytes string) { // alternates between REST and the CLI
			props[rowLimit], props[byteLimit] = rows, bytes
			if changes++; changes%2 == 0 {
				text, _ := json.Marshal(map[string]any{"name": "it", "config": props})
				d.Write("apply.json", string(text))
				command("apply", filepath.Join(d.Dir, "apply.json"))
			} else if code, body := d.Configure("it", props); code != http.StatusOK {
				t.Fatal(code, body)
			}
			d.Until(time.Minute, "the limits change", func() bool { return strings.Count(d.Log.String(), "snapshot rate limits changed") == changes })
		}
		awaitFirstRows := func(earlier int) {
			d.Until(time.Minute, "the first rows are committed", func() bool { return count() > earlier })
			if n := count() - earlier; n > rows/10 {
				t.Fatalf("%d rows arrived despite the limit", n)
			}
		}
		complete := func(total int) {
			setLimits("100000", "100000000")
			d.Until(time.Minute, fmt.Sprint(total, " records"), func() bool { return count() == total })
			d.Logs(`"streaming"`)
		}
		d.Start()
		awaitFirstRows(0)
		complete(rows)

		setLimits("0", "1") // one row takes over eight minutes
		signal(`{"data-collections":["load_db.t"]}`)
		awaitFirstRows(rows)
		server.Exec(t, "INSERT INTO load_db.log VALUES (1)")
		streamed := counter(t, kafka, "it.load_db.log")
		d.Until(time.Minute, "streaming continues", func() bool { return streamed() == 1 })
		complete(2 * rows)

		setLimits("0", "1000")
		signal(`{"type":"blocking","data-collections":["load_db.t"]}`)
		awaitFirstRows(2 * rows)
		complete(3 * rows)
		for _, text := range []string{"starting the initial snapshot", "starting a blocking snapshot"} {
			if n := strings.Count(d.Log.String(), text); n != 1 {
				t.Errorf("%q was logged %d times", text, n)
			}
		}

		// This snapshot blocks writes, so it must ignore the limit.
		props["snapshot.mode"], props["snapshot.locking.mode"], props[rowLimit] = "always", "extended", "1"
		d.Configure("it", props)
		d.Until(time.Minute, "the locked snapshot completes", func() bool { return count() == 4*rows })
	})
}

// TestThrottle_OutlastsTimeouts takes snapshots that last longer than the server's timeouts,
// Kafka's transaction timeout and MariaDB's view, while the tables change.
func TestThrottle_OutlastsTimeouts(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("takes over a minute; CDCD_TEST_ALL=1 (make test-all)")
	}
	t.Parallel()
	for _, delivery := range []string{"required", "disabled"} {
		t.Run(delivery, func(t *testing.T) {
			raidBoth(t, func(t *testing.T, version mysqltest.Version) {
				t.Helper()
				r := newRaid(t, version, 1, 35_000, map[string]string{
					"snapshot.mode": "initial", "snapshot.max.threads": "3", rowLimit: "500", "exactly.once.support": delivery,
					"cdcd.snapshot.keyless": "at-least-once", "producer.override.transaction.timeout.ms": "10000",
				})
				mustExec(t, r.db, "CREATE TABLE load_db.keyless AS SELECT REPEAT('n', 10000) AS note FROM load_db.t0 LIMIT 3000")
				mustExec(t, r.db, "SET GLOBAL net_write_timeout = 1")
				r.d.Start()
				r.d.Logs("starting the initial snapshot")
				start := time.Now()
				if err := r.run(t.Context(), 100, 0); err != nil {
					t.Fatal(err)
				}
				r.d.Until(3*time.Minute, "the snapshot completes", func() bool { return strings.Contains(r.d.Log.String(), "initial snapshot completed") })
				t.Logf("took %v in %d views", time.Since(start), strings.Count(r.d.Log.String(), "starting the initial snapshot"))
				finish(t, r.d, r.kafka, r.workload)
				if n := counter(t, r.kafka, "it.load_db.keyless")(); n != 3000 {
					t.Errorf("the keyless table has %d records, want 3000", n)
				}
			})
		})
	}
}
