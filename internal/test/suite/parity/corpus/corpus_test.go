package corpus

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"cdcd/connector/config"
	"cdcd/internal/test/env/connecttest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/golden"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// TestRefused: at most 5 in 100 configurations are refused, each with its cause. Nothing is
// started or looked up for this.
func TestRefused(t *testing.T) {
	all, refused := load(t), 0
	for _, c := range all {
		_, err := config.Worker{}.Inspect(c.ID, c.Config)
		if err != nil {
			refused++
		}
		if (err != nil) != (c.Refused != "") || (err != nil && !strings.Contains(err.Error(), c.Refused)) {
			t.Errorf("%s: %v, want %q", c.ID, err, c.Refused)
		}
	}
	if refused*100 > len(all)*5 {
		t.Errorf("%d of %d are refused", refused, len(all))
	}
}

// TestRecord has Debezium write the recordings.
func TestRecord(t *testing.T) {
	if os.Getenv("CDCD_CORPUS_RECORD") == "" {
		t.Skip("runs only with CDCD_CORPUS_RECORD=1")
	}
	s := newSite(t)
	worker := connecttest.Start(t, kafkatest.Start(t, kafkatest.Config{}), connecttest.Config{
		Version: connecttest.Newest, Scripting: true, Avro: true, JVM: machine.QuickJVM("-Xmx2g"),
	})
	for _, g := range groups(load(t)) {
		t.Run(g.name, func(t *testing.T) { g.save(t, s.record(t, g, worker)) })
	}
}

func (s *site) record(t *testing.T, g group, worker *connecttest.Worker) recording {
	t.Helper()
	runs := s.prepare(t, g)
	for _, r := range runs {
		must(t, worker.Submit(r.id, s.forDebezium(r)))
		t.Cleanup(func() { worker.Delete(r.id) })
	}
	tick := time.Tick(time.Second) // frequent status requests would slow the worker down
	alive := func() {
		<-tick
		for _, r := range runs {
			if status := worker.Status(r.id); status.State == "FAILED" {
				t.Fatalf("%s: %s", r.id, status.Trace)
			}
		}
	}
	s.change(t, g, alive)
	// Debezium's offset stays at the start of a transaction, so only a further transaction shows
	// that all records of last.sql are written.
	server := s.server(g.kind)
	endFile, endPos := binlogEnd(t, server)
	server.Exec(t, "BEGIN", g.script(t, "marker"), "COMMIT")
	marker := lastGTID(t, server)
	all := recording{}
	for _, r := range runs {
		daemontest.Until(t, time.Minute, r.id+" has committed the last transaction", worker.Done(), func() bool {
			if file, pos := worker.CommittedPosition(r.id); file == endFile && pos >= endPos {
				return true
			}
			alive()
			return false
		})
		all[r.id] = s.normalized(t, r, slices.DeleteFunc(r.written(t), func(record golden.Record) bool {
			return record.Value != nil && (strings.Contains(*record.Value, "the marker") || strings.Contains(*record.Value, marker))
		}))
	}
	return all
}

// binlogEnd returns the name and the size of the server's newest binlog file.
func binlogEnd(t *testing.T, server *mysqltest.Server) (file string, pos int) {
	t.Helper()
	files, err := server.Binlogs()
	must(t, err)
	file = files[len(files)-1]
	content, err := server.ReadBinlog(file)
	must(t, err)
	return file, len(content)
}

// lastGTID returns the GTID of the server's last transaction.
func lastGTID(t *testing.T, server *mysqltest.Server) (gtid string) {
	t.Helper()
	query := "SELECT REPLACE(@@GLOBAL.gtid_executed, ':1-', ':')"
	if server.Flavor == mysqltest.MariaDB {
		query = "SELECT @@GLOBAL.gtid_binlog_pos"
	}
	must(t, server.DB(t).QueryRowContext(t.Context(), query).Scan(&gtid))
	return gtid
}

// isLast tells whether a record is of last.sql, which is one transaction over all tables.
func isLast(r golden.Record) bool { return r.Value != nil && strings.Contains(*r.Value, "the end") }

// TestRecords: cdcd writes what Debezium wrote.
func TestRecords(t *testing.T) {
	s := newSite(t)
	for _, g := range groups(load(t)) {
		t.Run(g.name, func(t *testing.T) { s.replay(t, g) })
	}
}

func (s *site) replay(t *testing.T, g group) {
	t.Helper()
	want, runs, daemons := g.recording(t), s.prepare(t, g), map[string]*daemontest.Daemon{}
	for _, r := range runs {
		d := daemontest.New(t, daemontest.Config{
			Kafka: r.kafka.Bootstrap(), Connectors: map[string]map[string]string{r.id: r.props}, Environment: s.environment,
		})
		d.Write("cdcd.yaml", d.Read("cdcd.yaml")+"worker: {debezium.version: 3.7}\n")
		d.Start()
		daemons[r.id] = d
	}
	alive := func() {
		for id, d := range daemons {
			if p := d.Part(id); p.Phase == "failed" {
				t.Fatalf("%s: %s", id, p.Error)
			}
		}
	}
	for _, d := range daemons {
		d.Logs(`"msg":"streaming"`)
	}
	s.change(t, g, alive)
	for _, r := range runs {
		daemons[r.id].Until(time.Minute, r.id+" has written the last transaction", func() bool {
			alive()
			return slices.ContainsFunc(r.written(t), isLast)
		})
		daemons[r.id].Stop()
		t.Run(r.id, func(t *testing.T) {
			if got := s.normalized(t, r, r.written(t)); !reflect.DeepEqual(r.definitionsByName(got), r.definitionsByName(want[r.id])) {
				t.Errorf("%d records, want %d: %s", len(got), len(want[r.id]), golden.Mask{}.Diff(want[r.id], got))
			}
		})
	}
}

// run is a configuration at work.
type run struct {
	id    string
	props map[string]string
	kafka *kafkatest.Cluster
}

// prepare makes and fills the tables of a group, and starts its Kafka clusters.
func (s *site) prepare(t *testing.T, g group) (runs []*run) {
	t.Helper()
	server, zone := s.server(g.kind), "+00:00"
	if g.kind == seoul {
		zone = "+09:00"
	}
	db := server.DB(t)
	daemontest.Until(t, time.Minute, "the readers of the group before are gone", nil, func() bool {
		n, err := server.KillDumps(t.Context(), db)
		return err == nil && n == 0
	})
	server.DropDatabases(t)
	server.Exec(t, "SET GLOBAL time_zone = '"+zone+"'")
	server.Exec(t, g.script(t, "setup"))
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.CreateTopics.Int16(), 4) // Java cannot read kfake's later answers
	for _, c := range g.members {
		kafka := kafkatest.Fake(t, kfake.NumBrokers(3), kfake.DefaultNumPartitions(1), kfake.AllowAutoTopicCreation(), kfake.MaxVersions(versions))
		runs = append(runs, &run{id: c.ID, props: s.localize(t, c, kafka.Bootstrap()), kafka: kafka})
	}
	return runs
}

// change changes the tables once all connectors have copied them.
func (s *site) change(t *testing.T, g group, alive func()) {
	t.Helper()
	server := s.server(g.kind)
	db := server.DB(t)
	daemontest.Until(t, 2*time.Minute, "all read the binlog", nil, func() bool {
		alive()
		ids, err := mysqltest.Dumps(t.Context(), db)
		return err == nil && len(ids) >= len(g.members)
	})
	server.Exec(t, g.script(t, "run"), "BEGIN", g.script(t, "last"), "COMMIT")
}
