package contracttest_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cdcd/connector/config"
	"cdcd/internal/contract/impact"
	"cdcd/internal/contract/sqlfiles"
	"cdcd/internal/hide/ledger"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
	"cdcd/sink/contract"
)

func TestCheck_PredictsRandomMigrations(t *testing.T) {
	seed, perServer := daemontest.Seed(t), 15
	if daemontest.Everything() {
		perServer = 1000
	}
	for i, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, v, mysqltest.Flags("--innodb-flush-method=nosync", "--sync-binlog=0", "--innodb-file-per-table=0", "--innodb-stats-persistent=0"))
			server.Exec(t, "CREATE DATABASE shop", "CREATE DATABASE progress",
				"CREATE TABLE progress.marker (id INT PRIMARY KEY, n INT)", "INSERT INTO progress.marker VALUES (1, 0)")
			counts := map[string]int{}
			for n := 0; n < perServer && counts["failed"] < 5; n++ {
				seed := seed + uint64(n)
				if !t.Run(fmt.Sprint("CDCD_SEED=", seed), func(t *testing.T) { newTrial(t, server, newScenario(seed, uint64(i)), counts).run() }) {
					counts["failed"]++
				}
			}
			t.Log(counts)
			// A small sample can lack an outcome by chance.
			if daemontest.Everything() && min(counts["stopped"], counts["completed"], counts["schema changed"], counts["schema kept"]) < perServer/4 {
				t.Error("an outcome is too rare")
			}
		})
	}
}

// outcome is the effect of one statement.
type outcome struct {
	Stop    string          // the code of the first violation
	Changed map[string]bool // the topics whose key or value schema changed
}

// trial is one migration with its own connector.
type trial struct {
	database
	flavor     schema.Flavor
	scenario   *scenario
	cfg        config.Config
	connector  *runningConnector
	dump       string
	statements []string
	current    []table
	schemas    map[string]string // the latest schemas of each topic
	counts     map[string]int
}

func newTrial(t *testing.T, server *mysqltest.Server, s *scenario, counts map[string]int) *trial {
	t.Helper()
	conn, err := server.DB(t).Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r := &trial{database: database{t, conn}, flavor: schema.FlavorMySQL, scenario: s, schemas: map[string]string{}, counts: counts}
	random := s.properties()
	t.Cleanup(func() {
		_ = conn.Close()
		if t.Failed() {
			t.Logf("%v\n%s\n%s", random, r.dump, strings.Join(r.statements, ";\n"))
		}
	})
	r.query("USE shop")
	r.query("SET time_zone='+00:00', sql_mode=''")
	r.dump = r.reset(s)
	props := map[string]string{
		"database.hostname": server.Host, "database.port": fmt.Sprint(server.Port), "database.user": server.User, "database.password": server.Password,
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.server.id": fmt.Sprint(1000 + s.IntN(1e9)), "topic.prefix": "db", "include.schema.changes": "false",
		"key.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter": "org.apache.kafka.connect.json.JsonConverter",
		"value.converter.decimal.format": "NUMERIC",
	}
	if server.Flavor == mysqltest.MariaDB {
		r.flavor, props["connector.class"] = schema.FlavorMariaDB, "io.debezium.connector.mariadb.MariaDbConnector"
	}
	maps.Copy(props, random)
	if r.cfg, _, err = config.Parse("predict", props); err != nil {
		t.Fatal(err)
	}
	r.connector = startConnector(t, r.cfg)
	if _, running := r.connector.readToMarker(t); !running { // the marker's snapshot row
		t.Fatal(r.connector.err)
	}
	return r
}

func (r *trial) run() {
	observed := []outcome{r.observe()} // index 0 precedes the migration
	var queue []string
	result := "completed"
	for length := 2 + r.scenario.IntN(6); len(r.statements) < length || len(queue) > 0; queue = queue[1:] {
		if len(queue) == 0 {
			queue = r.scenario.nextStatements(r.current, len(r.statements) == 0)
		}
		if !r.try(queue[0]) {
			continue
		}
		r.statements = append(r.statements, queue[0])
		o := r.observe()
		observed = append(observed, o)
		if o.Stop != "" {
			result = "stopped"
			r.counts[o.Stop]++
			break
		}
		if len(o.Changed) > 0 {
			r.counts["schema changed"]++
		} else {
			r.counts["schema kept"]++
		}
	}
	r.counts[result]++
	for i, predicted := range r.predict() {
		if !cmp.Equal(predicted, observed[i], cmpopts.EquateEmpty()) {
			r.t.Errorf("statement %d: predicted %+v, observed %+v", i, predicted, observed[i])
		}
	}
}

