package connector

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

const (
	dropRows       = 24
	dropSizeLimit  = 70_000
	dropContract   = "{topic: public, table: d.t, key: [id], fields: [{name: id, type: int32}, {name: code, type: int32}, {name: v, type: int32}%s]}"
	excludedSource = "3e11fa47-71ca-11e1-9e33-c80aa9429562"

	updateSeen = "UPDATE d.t SET seen = seen + 1"
	// updateSome is written unless all updates are skipped. The change after it is dropped.
	updateSome = "UPDATE d.t SET v = v + 1 WHERE code % 4 = 0"
	// moveLast moves a row from the end of the table to its start, which a snapshot has read.
	moveLast = "UPDATE d.t SET id = -id WHERE id > 12 ORDER BY id DESC LIMIT 1"
)

var dropTable = schema.ID{Database: "d", Name: "t"}

func readOnlySignals() *event.Signals {
	return &event.Signals{Tables: []*event.Incremental{{ID: dropTable, Signal: "s"}}}
}

// dropOption is a configuration that drops some changes, and a workload with such changes.
type dropOption struct {
	name     string
	props    []string
	setup    string
	writes   []string // run before each snapshot statement
	move     bool     // moveLast runs before each query of rows
	excluded bool     // the writes come from an excluded GTID source
	lagging  bool     // the topics may lack the last value of v
	repeats  bool     // a row may have several snapshot records, as with move
	warning  string   // reports missing rows, so the topics are not compared
}

func (o dropOption) supports(kind string) bool {
	if o.name == "initial-only" {
		return kind == "initial" || kind == "resumed"
	}
	// cdcd verify refuses most options, because the topic lacks changes.
	return kind != "repair" || o.name == "unchanged" || o.name == "unwrap"
}

func scriptTransform(class, option, text string) []string {
	return []string{"transforms", "s", "transforms.s.type", "io.debezium.transforms." + class, "transforms.s.language", "jsr223.groovy", "transforms.s." + option, text}
}

func dropOptions() []dropOption {
	both := []string{updateSome, updateSeen}
	excluding := []string{"gtid.source.excludes", excludedSource + ",7-.*"}
	excludingWithKey := slices.Concat(excluding, []string{"message.key.columns", "d.t:code"})
	const unchangedV = "value.op == 'u' && value.before.v == value.after.v"
	letters := []string{"cdcd.dead.letter.topic", "letters", "cdcd.dead.letter.max.consecutive", "100000"}
	// A record with one image of these rows fits, and an update does not.
	const pad, updateLarge = "UPDATE d.t SET pad = REPEAT('x', 40000) WHERE code IN (1, 23)", "UPDATE d.t SET seen = seen + 1 WHERE pad != ''"
	return []dropOption{
		{name: "unchanged", props: []string{"skip.messages.without.change", "true", "column.exclude.list", "d.t.seen"}, writes: both},
		{name: "filter", props: scriptTransform("Filter", "condition", "!("+unchangedV+")"), writes: both},
		{name: "moves", props: []string{"skipped.operations", "u"}, writes: both, move: true, lagging: true},
		{name: "skip-c-moves", props: []string{"skipped.operations", "c"}, move: true},
		{name: "letters", props: slices.Concat(letters, []string{"cdcd.contracts", fmt.Sprintf(dropContract, ", {name: seen, type: int32}, {name: pad, type: string}")}), setup: pad, writes: []string{updateSome, updateLarge}},
		{name: "skip-u-contract", props: []string{"skipped.operations", "u", "cdcd.contracts", fmt.Sprintf(dropContract, "")}, writes: []string{"UPDATE d.t SET v = v + 1 WHERE code % 4 != 1"}, lagging: true},
		{name: "hot-moves", props: []string{"skipped.operations", "u"}, writes: []string{"UPDATE d.t SET id = -id WHERE code > 20"}, move: true},
		{name: "record-key", props: []string{"skipped.operations", "u", "message.key.columns", "d.t:code,seen"}, writes: []string{updateSeen + " WHERE code > 20"}, move: true},
		{name: "initial-only", props: []string{"snapshot.mode", "initial_only"}, writes: []string{updateSeen}},
		{name: "skip-u", props: []string{"skipped.operations", "u"}, writes: both, lagging: true},
		{name: "skip-c-d", props: []string{"skipped.operations", "c,d"}, writes: []string{"BEGIN", "DELETE FROM d.t", "INSERT INTO d.t SELECT * FROM d.original", "COMMIT"}},
		{name: "unchanged-moves", props: []string{"skip.messages.without.change", "true", "column.exclude.list", "d.t.seen,d.t.id"}, writes: []string{updateSeen}, move: true},
		{name: "filter-moves", props: scriptTransform("Filter", "condition", "value.op != 'c' || value.source.table == 'mark'"), move: true},
		{name: "router", props: scriptTransform("ContentBasedRouter", "topic.expression", unchangedV+" ? 'other' : null"), writes: both},
		{name: "unwrap", props: []string{
			"skip.messages.without.change", "true", "column.exclude.list", "d.t.seen",
			"transforms", "u", "transforms.u.type", "io.debezium.transforms.ExtractNewRecordState",
		}, writes: both},
		{name: "router-by-row", props: scriptTransform("ContentBasedRouter", "topic.expression",
			"value.source.table != 't' ? null : value.op == 'u' ? 'updates' : value.after.seen == 0 ? 'unseen' : null"), writes: []string{updateSeen}, repeats: true},
		{name: "gtid-source", props: excluding, writes: []string{updateSeen}, excluded: true},
		{name: "gtid-source-key", props: excludingWithKey, writes: []string{updateSeen}, excluded: true},
		{name: "gtid-source-moves", props: excludingWithKey, writes: []string{"UPDATE d.t SET id = -id WHERE code > 20"}, excluded: true, warning: keyChangeWarning},
	}
}

