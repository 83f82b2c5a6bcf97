package clustertest

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/checker"
	"cdcd/retry"
)

// repairRig is a cluster whose connectors repair automatically. A reset or a schedule covers all tables
// of a connector and could hide a missing mark. Each therefore has a separate connector.
type repairRig struct {
	*Cluster
	t      *testing.T
	kafka  *kafkatest.Cluster
	server *mysqltest.Server
	db     string
	tables map[string][]string // by connector
}

const (
	repairRows   = 3000
	repairLoaded = 2000 // the load changes only the ids up to this one, so it cannot repair the others
)

func newRepairRig(t *testing.T) *repairRig {
	t.Helper()
	r := &repairRig{t: t, kafka: kafkatest.Start(t, kafkatest.Config{}), server: mysqltest.Start(t, mysqltest.MariaDB1011), tables: map[string][]string{
		"marked": {"rounded", "widened", "partitioned", "parent", "child", "deleted"}, "reset": {"skipped"}, "scheduled": {"unlogged"},
	}}
	r.db = r.server.Database(t)
	connectors := map[string]map[string]string{}
	for name, tables := range r.tables {
		for _, table := range tables {
			r.exec("CREATE TABLE "+table+" (id INT PRIMARY KEY, n INT NOT NULL DEFAULT 0, price DECIMAL(5,2) NOT NULL DEFAULT 1.75)",
				fmt.Sprintf("INSERT INTO %s (id) SELECT seq FROM seq_1_to_%d", table, repairRows))
		}
		connectors[name] = daemontest.Capturing(r.server, r.db, 1)
		maps.Copy(connectors[name], map[string]string{
			"database.server.id": fmt.Sprint(7000 + len(connectors)), "table.include.list": r.db + `\.(` + strings.Join(tables, "|") + ")",
			"snapshot.mode": "initial", "cdcd.repair.mode": "auto", "cdcd.snapshot.max.rows.per.second": "1500", // kills must hit the runs
		})
	}
	connectors["scheduled"]["cdcd.verify.interval.ms"] = "30000"
	r.exec("ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE",
		"ALTER TABLE partitioned PARTITION BY RANGE (id) (PARTITION kept VALUES LESS THAN (2900), PARTITION dropped VALUES LESS THAN MAXVALUE)")
	r.Cluster = New(t, Config{Kafka: r.kafka, MySQL: r.server, Connectors: connectors})
	r.Start()
	r.awaitEqual(2 * time.Minute)
	return r
}

func (r *repairRig) exec(statements ...string) {
	r.t.Helper()
	r.server.Exec(r.t, append([]string{"USE " + r.db}, statements...)...)
}

// load updates, deletes and inserts rows of every table until stop is called.
func (r *repairRig) load(random *rand.Rand) (stop func()) {
	db, done := r.server.DB(r.t), make(chan error, 1)
	ctx, cancel := context.WithCancel(r.t.Context())
	tables := []string{"rounded", "widened", "partitioned", "child", "deleted", "skipped", "unlogged"}
	statements := []string{"UPDATE %s SET n = n + 1 WHERE id = %d", "DELETE FROM %s WHERE id = %d", "INSERT IGNORE INTO %s (id) VALUES (%d), (%[2]d + 1)"}
	go func() {
		var err error
		for err == nil && retry.Sleep(ctx, 5*time.Millisecond) == nil { //nolint:forbidigo // paces the load
			statement := fmt.Sprintf(statements[random.IntN(len(statements))], r.db+"."+tables[random.IntN(len(tables))], 1+random.IntN(repairLoaded-1))
			_, err = db.ExecContext(context.WithoutCancel(ctx), statement)
		}
		done <- err
	}()
	return func() {
		r.t.Helper()
		cancel()
		if <-done != nil {
			r.t.Fatal("the load failed")
		}
	}
}

