package hidetest

import (
	"database/sql"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

const (
	secretMarker    = "SECRET"
	publicMarker    = "PUBLIC"
	maxMessageBytes = 8000
)

// markedValue matches the result of [table.formatValue].
var markedValue = regexp.MustCompile(`(` + secretMarker + `|` + publicMarker + `)-(\w+)-(\w+)-[\w-]+`)

// In each round, every table changes, and one operation follows. A cycle has every operation, and
// every change of every table, in random order.
func TestMarkers_NeverPublished(t *testing.T) {
	kafka, seed, cycles := kafkatest.Start(t, kafkatest.Config{}), daemontest.Seed(t), 1
	if daemontest.Everything() {
		cycles = 10
	}
	for i, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, version, mysqltest.Own(), mysqltest.FullMetadata())
			r := startRun(newFixture(t, server, kafka, os.Getenv("CDCD_HIDE_BINARY")), rand.New(rand.NewPCG(seed, uint64(i))))
			for range daemontest.Setting(t, "CDCD_HIDE_CYCLES", cycles) {
				for _, op := range shuffle(r.random, operations) {
					r.playRound(op)
				}
			}
			r.Stop()
			r.searchOutputs()
			for _, c := range r.connectors {
				if !r.topics[c.base["cdcd.dead.letter.topic"]] {
					t.Errorf("%s wrote no dead letter", c.name)
				}
				if _, err := os.Stat(filepath.Join(r.store, c.name)); err != nil {
					t.Errorf("%s stored no large value: %v", c.name, err)
				}
			}
		})
	}
}

// run is one generated sequence on one server.
type run struct {
	*fixture

	random     *rand.Rand
	session    *sql.Conn
	connectors []*connector
	tables     []*table
	positions  []string // the start of each round that a rewind may reach
	migrations int      // the number of online schema changes

	reader    *topicReader
	store     string          // the directory of large values
	objects   map[string]bool // the large values that have been searched
	logOffset int             // the length of the log that has been searched
	topics    map[string]bool // the topics with records
	published map[string]bool // the public values in topics
}

// connector captures two databases, whose names begin with its own.
type connector struct {
	name   string
	base   properties
	tables []*table
}

func (c *connector) buildProperties() properties {
	props := maps.Clone(c.base)
	for _, tb := range c.tables {
		tb.addRule(tb, props)
	}
	return props
}

func startRun(f *fixture, random *rand.Rand) *run {
	session, err := f.server.DB(f.t).Conn(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { session.Close() })
	r := &run{
		fixture: f, random: random, session: session, reader: f.newTopicReader(), store: filepath.Join(f.Dir, "large"),
		objects: map[string]bool{}, topics: map[string]bool{}, published: map[string]bool{},
	}
	if err := os.Mkdir(r.store, 0o755); err != nil {
		f.t.Fatal(err)
	}
	for _, m := range methods {
		c := r.ensureConnector(string(f.server.Flavor) + "_" + m.connector)
		tb := &table{method: m, run: r, owner: c}
		r.tables, c.tables = append(r.tables, tb), append(c.tables, tb)
		tb.create()
	}
	for _, c := range r.connectors {
		r.configure(c.name, c.buildProperties())
	}
	r.settle()
	for _, tb := range r.tables {
		tb.write()
	}
	return r
}

func (r *run) ensureConnector(name string) *connector {
	if i := slices.IndexFunc(r.connectors, func(c *connector) bool { return c.name == name }); i >= 0 {
		return r.connectors[i]
	}
	for _, suffix := range databaseSuffixes {
		r.exec("CREATE DATABASE " + name + suffix)
	}
	c := &connector{name: name, base: r.newProperties(name, properties{
		"database.include.list":                    name + "_.*",
		"include.schema.changes":                   "true",
		"time.precision.mode":                      "connect", // rejects a TIME of 800 hours
		"topic.creation.default.max.message.bytes": fmt.Sprint(maxMessageBytes),
		"producer.override.compression.type":       "none",
		"cdcd.dead.letter.topic":                   name + "-dead-letters",
		"cdcd.large.values":                        "store",
		"cdcd.large.store.url":                     "file://" + r.store,
		"cdcd.archive.enabled":                     "true",
		"cdcd.archive.segment.ms":                  "200",
		"cdcd.repair.mode":                         "auto",
	})}
	r.connectors = append(r.connectors, c)
	return c
}

func (r *run) playRound(op operation) {
	r.positions = append(r.positions, r.readPosition())
	r.changeTables()
	r.logf("-- %s", op.name)
	op.apply(r)
	for _, tb := range r.tables {
		tb.write()
	}
	r.logf("-- end of the round")
	r.settle()
	for _, tb := range r.tables {
		tb.originLost = false
	}
}

