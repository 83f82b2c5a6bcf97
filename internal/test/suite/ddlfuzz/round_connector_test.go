package ddlfuzz_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/verify"
)

// stopLimits maps parts of a connector's error to the documented limits that they stand for.
var stopLimits = map[string]limitError{
	"cannot determine whether the statement renamed temporary tables": "on MariaDB, later DDL can hide whether RENAME TABLE applied to temporary tables",
}

// connectorRun is one connector and the sequences that it reads.
type connectorRun struct {
	*round
	name   string
	prefix string // topic.prefix
	trials []*trial
	read   map[string]int64 // the next offset of each topic
	stuck  bool             // the connector fails even without the failed sequences
}

// run executes sequences while a new connector is stopped, and then checks what it publishes.
func (r *round) run(trials iter.Seq[*trial]) []*trial {
	r.runs++
	c := &connectorRun{round: r, name: fmt.Sprintf("run%d", r.runs), read: map[string]int64{}}
	c.prefix = c.name
	defer c.close()
	c.configure()
	c.catchUp()
	c.control("stop")
	for tr := range trials {
		c.trials = append(c.trials, tr)
		if !c.executeOrRevive(tr, tr.next) {
			return nil
		}
	}
	c.control("resume")
	c.catchUp()
	c.checkStream()

	// DDL changes rows without records, so the topics now contain stale keys.
	c.prefix += "-fresh"
	c.control("stop")
	c.configure()
	c.control("resume")
	c.checkSnapshot("incremental")
	c.checkSnapshot("blocking")
	for _, tr := range c.healthy() {
		if !c.executeOrRevive(tr, replayed(lastChanges(tr.generator, tr.last().state))) {
			return slices.DeleteFunc(c.trials, func(tr *trial) bool { return tr.err == nil })
		}
	}
	c.catchUp()
	c.verify()
	return c.trials
}

// lastChanges gives cdcd verify streamed records to compare.
func lastChanges(g *sqlgen.Generator, st *sqlgen.State) []sqlgen.Batch {
	if list := g.Workload(st, 0); len(list) > 0 {
		return []sqlgen.Batch{{Rows: true, Last: true, Stmts: list[0].Stmts}}
	}
	return nil
}

// executeOrRevive returns false if the server crashed, which can damage the tables of any sequence.
func (c *connectorRun) executeOrRevive(tr *trial, next source) bool {
	err := c.execute(tr, next)
	if err == nil {
		return true
	}
	if c.db.PingContext(c.t.Context()) != nil {
		c.t.Logf("CDCD_SEED=%d: the server crashed, so %d sequences are not checked: %v", tr.seed, len(c.trials), err)
		c.crashes++
		c.revive(c.t)
		return false
	}
	c.t.Logf("CDCD_SEED=%d: %v", tr.seed, err)
	tr.fail("execute", limitError("the server cannot read its own table"))
	return true
}

func (c *connectorRun) healthy() []*trial {
	return slices.DeleteFunc(slices.Clone(c.trials), func(tr *trial) bool { return tr.err != nil || c.stuck })
}

// configure captures the databases of all sequences that have not failed.
func (c *connectorRun) configure() {
	props := daemontest.Capturing(c.server, c.prefix, 1)
	delete(props, "database.include.list")
	ignored := []string{"none"}
	for _, tr := range c.trials {
		if tr.err != nil {
			ignored = append(ignored, tr.generator.Names...)
		}
	}
	maps.Copy(props, map[string]string{
		"database.hostname": c.server.Host, "database.port": strconv.Itoa(c.server.Port), "database.server.id": strconv.Itoa(1000 + c.runs),
		"database.exclude.list": strings.Join(ignored, ","), "topic.creation.default.partitions": "1", "skipped.operations": "none",
		"key.converter.replace.null.with.default": "false", "value.converter.replace.null.with.default": "false",
		"key.converter.decimal.format": "NUMERIC", "value.converter.decimal.format": "NUMERIC",
		"decimal.handling.mode": "string", "bigint.unsigned.handling.mode": "precise", "enable.time.adjuster": "false",
		"cdcd.snapshot.keys.as.streamed": "true", "incremental.snapshot.chunk.size": "7", "cdcd.event.headers": "false",
	})
	if code, body := c.daemon.Configure(c.name, props); code/100 != 2 {
		c.t.Fatalf("configure the connector: %d %s", code, body)
	}
}

func (c *connectorRun) request(method, path, body string) {
	if code, response := c.daemon.Send(method, "/connectors/"+c.name+path, body); code/100 != 2 {
		c.t.Fatalf("%s %s: %d %s", method, path, code, response)
	}
}

