package clienttest

import (
	"encoding/json"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pythontest"
)

const clients = "../../../../clients"

func TestMain(m *testing.M) { mysqltest.Main(m) }

// trackClientFiles makes Go's test cache depend on the libraries, which only child processes read.
func trackClientFiles(t *testing.T) {
	t.Helper()
	check(t, filepath.Walk(clients, func(_ string, _ fs.FileInfo, err error) error { return err }))
}

// TestLibraries runs each library's own tests, with the scenarios in clients/testdata.
func TestLibraries(t *testing.T) {
	trackClientFiles(t)
	for _, language := range []string{"java", "go", "python"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			requireTools(t, language)
			run(t, exec.Command("make", "-C", clients, "test-"+language))
		})
	}
}

// requireTools skips the test if a program that builds or runs the language is missing.
func requireTools(t *testing.T, language string) {
	t.Helper()
	if language == "python" {
		pythontest.Interpreter(t)
	}
	for _, tool := range map[string][]string{"go": {"gcc"}, "java": {"javac", "mvn"}}[language] {
		fetch.Command(t, tool)
	}
}

// builtExamples holds the languages whose examples this process has built.
var builtExamples sync.Map

func TestConsumers_EndWithTheTablesContent(t *testing.T) {
	trackClientFiles(t)
	for _, version := range daemontest.Variants(mysqltest.MySQL97, mysqltest.MariaDB1011) {
		t.Run(string(version), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(daemontest.Seed(t), 0))
			s, kafka, captures := newShop(t, mysqltest.Shared(t, version)), kafkatest.Fake(t), newCaptures(t)
			merged := newShards(t, s.server, kafka)
			d := startDaemon(t, s, kafka, captures, merged)
			s.work(t, rng)
			for _, c := range captures {
				c.read(t, s, kafka, d)
			}
			recovery := merged.recovery(t, d)
			d.Stop()
			languages := []string{"java", "go", "python"}
			postgres := startPostgres(t, languages)
			for _, language := range languages {
				folder := writeScenarios(t, append(scenariosFor(t, s, captures, language, postgres[language], rng), recovery))
				orders := s.query(t, "SELECT id, status FROM orders")
				t.Run(language, func(t *testing.T) {
					t.Parallel()
					cmd := example(t, language, "Shipping")
					run(t, exec.Command("make", "-C", clients, "test-"+language), "CDCD_SCENARIOS="+folder)
					checkExample(t, cmd, kafka, captures[0].topic(s, "orders"), orders)
				})
			}
		})
	}
}

// scenariosFor returns a language's scenarios, which have databases of their own.
func scenariosFor(t *testing.T, s *shop, captures []*capture, language string, postgres object, rng *rand.Rand) []scenario {
	t.Helper()
	m, database := s.server, s.server.Database(t)
	m.Exec(t, "ALTER DATABASE "+database+" CHARSET utf8mb4")
	servers := map[string]object{
		"mysql":    {"host": m.Host, "port": m.Port, "user": m.User, "password": m.Password, "database": database},
		"postgres": postgres,
	}
	all := []scenario{largeBatch().on("sqlite", nil)}
	for _, c := range captures {
		events := c.published.replay(t, s, rng, "sqlite")
		events.Contract = true
		all = append(all, events, c.transactions(s, rng), c.replay(t, s, rng, "sqlite").on("sqlite", nil))
	}
	for _, dialect := range []string{"mysql", "postgres"} {
		if servers[dialect] == nil {
			continue
		}
		list := append(ledgerScenarios(t, dialect), largeBatch(), otherSchema(m.Database(t)))
		for _, c := range captures {
			if c.target == dialect || daemontest.Everything() {
				list = append(list, c.replay(t, s, rng, dialect))
			}
		}
		for _, one := range list {
			one = one.on(dialect, servers[dialect])
			all = append(all, one)
			if language == "go" && dialect == "postgres" {
				one.Name, one.Driver = one.Name+" with pgx", "pgx"
				all = append(all, one)
			}
		}
	}
	return all
}

// writeScenarios returns a directory that contains the scenarios.
func writeScenarios(t *testing.T, all []scenario) string {
	t.Helper()
	data, err := json.Marshal(all)
	check(t, err)
	folder := t.TempDir()
	check(t, os.WriteFile(filepath.Join(folder, "real.json"), data, 0o600))
	return folder
}

// example builds a language's example. It skips the test if the tools are missing.
func example(t *testing.T, language, name string) *exec.Cmd {
	t.Helper()
	if language == "python" {
		cmd := exec.Command(pythontest.Interpreter(t), clients+"/python/example/"+strings.ToLower(name)+".py")
		cmd.Env = append(cmd.Environ(), "PYTHONPATH="+clients+"/python/src")
		return cmd
	}
	requireTools(t, language)
	if _, built := builtExamples.Load(language); !built {
		run(t, exec.Command("make", "-C", clients, "example-"+language))
		builtExamples.Store(language, true)
	}
	if language == "go" {
		return exec.Command(clients + "/go/example/" + map[string]string{"Shipping": "example", "Documents": "documents/documents"}[name])
	}
	const target = clients + "/java/target/"
	jars, err := os.ReadFile(target + "classpath")
	check(t, err)
	return exec.Command("java", "-XX:TieredStopAtLevel=1", "-cp", target+"classes:"+target+"test-classes:"+string(jars), name)
}

// checkExample has an example read a topic, and compares its read model and its own table.
func checkExample(t *testing.T, cmd *exec.Cmd, kafka *kafkatest.Cluster, topic string, orders []string) {
	t.Helper()
	file, records := filepath.Join(t.TempDir(), "shipping.db"), len(kafka.Consume(t, topic))
	cmd.Args = append(cmd.Args, kafka.Bootstrap(), topic, file)
	process, log := start(t, cmd)
	daemontest.Until(t, time.Minute, "the example has read all", process.Done(), func() bool {
		return strings.Count(log.String(), " applied\n")+strings.Count(log.String(), " skipped\n") >= records
	})
	const dump = `import sqlite3, sys
for row in sqlite3.connect(sys.argv[1]).execute("SELECT id, status FROM orders UNION ALL SELECT * FROM shipments"):
    print(*row, sep="|")`
	got := slices.Sorted(strings.FieldsSeq(run(t, exec.Command(pythontest.Interpreter(t), "-c", dump, file))))
	if want := slices.Sorted(slices.Values(append(orders, "60|r-42"))); !slices.Equal(got, want) {
		t.Errorf("the example has %v, want %v", got, want)
	}
}