func (r *run) changeTables() {
	for _, tb := range r.tables {
		tb.applyNextChange()
	}
}

// settle waits for the connectors. They must publish each table's latest public value, and no
// hidden one.
func (r *run) settle() {
	r.catchUpAll()
	r.searchOutputs()
	for _, tb := range r.tables {
		if tb.publishesNote() && !r.published[tb.note] {
			tb.errorf("no topic contains %s", tb.note)
		}
	}
	if r.t.Failed() {
		r.t.FailNow()
	}
}

func (r *run) catchUpAll() {
	for pending := r.connectors; len(pending) > 0; {
		var restarted []*connector
		for _, c := range pending {
			if failure := r.awaitEnd(c.name); failure != "" {
				r.extendRule(c, failure)
				r.restartWith(c.name, c.buildProperties())
				restarted = append(restarted, c)
			}
		}
		pending = restarted
	}
}

// extendRule adds the missing names to the rule that an error names. The other rules stay
// outdated, so that each must stop the connector by itself.
func (r *run) extendRule(c *connector, failure string) {
	i := slices.IndexFunc(c.tables, func(tb *table) bool { return strings.Contains(failure, tb.id+"_") })
	if i < 0 {
		r.t.Fatalf("%s failed without naming a table: %s", c.name, failure)
	}
	tb, before := c.tables[i], c.buildProperties()
	tb.logf("-- stopped: %s", failure)
	if tb.dropped && strings.Contains(failure, "contract-table-missing") {
		tb.dropped = false
		return
	}
	// After a swap of names, the rule may have hidden the spare column too.
	spare := columnName{tb.name.database, tb.name.table, tb.spare}
	if strings.Contains(failure, spare.qualifiedTable()+"."+spare.column+" may hold") {
		tb.configured = append(tb.configured, spare)
	}
	tb.setRule(tb.configured, tb.names)
	switch {
	case maps.Equal(before, c.buildProperties()):
		tb.errorf("the connector stopped although the rule has every name")
	case strings.Contains(failure, "contract-mask-escaped"): // a contract requires the new name
		return
	case !strings.Contains(failure, refusal) || !regexp.MustCompile(tb.property).MatchString(failure):
		tb.errorf("the error lacks %q or the property", refusal)
	case tb.follows && !tb.originLost:
		tb.errorf("the connector stopped instead of following the column")
	default:
		return
	}
	r.searchOutputs()
	r.t.FailNow()
}

// searchOutputs searches the new records, large values and log lines, and the status.
func (r *run) searchOutputs() {
	leaks := map[string]string{} // the first of each table
	search := func(source, text string) (public []string) {
		for _, m := range markedValue.FindAllStringSubmatch(text, -1) {
			value, marker, flavor, id := m[0], m[1], m[2], m[3]
			if marker == publicMarker {
				public = append(public, value)
			} else if flavor == string(r.server.Flavor) && leaks[id] == "" {
				leaks[id] = source + " contains " + value
			}
		}
		return public
	}
	for _, record := range r.reader.read() {
		r.topics[record.Topic] = true
		for _, value := range search("topic "+record.Topic, formatRecord(record)) {
			r.published[value] = true
		}
	}
	err := filepath.WalkDir(r.store, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || r.objects[path] {
			return err
		}
		value, err := os.ReadFile(path)
		if os.IsNotExist(err) { // an upload's temporary file
			return nil
		}
		r.objects[path] = true
		search(path, string(value))
		return err
	})
	if err != nil {
		r.t.Fatal(err)
	}
	log := r.Log.String()
	search("the log", log[r.logOffset:])
	r.logOffset = strings.LastIndexByte(log, '\n') + 1
	_, status := r.Get("/status")
	search("the status", status)
	for _, tb := range r.tables {
		if leak := leaks[tb.id]; leak != "" {
			tb.errorf("%s", leak)
		}
	}
}

func (tb *table) errorf(format string, args ...any) {
	tb.run.t.Errorf("%s: %s, after:\n%s", tb.id, fmt.Sprintf(format, args...), strings.Join(tb.history, "\n"))
}

func (r *run) logf(format string, args ...any) {
	for _, tb := range r.tables {
		tb.logf(format, args...)
	}
}

func (r *run) exec(statements string) {
	if _, err := r.session.ExecContext(r.t.Context(), statements); err != nil {
		r.t.Fatalf("%s: %v", statements, err)
	}
}

// shuffle returns the items in random order.
func shuffle[T any](random *rand.Rand, items []T) []T {
	items = slices.Clone(items)
	random.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	return items
}