// The database changes before every statement with which a snapshot opens a view or reads rows.
func TestSnapshot_StreamDropsChanges(t *testing.T) {
	t.Parallel()
	short := []string{"unchanged/initial", "unchanged/backfill", "filter/watermarks", "moves/read-only", "letters/blocking"}
	for _, version := range daemontest.Variants(mysqltest.MySQL97, mysqltest.MariaDB1011) {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, version)
			if version == mysqltest.MySQL97 { // MariaDB's views have an exact position
				t.Run("added-option", func(t *testing.T) { testAddedDropOption(t, server) })
				t.Run("omitted-by-level", func(t *testing.T) { testOmittedByLevel(t, server) })
			}
			for _, option := range dropOptions() {
				for _, kind := range []string{"initial", "resumed", "blocking", "resumed-blocking", "read-only", "watermarks", "backfill", "repair"} {
					name := option.name + "/" + kind
					if option.supports(kind) && (daemontest.Everything() || slices.Contains(short, name)) {
						t.Run(name, func(t *testing.T) { newDropRig(t, server, option).check(kind) })
					}
				}
			}
		})
	}
}

// dropRig runs a connector in process, and folds its committed records by the column code.
type dropRig struct {
	dropOption
	t      *testing.T
	server *mysqltest.Server
	db     *sql.DB
	store  *Memory
	level  offsets.Level // the cluster's level; 0 without a cluster
	tables string
	log    *zap.Logger
	logs   *observer.ObservedLogs

	mu      sync.Mutex // guards the following fields
	writer  *sql.Conn
	writing bool
	topics  map[string]map[int]int // v by topic and code
	reads   int                    // the snapshot records of the change topic
	markers []string               // their source.snapshot values
	ended   bool                   // the stream has reached the end of the workload
}

func newDropRig(t *testing.T, server *mysqltest.Server, option dropOption) *dropRig {
	t.Helper()
	r := &dropRig{dropOption: option, t: t, server: server, db: server.DB(t), store: NewMemory(event.State{}), tables: `d\.(t|mark)`, topics: map[string]map[int]int{}}
	core, logs := observer.New(zap.WarnLevel)
	r.log, r.logs = zap.New(core), logs
	var err error
	if r.writer, err = r.db.Conn(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.writer.Close() })
	var values []string
	for i := 1; i <= dropRows; i++ {
		values = append(values, fmt.Sprintf("(%d, %[1]d, 0, 0, '')", i))
	}
	r.exec("DROP DATABASE IF EXISTS d", "CREATE DATABASE d", "CREATE TABLE d.mark (mark INT PRIMARY KEY)",
		"CREATE TABLE d.t (id INT PRIMARY KEY, code INT NOT NULL UNIQUE, v INT NOT NULL, seen INT NOT NULL, pad TEXT NOT NULL)",
		"CREATE TABLE d.signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data TEXT)", "GRANT INSERT ON d.signals TO "+server.User,
		"INSERT INTO d.t VALUES "+strings.Join(values, ","), "CREATE TABLE d.original LIKE d.t", "INSERT INTO d.original SELECT * FROM d.t")
	if option.setup != "" {
		r.exec(option.setup)
	}
	r.set("database.port", relayPort(t, server, r.beforeStatement), "snapshot.fetch.size", "8", "incremental.snapshot.chunk.size", "8", "include.schema.changes", "false")
	return r
}

func (r *dropRig) set(pairs ...string) { r.props = slices.Concat(r.props, pairs) }