// control stops or resumes the connector, and waits until it has done so.
func (c *connectorRun) control(action string) {
	c.request(http.MethodPut, "/"+action, "")
	c.daemon.Until(time.Minute, "connector: "+action, func() bool {
		status, ok := c.daemon.Status()
		phase := status.Connectors()[c.name].Phase
		return ok && (phase == "" || phase == "stopped") == (action == "stop")
	})
}

// close deletes the connector, its topics and the databases.
func (c *connectorRun) close() {
	c.request(http.MethodDelete, "", "")
	c.kafka.DeleteTopics(c.t, slices.Collect(maps.Keys(c.read))...)
	c.server.DropDatabases(c.t)
}

// catchUp waits until the connector has published the whole binlog and finished its snapshots. If a
// sequence stops the connector, the connector continues without that sequence's databases.
func (c *connectorRun) catchUp() {
	c.daemon.Until(2*time.Minute, "the connector catches up", func() bool {
		if p := c.daemon.Part(c.name); p.Phase == "failed" {
			if c.stuck = c.stuck || !c.blame(p.Error); c.stuck {
				return true
			}
			c.control("stop")
			c.configure()
			c.control("resume")
			return false
		}
		var barrier struct {
			Reached, Streaming bool
			Snapshots          []any
		}
		_, body := c.daemon.Post("/connectors/"+c.name+"/barrier", `{"wait": true}`)
		return json.Unmarshal([]byte(body), &barrier) == nil && barrier.Reached && barrier.Streaming && len(barrier.Snapshots) == 0
	})
}

var errorPosition = regexp.MustCompile(`(binlog\.\d+):(\d+)`)

// blame fails the sequence that an error of the connector refers to. It returns false if there is
// none, or if it has already failed.
func (c *connectorRun) blame(message string) bool {
	err := errors.New(message)
	for text, limit := range stopLimits {
		if strings.Contains(message, text) {
			err = limit
		}
	}
	var at event.Position
	if m := errorPosition.FindStringSubmatch(message); m != nil {
		at.File = m[1]
		at.Offset, _ = strconv.ParseUint(m[2], 10, 64) // the pattern matched digits
	}
	tr := c.trialNamedIn(message)
	if tr == nil && at.File != "" {
		if i := slices.IndexFunc(c.trials, func(tr *trial) bool { return tr.phaseAt(at) >= 0 }); i >= 0 {
			tr = c.trials[i]
		}
	}
	if tr == nil || tr.err != nil {
		c.t.Errorf("the connector fails at no captured sequence, so %d sequences are not checked: %s", len(c.healthy()), message)
		return false
	}
	tr.fail("stop", err)
	return true
}

var trialPrefix = regexp.MustCompile(`s\d+_fuzz`)

func (c *connectorRun) trialNamedIn(text string) *trial {
	prefix := trialPrefix.FindString(text)
	for _, tr := range c.trials {
		if prefix != "" && strings.HasPrefix(tr.generator.Names[0], prefix) {
			return tr
		}
	}
	return nil
}

// phaseAt returns the first phase that ends after a position, or -1.
func (tr *trial) phaseAt(at event.Position) int {
	return slices.IndexFunc(tr.phases, func(p phase) bool {
		return cmp.Or(cmp.Compare(at.File, p.end.File), cmp.Compare(at.Offset, p.end.Offset)) < 0
	})
}

// record is a change event with its key.
type record struct {
	Op            string
	Before, After map[string]any
	Source        struct {
		DB, Table, File string
		Pos             uint64
	}
	key map[string]any
}

func (c *connectorRun) decode(text []byte, into any) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(into); err != nil {
		c.t.Fatalf("%s: %v", text, err)
	}
}

// newRecords returns the change events that earlier calls have not returned, by sequence.
func (c *connectorRun) newRecords() map[*trial][]record {
	c.kafka.Settle(c.t)
	out := map[*trial][]record{}
	for _, m := range c.kafka.Consume(c.t) {
		if !strings.HasPrefix(m.Topic, c.prefix+".") || m.Offset < c.read[m.Topic] {
			continue
		}
		c.read[m.Topic] = m.Offset + 1
		if m.Value == nil {
			continue
		}
		var r record
		c.decode(m.Value, &r)
		if m.Key != nil {
			c.decode(m.Key, &r.key)
		}
		tr := c.trialNamedIn(r.Source.DB)
		out[tr] = append(out[tr], r)
	}
	return out
}

// checkStream applies the records of each phase to the rows before it, and expects the rows after it.
func (c *connectorRun) checkStream() {
	records := c.newRecords()
	for _, tr := range c.healthy() {
		byPhase := map[int][]record{}
		for _, r := range records[tr] {
			i := tr.phaseAt(event.Position{File: r.Source.File, Offset: r.Source.Pos})
			byPhase[i] = append(byPhase[i], r)
		}
		o := c.oracle
		o.hasReal = tr.declaresReal()
		for i := 1; i < len(tr.phases) && tr.err == nil; i++ {
			tr.fail("stream", c.checkPhase(o, &tr.phases[i-1], &tr.phases[i], byPhase[i]))
			if tr.err != nil {
				tr.cutAfter(i)
			}
		}
	}
}