// catchUp writes a marker and returns the records that precede it.
func (r *trial) catchUp() (records []record, running bool) {
	r.query("UPDATE progress.marker SET n = n + 1")
	return r.connector.readToMarker(r.t)
}

// observe returns the effect of the latest statement, and checks the published values.
func (r *trial) observe() outcome {
	early, running := r.catchUp()
	if len(early) > 0 {
		r.t.Fatalf("the statement wrote a record to %s", early[0].topic)
	}
	if !running && errors.Is(r.connector.err, ledger.ErrExposed) {
		return outcome{Stop: "exposed"}
	}
	if !running {
		v, ok := errors.AsType[*contract.Violation](r.connector.err)
		if !ok || len(r.statements) == 0 {
			r.t.Fatal(r.connector.err)
		}
		return outcome{Stop: v.Code}
	}
	var want, got []change
	if r.current = r.tables(); !slices.ContainsFunc(r.current, r.scenario.publishes) {
		r.t.Fatal("the connector continues without the table of its contract")
	}
	for _, t := range r.current {
		want = append(want, r.writeRows(r.scenario, t)...)
	}
	records, running := r.catchUp()
	if !running {
		if strings.Contains(fmt.Sprint(r.connector.err), "would not mask it") {
			return outcome{Stop: "encoding-fails"}
		}
		r.t.Fatalf("the connector stopped at a row: %v", r.connector.err)
	}
	changed := map[string]bool{}
	for _, next := range records {
		key, value := decodeMessage(r.t, next.key), decodeMessage(r.t, next.value)
		if next.topic == publishedTopic {
			got = append(got, r.scenario.decodeChange(key, value))
		}
		if value.Payload == nil {
			continue
		}
		schemas := string(key.Schema) + string(value.Schema)
		if previous, ok := r.schemas[next.topic]; ok && previous != schemas {
			changed[next.topic] = true
		}
		r.schemas[next.topic] = schemas
	}
	if changed[publishedTopic] || (r.schemas[publishedTopic] == "" && got != nil) {
		r.t.Fatal("the schema of the published topic changed or is missing")
	}
	if diff := cmp.Diff(want, got); diff != "" {
		r.t.Fatalf("published records (-SELECT +topic):\n%s", diff)
	}
	r.counts["published records"] += len(got)
	return outcome{Changed: changed}
}

// predict checks the migration against the dump. Statement n is on line n.
func (r *trial) predict() []outcome {
	must := func(err error) {
		if err != nil {
			r.t.Fatal(err)
		}
	}
	tracker, path := schema.New(schema.WithFlavor(r.flavor)), filepath.Join(r.t.TempDir(), "V1__random.sql")
	dump, err := sqlfiles.ReadDump(sqlfiles.Stdin, strings.NewReader(r.dump))
	must(err)
	must(impact.LoadDump(tracker, dump, "shop"))
	must(os.WriteFile(path, []byte(strings.Join(r.statements, ";\n")), 0o600))
	_, statements, err := sqlfiles.Options{}.Read(path)
	must(err)
	findings, err := impact.Check(r.t.Context(), []config.Config{r.cfg}, tracker, statements, impact.Options{Database: "shop"})
	must(err)
	outcomes := make([]outcome, len(r.statements)+1)
	for i := range outcomes {
		outcomes[i].Changed = map[string]bool{}
	}
	for _, f := range findings {
		switch o := &outcomes[f.Line]; {
		case f.Connector == "":
			r.t.Errorf("statement %d was not checked: %s", f.Line, f.Message)
		case f.Stops && strings.HasSuffix(f.Code, "-exposed"): // the connector checks that first
			*o = outcome{Stop: "exposed"}
		case o.Stop != "":
		case f.Stops:
			*o = outcome{Stop: f.Code} // a stopped connector writes no new schema
		case f.SchemaChanged:
			o.Changed[f.Topic] = true
		}
	}
	return outcomes
}