func (r *dropRig) exec(statements ...string) {
	for _, s := range statements {
		if _, err := r.writer.ExecContext(r.t.Context(), s); err != nil {
			r.t.Errorf("%.80s: %v", s, err)
		}
	}
}

var snapshotStatement = regexp.MustCompile("START TRANSACTION|SELECT (SQL_NO_CACHE )?`id`, `code`|^COMMIT|SHOW (BINARY LOG|MASTER) STATUS|binlog_snapshot")

func (r *dropRig) beforeStatement(statement string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.writing || !snapshotStatement.MatchString(statement) {
		return
	}
	switch {
	case !r.excluded:
		r.exec(r.writes...)
	case r.server.Flavor == mysqltest.MariaDB:
		r.exec("SET gtid_domain_id = 7", r.writes[0], "SET gtid_domain_id = DEFAULT")
	default:
		const last = "SUBSTRING_INDEX(REPLACE(GTID_SUBTRACT('%[1]s:1-999999', @@gtid_executed), '%[1]s:', ''), '-', 1)"
		r.exec(fmt.Sprintf("SET gtid_next = CONCAT('%[1]s:', "+last+")", excludedSource), r.writes[0], "SET gtid_next = AUTOMATIC")
	}
	if r.move && strings.Contains(statement, "`id`, `code`") {
		r.exec(moveLast)
	}
}

// check takes one kind of snapshot, and compares the topics with the table.
func (r *dropRig) check(kind string) {
	var signals *event.Signals
	var task func(context.Context, *Connector)
	switch kind {
	case "initial", "resumed":
		r.props = slices.Concat([]string{"snapshot.mode", "initial"}, r.props)
	case "blocking", "resumed-blocking":
		signals = of("t")
	case "watermarks":
		r.set("read.only", "false", "signal.data.collection", "d.signals")
		fallthrough
	case "read-only":
		signals = readOnlySignals()
	case "backfill":
		r.set("cdcd.snapshot.new.tables", "true")
		r.tables = `d\.mark`
	case "repair":
		task = r.repairAll
	}
	if kind != "initial" && kind != "resumed" {
		props := slices.Clone(r.props)
		switch i := slices.Index(props, "cdcd.contracts") + 1; {
		case i > 0 && kind == "backfill":
			r.set("cdcd.contracts", "")
		case i > 0:
			props[i] = "{backfill: false, " + props[i][1:]
			r.props = props
		}
		r.run(nil, func(event.State) bool { return true })
		stored, _ := r.store.Load(r.t.Context())
		stored.State.Signals = signals
		r.store.Mirror(stored.State)
		r.props, r.tables = props, `d\.(t|mark)`
	}
	r.writing = true
	if strings.HasPrefix(kind, "resumed") {
		r.run(nil, func(event.State) bool { return len(r.topics["demo.d.t"]) > 0 })
		if r.move {
			r.mu.Lock()
			r.exec(moveLast)
			r.mu.Unlock()
		}
	}
	started := kind != "backfill"
	r.run(task, func(s event.State) bool {
		started = started || hasSnapshots(s)
		if started && task == nil && !hasSnapshots(s) {
			r.stopWriting()
		}
		return r.ended || (r.name == "initial-only" && s.Snapshot != nil && s.Snapshot.IsComplete())
	})
	if r.server.Flavor == mysqltest.MariaDB && (kind == "initial" || kind == "blocking") {
		r.warning = "" // one view with an exact position has every row
	}
	want := r.warning
	if r.name == "record-key" && kind == "resumed" {
		want = freedKeyWarning // keys change between the views, but no other row takes them
	}
	r.expectWarnings(want)
	if r.warning == "" {
		r.compare(kind)
	}
}

// stopWriting ends the workload with a row that marks the end of the stream. The caller holds r.mu.
func (r *dropRig) stopWriting() {
	if r.writing {
		r.writing = false
		r.exec("INSERT INTO d.mark VALUES (0)", "UPDATE d.mark SET mark = 1") // an option may drop either
	}
}