var realType = regexp.MustCompile(`\bREAL\b`)

func (tr *trial) declaresReal() bool { return realType.MatchString(script(tr.batches)) }

func (c *connectorRun) checkPhase(o oracle, previous, p *phase, records []record) error {
	if !p.rows { // only CREATE TABLE ... SELECT has records that can be compared
		records = slices.DeleteFunc(records, func(r record) bool { return r.Op == "t" })
	}
	changes, err := c.convert(o, p.state, records)
	if err != nil {
		return err
	}
	before, after := o.expected(previous.state, previous.selected), o.expected(p.state, p.selected)
	for k := range after {
		if before[k] == nil {
			before[k] = map[string]int{}
		}
	}
	if !c.in.maria {
		restoreVirtualColumns(p.state, before, changes)
	}
	return before.compare(p.state, changes, after, p.rows)
}

// restoreVirtualColumns applies a limit: for a multi-table DELETE, MySQL can log wrong values of
// VIRTUAL columns. They are replaced with those of an earlier row that has the same other values.
func restoreVirtualColumns(st *sqlgen.State, before content, changes []change) {
	known := map[string][][]string{} // several rows can differ only in the magnitude of a BOOLEAN
	stored := func(k sqlgen.Key, row []string) string {
		row = slices.Clone(row)
		for i, c := range st.Table(k).Columns {
			if strings.Contains(c.Extra, "VIRTUAL GENERATED") && i < len(row) {
				row[i] = excluded
			}
		}
		return fmt.Sprintf("%q %q", k, row)
	}
	for _, tb := range st.Tables {
		for text := range before[tb.Key()] {
			row := strings.Split(text, separator)
			k := stored(tb.Key(), row)
			known[k] = append(known[k], row)
		}
	}
	for i, ch := range changes {
		isLogged := func(row []string) bool { return slices.Equal(row, ch.before) }
		k := stored(ch.table, ch.after)
		if ch.after != nil {
			known[k] = append(known[k], ch.after)
		} else if rows := known[stored(ch.table, ch.before)]; rows != nil && !slices.ContainsFunc(rows, isLogged) {
			changes[i].before = rows[len(rows)-1]
		}
	}
}

func (c *connectorRun) convert(o oracle, st *sqlgen.State, records []record) (changes []change, err error) {
	for _, r := range records {
		ch := change{table: sqlgen.Key{DB: r.Source.DB, Name: r.Source.Table}}
		tb := st.Table(ch.table)
		if tb == nil {
			return nil, fmt.Errorf("a record of %v, which does not exist", ch.table)
		}
		if o.excludesAll(tb) {
			continue
		}
		if ch.before, err = o.row(tb, r.Before); err != nil {
			return nil, err
		}
		if ch.after, err = o.row(tb, r.After); err != nil {
			return nil, err
		}
		if err := r.checkKey(tb); err != nil {
			return nil, err
		}
		changes = append(changes, ch)
	}
	if !c.again {
		c.rows += len(changes)
	}
	return changes, nil
}

// checkKey requires that a record's key consists of the row's primary key, if the table has one.
func (r *record) checkKey(tb *sqlgen.Table) error {
	i := slices.IndexFunc(tb.Indexes, func(ix sqlgen.Index) bool { return ix.Name == "PRIMARY" })
	if i < 0 || r.Op == "t" {
		return nil
	}
	row, want := r.After, map[string]any{}
	if row == nil {
		row = r.Before
	}
	for _, name := range tb.Indexes[i].Columns {
		if v, ok := row[name]; ok {
			want[name] = v
		}
	}
	if !reflect.DeepEqual(r.key, want) {
		return fmt.Errorf("table %v: the key is %v, want %v", tb.Key(), r.key, want)
	}
	return nil
}

// checkSnapshot takes a snapshot of all tables, and compares its records with SELECT.
func (c *connectorRun) checkSnapshot(kind string) {
	c.catchUp()
	if !slices.ContainsFunc(c.healthy(), func(tr *trial) bool { return len(tr.last().state.Tables) > 0 }) {
		return
	}
	c.request(http.MethodPost, "/signals", `{"type": "execute-snapshot", "data": {"type": "`+kind+`", "data-collections": [".*"]}}`)
	c.catchUp()
	records := c.newRecords()
	for _, tr := range c.healthy() {
		st, o := tr.last().state, oracle{snapshot: true, hasReal: tr.declaresReal()}
		got, want := content{}, o.expected(st, tr.last().selected)
		for _, tb := range st.Tables {
			got[tb.Key()] = map[string]int{}
			if kind == "incremental" && mayLackOrderedKey(tb) {
				delete(want, tb.Key())
			}
		}
		changes, err := c.convert(o, st, records[tr])
		if err == nil {
			err = got.compare(st, changes, want, true)
		}
		if err != nil {
			tr.fail(kind+" snapshot", fmt.Errorf("%w\n%s", err, c.lastError()))
		}
	}
}