// killNode kills a node, which is usually the owner of most tables, and restarts it.
func (r *repairRig) killNode(random *rand.Rand) {
	r.t.Helper()
	n := r.Owner("marked")
	if random.IntN(3) == 0 {
		n = r.Nodes[random.IntN(len(r.Nodes))]
	}
	if list, _ := n.Verifications("marked"); list.Running != nil {
		r.t.Logf("killing %s while %s is %s", n.ID, list.Running.Output, list.Running.Step)
	}
	n.Kill()
	_ = retry.Sleep(r.t.Context(), time.Duration(random.IntN(4000))*time.Millisecond) //nolint:forbidigo // the length of the fault
	n.Start()
	r.Ready()
}

func (r *repairRig) command(args ...string) {
	r.t.Helper()
	if out, err := r.Leader().Command(args...); err != nil {
		r.t.Fatalf("cdcd %s: %v: %s", args, err, out)
	}
}

func (r *repairRig) awaitEqual(limit time.Duration) {
	r.t.Helper()
	config := checker.Config{Brokers: r.kafka.Brokers(), Server: r.server}
	for _, tables := range r.tables {
		config.Tables = append(config.Tables, checker.Tables(r.db, r.db, tables...)...)
	}
	report, err := &checker.Report{}, error(nil)
	defer func() {
		if r.t.Failed() && err == nil {
			r.t.Logf("%d violations: %v", len(report.Violations), report.Violations[:min(len(report.Violations), 10)])
		}
	}()
	r.Until(limit, "every topic equals its table", func() bool {
		report, err = checker.RunFinal(r.t.Context(), config)
		return err == nil && report.OK() && len(report.Unchecked) == 0
	})
}

func TestAutoRepair_EveryCauseUnderKills(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	r, seed := newRepairRig(t), daemontest.Seed(t)
	stop, random := r.load(rand.New(rand.NewPCG(seed, 1))), rand.New(rand.NewPCG(seed, 2))
	causes := []func(){
		func() { r.exec("ALTER TABLE rounded MODIFY price INT NOT NULL DEFAULT 2") },
		func() { r.exec("ALTER TABLE widened ADD stock INT NOT NULL DEFAULT 7") },
		func() { r.exec("ALTER TABLE partitioned DROP PARTITION dropped") },
		func() { r.exec("DELETE FROM parent WHERE id > 2900") },
		func() { r.kafka.DeleteTopics(t, r.db+"."+r.db+".deleted") },
		func() {
			r.command("connectors", "stop", "reset")
			r.awaitStopped(time.Minute, "reset")
			r.exec("DELETE FROM skipped WHERE id > 2950", "UPDATE skipped SET n = -1 WHERE id > 2500")
			var end string
			if err := r.server.DB(t).QueryRowContext(t.Context(), "SELECT @@gtid_binlog_pos").Scan(&end); err != nil {
				t.Fatal(err)
			}
			r.command("offsets", "reset", "--connector", "reset", "--to", end, "--yes")
			r.command("connectors", "resume", "reset")
		},
		func() {
			r.exec("SET sql_log_bin = 0", "DELETE FROM unlogged WHERE id > 2950", "UPDATE unlogged SET n = -1 WHERE id > 2500", "INSERT INTO unlogged (id) VALUES (0)")
		},
	}
	random.Shuffle(len(causes), func(i, j int) { causes[i], causes[j] = causes[j], causes[i] })
	for i := range len(causes) + 5 {
		if i < len(causes) {
			causes[i]()
		}
		// Kill during a run if one starts soon.
		for deadline := time.Now().Add(time.Duration(3+random.IntN(20)) * time.Second); time.Now().Before(deadline); {
			if list, _ := r.Leader().Verifications("marked"); list.Running != nil && random.IntN(8) == 0 {
				break
			}
			_ = retry.Sleep(t.Context(), 200*time.Millisecond) //nolint:forbidigo // the time of the fault
		}
		r.killNode(random)
	}
	for name := range r.tables { // the repairs must succeed under load
		r.Until(5*time.Minute, name+" has no marks", func() bool {
			_, body := r.Leader().Get("/connectors/" + name + "/marks")
			return strings.Contains(body, `"marks":[]`)
		})
	}
	stop()
	r.awaitEqual(2 * time.Minute)
	for name := range r.tables {
		r.Leader().AwaitMarks(name)
	}
}