func (r *dropRig) repairAll(ctx context.Context, c *Connector) {
	request := repair.Request{Table: dropTable, Topic: "demo.d.t", Columns: []string{"id"}}
	for id := range uint64(dropRows) {
		request.Keys = append(request.Keys, repair.Key{Tuples: [][]event.Value{{{Kind: event.Int, Num: id + 1}}}})
	}
	wait.Within(wait.Timeout, func() bool { return ctx.Err() != nil || c.Status().Phase == Running })
	if _, err := c.inbox.Repair(ctx, request); err != nil {
		r.t.Error(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopWriting()
}

func (r *dropRig) compare(kind string) {
	rows, err := mysqltest.Query(r.t.Context(), r.db, "SELECT v FROM d.t ORDER BY code")
	if err != nil {
		r.t.Fatal(err)
	}
	topics := []string{"demo.d.t"}
	if slices.ContainsFunc(r.props, func(p string) bool { return strings.Contains(p, "topic: public") }) {
		topics = append(topics, "public")
	}
	for _, topic := range topics {
		var missing []int
		for i, row := range rows {
			if v, ok := r.topics[topic][i+1]; !ok {
				missing = append(missing, i+1)
			} else if fmt.Sprint(v) != row[0].String && (!r.lagging || topic == "public") {
				r.t.Errorf("topic %s has v=%d in row %d, want %s", topic, v, i+1, row[0].String)
			}
		}
		if len(missing) > 0 {
			r.t.Errorf("topic %s lacks the rows %v", topic, missing)
		}
	}
	if !r.move && !r.repeats && r.reads > dropRows {
		r.t.Errorf("got %d snapshot records for %d rows", r.reads, dropRows)
	}
	if (kind == "initial" || kind == "blocking") && r.name != "unwrap" && len(r.markers) > 0 {
		if first, last := r.markers[0], r.markers[len(r.markers)-1]; !strings.HasPrefix(first, "first") || last != "last" {
			r.t.Errorf("got the markers %v", r.markers)
		}
	}
}

// run crashes the connector after the first commit for which done returns true. task may be nil.
func (r *dropRig) run(task func(context.Context, *Connector), done func(event.State) bool) {
	run := crashRun{consume: r.consume, done: done, lock: &r.mu, task: task, wrap: func(s *crashingSink) Sink { return &dropSink{s} }}
	deps := Deps{Store: historyStore{r.store}, Logger: r.log}
	if r.level != 0 {
		deps.Store = storeAtLevel{r.store, r.level}
	}
	if _, err := run.run(r.t, liveConfig(r.t, r.server, r.tables, r.props...), deps); err != nil {
		r.t.Fatal(err)
	}
}

// expectWarnings checks that want, which may be "", is the only warning of missing rows.
func (r *dropRig) expectWarnings(want string) {
	r.t.Helper()
	for _, warning := range []string{keyChangeWarning, freedKeyWarning, dropEditWarning} {
		if got := r.logs.FilterMessageSnippet(warning).FilterField(zap.Stringer("table", dropTable)).Len() > 0; got != (warning == want) {
			r.t.Errorf("want the warning %q, got the log %v", want, r.logs.All())
		}
	}
}

func (r *dropRig) consume(line []byte) error {
	type row struct{ Code, V int }
	var record struct {
		Topic string
		Value struct {
			row
			Op          string
			After, Data *row
			Source      struct{ Snapshot string }
		}
	}
	if bytes.Contains(line, []byte(`"demo.d.signals"`)) {
		return nil
	}
	if err := json.Unmarshal(line, &record); err != nil {
		return err
	}
	v, topic := record.Value, record.Topic
	after := v.row
	for _, image := range []*row{v.After, v.Data} {
		if image != nil {
			after = *image
		}
	}
	if topic == "demo.d.mark" {
		r.ended = true
	}
	if after.Code == 0 {
		return nil
	}
	if r.topics[topic] == nil {
		r.topics[topic] = map[int]int{}
	}
	if old := r.topics[topic][after.Code]; after.V < old {
		r.t.Errorf("topic %s has v=%d after v=%d in row %d", topic, after.V, old, after.Code)
	}
	r.topics[topic][after.Code] = after.V
	if v.Op == "r" {
		r.reads++
		if v.Source.Snapshot != string(event.IncrementalRead) {
			r.markers = append(r.markers, v.Source.Snapshot)
		}
	}
	return nil
}

// dropSink has transactions and a size limit.
type dropSink struct{ *crashingSink }

// A resumed snapshot skips the changes that its later view contains only with a transactional sink.
var _ target.Transactional = (*dropSink)(nil)

func (s *dropSink) CommitWithNext(ctx context.Context, state event.State) error {
	return s.Commit(ctx, state)
}
func (*dropSink) Offer(event.State) bool                               { return false }
func (*dropSink) PutTables([]target.TableRecord)                       {}
func (*dropSink) Tables(context.Context) ([]target.TableRecord, error) { return nil, nil }
func (s *dropSink) Abort(context.Context) error                        { return s.Close() }

func (s *dropSink) CheckSize(_ context.Context, b *format.Batch, i int) error {
	if size := b.Records[i].Size(); size > dropSizeLimit {
		return &target.TooLargeError{Size: size, Limit: dropSizeLimit}
	}
	return nil
}