// lastError returns the connector's last log line that has an error, such as the reason for an
// aborted snapshot.
func (c *connectorRun) lastError() (last string) {
	for line := range strings.Lines(c.daemon.Log.String()) {
		if strings.Contains(line, `"connector":"`+c.name+`"`) && strings.Contains(line, `"error":`) {
			last = line
		}
	}
	return last
}

// mayLackOrderedKey applies a limit: an incremental snapshot needs a key, whose columns must allow
// range scans. Without a primary key, the connector may have chosen any unique index.
func mayLackOrderedKey(t *sqlgen.Table) bool {
	unordered := func(name string) bool {
		c := sqlgen.First(t.Columns, func(c sqlgen.Column) bool { return c.Name == name })
		return c != nil && (strings.HasSuffix(c.DataType, "text") || !sqlgen.Keyable(c.DataType) ||
			((c.DataType == "float" || c.DataType == "double") && strings.Contains(c.ColumnType, ",")) ||
			(c.DataType == "char" && strings.Contains(c.Collation, "_nopad_")) ||
			(c.DataType == "set" && strings.Count(c.ColumnType, "','") >= 53))
	}
	return isKey(t, nil) || slices.ContainsFunc(t.Indexes, func(ix sqlgen.Index) bool {
		var columns []int
		for _, name := range ix.Columns {
			columns = append(columns, slices.Index(t.Names(), name))
		}
		return !slices.Contains(columns, -1) && isKey(t, columns) && slices.ContainsFunc(ix.Columns, unordered)
	})
}

// verify runs cdcd verify, which must find every table with a key equal to its topic.
func (c *connectorRun) verify() {
	c.newRecords() // so that close deletes all topics
	if len(c.healthy()) == 0 {
		return
	}
	binary, err := daemontest.Binary()
	if err != nil {
		c.t.Fatal(err)
	}
	cmd := exec.CommandContext(c.t.Context(), binary, "verify", c.name, "--json", "--values",
		"--config", filepath.Join(c.daemon.Dir, "cdcd.yaml"), "--work-dir", filepath.Join(c.daemon.Dir, "verify"))
	out, _ := cmd.Output() // the report contains the error
	var report struct {
		Error      string
		Connectors []verify.Report
	}
	c.decode(out, &report)
	results := map[string]*verify.Result{}
	for _, connector := range report.Connectors {
		for _, result := range connector.Results {
			results[result.Table] = result
		}
	}
	for _, tr := range c.healthy() {
		for _, tb := range tr.last().state.Tables {
			if result := results[tb.DB+"."+tb.Name]; result != nil {
				tr.fail("verify", c.checkResult(tb, result))
			} else {
				tr.fail("verify", fmt.Errorf("table %v has no result: %s", tb.Key(), report.Error))
			}
		}
	}
}

func (c *connectorRun) checkResult(tb *sqlgen.Table, result *verify.Result) error {
	if result.Skipped != "" && !isKey(tb, nil) { // limit: it needs a key
		return fmt.Errorf("table %v is skipped: %s", tb.Key(), result.Skipped)
	}
	for _, f := range result.Findings {
		omitted := f.Outcome == verify.Unknown && len(f.Columns) > 0 && !slices.ContainsFunc(f.Columns, func(column verify.Column) bool {
			i := slices.Index(tb.Names(), column.Name)
			return i < 0 || !c.oracle.excludes(tb, i)
		})
		if !omitted && !mayBeSharedKey(tb, f.Key) {
			return fmt.Errorf("table %v: %.600s", tb.Key(), fmt.Sprintf("%+v", f))
		}
	}
	return nil
}

// mayBeSharedKey applies a limit: several rows have one record key if it contains a BOOLEAN that is
// true, an empty label, or the epoch or default that replaces an invalid date.
func mayBeSharedKey(tb *sqlgen.Table, key string) bool {
	return slices.ContainsFunc(tb.Columns, func(c sqlgen.Column) bool {
		_, value, inKey := strings.Cut(key, c.Name+"=")
		value = strings.TrimPrefix(value, `"`)
		switch c.DataType {
		case "date", "datetime", "timestamp":
			return inKey && (c.Default.Valid || strings.HasPrefix(value, "0") || strings.HasPrefix(value, "1970-01-01T00:00:00"))
		case "enum", "set":
			return inKey && strings.Contains(c.ColumnType, "(''")
		case "tinyint":
			return strings.HasPrefix(value, "true")
		}
		return false
	})
}
