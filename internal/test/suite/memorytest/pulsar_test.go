package memorytest

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pulsartest"
	"cdcd/internal/test/oracle/checker"
)

const (
	outageMinutes = 5
	outageLimit   = 280 * megabyte // with full queues, the memory levels off near 210 MB
	maxExtraFiles = 8              // a connection leaked by each retry would exceed this

	// insertRows adds 200 kB. An outage accumulates 600 MB.
	insertRows = `INSERT INTO item (v) WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 100)
SELECT REPEAT(SHA2(RAND(), 256), 32) FROM s`
	insertInterval = 100 * time.Millisecond
)

// TestMemory_PulsarOutage checks the peak memory during an outage and the recovery, and that
// every row then arrives once.
func TestMemory_PulsarOutage(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, fault := range []string{"killed", "frozen"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			f := newServerFixture(t, mysqltest.MySQL97, scenario{})
			f.exec("CREATE TABLE item (id INT AUTO_INCREMENT PRIMARY KEY, v TEXT)")
			broker := pulsartest.Start(t, pulsartest.Config{Private: true})
			namespace, tables := broker.Namespace(t), checker.Tables(f.database, f.database, "item")
			broker.CreateTopic(t, "public/"+namespace+"/"+tables[0].Topic, 3)
			f.daemon = daemontest.New(t, daemontest.Config{
				Pulsar:      map[string]string{"client.serviceUrl": broker.ServiceURL, "namespace": namespace},
				Connectors:  map[string]map[string]string{f.database: daemontest.WithoutKafka(f.baseProperties())},
				Environment: []string{"GOMAXPROCS=2"},
			})
			f.daemon.Start()
			f.awaitPosition()
			f.insertFor(5 * time.Second)
			f.awaitPosition()
			maxFiles := f.checkUsage("before") + maxExtraFiles

			f.insertFor(time.Second) // so that messages are in flight
			restore := broker.Thaw
			if fault == "killed" {
				broker.Kill()
				restore = func() error { return broker.Restart(t.Context()) }
			} else if err := broker.Freeze(); err != nil {
				t.Fatal(err)
			}
			for minute := range outageMinutes {
				f.insertFor(time.Minute)
				if files := f.checkUsage("minute " + strconv.Itoa(minute+1)); files > maxFiles {
					t.Errorf("%d files are open, want at most %d", files, maxFiles)
				}
			}
			if err := restore(); err != nil {
				t.Fatal(err)
			}
			start := time.Now()
			for _, bytes := range []int{outageLimit, 2 * outageLimit} { // the backlog must not fit into the limit
				phase := fmt.Sprintf("%d MB are published", bytes/megabyte)
				f.daemon.Until(3*time.Minute, phase, func() bool { return int(f.daemon.Metric(bytesMetric)) >= bytes })
				f.checkUsage(phase)
			}
			f.awaitPosition()
			t.Logf("caught up in %v", time.Since(start).Round(time.Second))
			f.checkUsage("caught up")
			checker.RunPulsar(t, checker.Config{Server: f.server, Tables: tables}, checker.Pulsar{Broker: broker, Namespace: namespace}).Check(t)
		})
	}
}

// insertFor inserts rows at a fixed rate. A slow server extends the duration.
func (f *fixture) insertFor(duration time.Duration) {
	f.t.Helper()
	tick := time.Tick(insertInterval)
	for range duration / insertInterval {
		<-tick
		f.exec(insertRows)
	}
}

// awaitPosition waits until the connector has committed the server's GTID set.
func (f *fixture) awaitPosition() {
	f.t.Helper()
	var gtids string
	if err := f.server.DB(f.t).QueryRow("SELECT @@gtid_executed").Scan(&gtids); err != nil {
		f.t.Fatal(err)
	}
	f.daemon.Until(3*time.Minute, "the position reaches "+gtids, func() bool { return strings.Contains(f.daemon.Part(f.database).Position, gtids) })
}

// checkUsage checks the daemon's peak memory, and returns the number of its open files.
func (f *fixture) checkUsage(phase string) int {
	f.t.Helper()
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", f.daemon.PID()))
	if err != nil {
		f.t.Fatal(err)
	}
	peak := f.readMemory(machine.PeakRSS)
	f.t.Logf("%s: resident %d MB, peak %d MB, %d open files", phase, f.readMemory(machine.RSS)/megabyte, peak/megabyte, len(files))
	if peak > outageLimit {
		f.t.Errorf("%s: the peak exceeds %d MB", phase, outageLimit/megabyte)
	}
	return len(files)
}
