package rewind

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// model is a binlog and a connector. Each line of the binlog is DDL, or the name of a table that
// has rows. Its index is its offset and its commit time.
type model struct {
	t       *testing.T
	lines   []string
	history history
	read    int
	// uncaptured names a table that is captured only after each rewind. It may be unknown, but not wrong.
	uncaptured string
	concurrent int // the number of lines that follow the load of the server's definitions
}

func (m *model) statement(i int) schema.DDL {
	if !strings.Contains(m.lines[i], " ") {
		return schema.DDL{}
	}
	return schema.DDL{Database: "d", Statement: m.lines[i], Group: fmt.Sprint("b.1:", i)}
}

func (m *model) follow(tracker *schema.Tracker, from, to int) (added history) {
	for i := from; i < to; i++ {
		changes, err := tracker.Follow(m.statement(i))
		if err != nil {
			changes, err = tracker.Skip(m.statement(i), err, func(id schema.ID) bool { return id.Name != m.uncaptured })
		}
		if err != nil {
			m.t.Fatal(err)
		}
		added = append(added, entriesOf(changes)...)
	}
	return added
}

func (m *model) serverAt(i int) *schema.Tracker {
	tracker := schema.New()
	tracker.SetDatabase("d", "utf8mb4", "")
	m.follow(tracker, 0, i)
	return tracker
}

func (m *model) loadAt(i int) history {
	server := m.serverAt(i)
	loaded := schema.New()
	for _, t := range server.Versions()[1:2] {
		loaded.SetDatabase("d", t.Charset, t.Collation)
	}
	loaded.SetDatabase("", "utf8mb4", "")
	for _, t := range server.Tables() {
		loaded.Put(t)
	}
	return sortByVersion(loaded.Versions())
}

func (m *model) startAt(i int) {
	m.history, m.read = append(m.history, m.history.replaceWith(m.loadAt(i))...), i
}

// streamTo checks that the connector decodes every row with the server's definition.
func (m *model) streamTo(end int) {
	tracker, server := schema.New(), m.serverAt(m.read)
	if err := tracker.Restore(m.history, m.history.version()); err != nil {
		m.t.Fatal(err)
	}
	for ; m.read < end; m.read++ {
		m.history = append(m.history, m.follow(tracker, m.read, m.read+1)...)
		m.follow(server, m.read, m.read+1)
		id := schema.ID{Database: "d", Name: m.lines[m.read]}
		if got, want := tracker.Table(id), server.Table(id); (got != nil || id.Name != m.uncaptured) && !(history{got}).equal(history{want}) {
			m.t.Fatalf("line %d of %q:\n got %+v\nwant %+v", m.read, m.lines, got, want)
		}
	}
}

func (m *model) rewindTo(line int) error {
	// The history ends with an entry that the connector stored, but never committed.
	stale := append(slices.Clone(m.history), &schema.Table{ID: schema.ID{Database: "d", Name: "b"}, Version: m.history.version() + 1})
	s, _ := newSearch(Request{
		Time: time.Unix(int64(line), 0), Read: event.Position{File: "b.1", Offset: uint64(m.read)}, Version: m.history.version(), History: stale,
		Binlog: binlog.Config{Capture: func(id schema.ID) bool { return id.Name != m.uncaptured }}, NewTracker: func() *schema.Tracker { return schema.New() },
	}, nil)
	for i, text := range m.lines {
		g := &binlog.Group{
			Txn: &event.Txn{File: "b.1", Pos: uint64(i)}, Before: event.Position{File: "b.1", Offset: uint64(i)},
			Committed: time.Unix(int64(i), 0), DDL: []schema.DDL{m.statement(i)},
		}
		if !strings.Contains(text, " ") && text != m.uncaptured {
			g.Tables = []schema.ID{{Database: "d", Name: text}}
		}
		if err := s.visit(g); err != nil {
			return err
		}
	}
	loaded := len(m.lines) - m.concurrent
	_, added, err := proveDefinitions(m.t.Context(), s, m.loadAt(loaded), event.Position{File: "b.1", Offset: uint64(loaded)})
	if err == nil {
		m.read = line
	}
	if len(added) > 0 {
		m.history = slices.Concat(stale, added)
	}
	return err
}

func TestProof(t *testing.T) {
	// LOAD marks a start with the server's definitions, STOP the connector's position, and TIME the target.
	// PRUNE deletes the previous definition of the last table.
	for script, proven := range map[string]bool{
		"LOAD;TIME;a;ALTER TABLE a RENAME COLUMN x TO y;a;STOP":                                                      true,
		"LOAD;STOP;ALTER TABLE a ADD y INT;TIME;a;ALTER TABLE a DROP x;a":                                            true,
		"LOAD;TIME;a;DROP DATABASE d;CREATE DATABASE d CHARSET latin1;CREATE TABLE a (y TEXT);a;STOP":                true,
		"LOAD;TIME;a;CREATE TABLE n LIKE a;ALTER TABLE n ADD y INT;RENAME TABLE a TO o, n TO a;DROP TABLE o;a;STOP":  true,
		"LOAD;TIME;CREATE TABLE IF NOT EXISTS b (x INT);b;CREATE TABLE IF NOT EXISTS b (x INT);DROP TABLE a, b;STOP": true,
		"TIME;a;ALTER TABLE other ADD a INT;CREATE TABLE b (x INT);b;LOAD;ALTER TABLE a ADD y INT;a;STOP":            true,
		"TIME;a;ALTER TABLE a RENAME COLUMN x TO y;LOAD;STOP":                                                        false,
		"LOAD;TIME;a;TRUNCATE other FROBNICATE;a;STOP":                                                               true,
		"TIME;a;DROP TABLE a;LOAD;STOP":                                                                              false,
		"TIME;CREATE TABLE b (x TEXT);b;ALTER DATABASE d CHARSET latin1;LOAD;STOP":                                   false,
		"LOAD;ALTER TABLE a MODIFY x INT UNSIGNED;TIME;a;ALTER TABLE a MODIFY x INT;LOAD;STOP":                       false,
		"LOAD;ALTER TABLE a MODIFY x INT UNSIGNED;TIME;a;ALTER TABLE a MODIFY x BIGINT;PRUNE;STOP":                   false,
		"LOAD;ALTER TABLE a ADD y INT;ALTER TABLE a DROP x;PRUNE;TIME;a;ALTER TABLE a MODIFY y TEXT;a;STOP":          true,
	} {
		m := &model{t: t, uncaptured: "other", lines: []string{"CREATE TABLE a (x INT)", "CREATE TABLE other (x INT)"}}
		target := 0
		for line := range strings.SplitSeq(script, ";") {
			switch line {
			case "LOAD":
				m.startAt(len(m.lines))
			case "STOP":
				m.streamTo(len(m.lines))
				m.history = append(m.history, &schema.Table{ID: schema.ID{Name: "lists"}, Dropped: true, Version: m.history.version() + 1})
			case "PRUNE":
				m.streamTo(len(m.lines))
				m.history[len(m.history)-2] = &schema.Table{ID: schema.ID{Name: "pruned"}, Dropped: true, Pruned: m.history.version(), Version: m.history.version() - 1}
			case "TIME":
				target = len(m.lines)
			default:
				m.lines = append(m.lines, line)
			}
		}
		if err := m.rewindTo(target); (proven && err != nil) || (!proven && !errors.Is(err, source.ErrNoPlace)) {
			t.Errorf("%s: %v", script, err)
		} else if err != nil && strings.Contains(err.Error(), "pruned") != strings.Contains(script, "PRUNE") {
			t.Errorf("%s: wrong cause: %v", script, err)
		}
		m.streamTo(len(m.lines))
	}
}

func TestProof_SuppliedDefinition(t *testing.T) {
	m := &model{t: t, lines: []string{"CREATE TABLE a (x INT)", "a", "a", "a"}}
	m.startAt(1)
	m.history = append(m.history, schema.Given(m.serverAt(1).Tables()[0], "b.1:2", m.history.version()+1))
	m.streamTo(4)
	if err := m.rewindTo(3); err != nil {
		t.Error(err)
	}
	if err := m.rewindTo(1); err == nil || !strings.Contains(err.Error(), "cdcd schema set") {
		t.Errorf("got %v, want a refusal", err)
	}
}

// randomLines returns statements that the server would accept.
func randomLines(r *rand.Rand) (lines []string) {
	exists := map[string]bool{}
	for len(lines) < 16 {
		order := r.Perm(3)
		a, b := string("abc"[order[0]]), string("abc"[order[1]])
		kind := []string{"INT", "INT UNSIGNED", "TEXT"}[r.IntN(3)]
		line := a
		switch n := r.IntN(12); {
		case n == 0:
			line, exists[a] = "CREATE TABLE IF NOT EXISTS "+a+" (x "+kind+")", true
		case n == 1:
			line, exists[a], exists[b] = "DROP TABLE IF EXISTS "+a+", "+b, false, false
		case n == 2:
			line = "ALTER DATABASE d CHARSET " + []string{"latin1", "utf8mb4"}[r.IntN(2)]
		case !exists[a] && exists[b] && n < 6:
			line, exists[a] = "CREATE TABLE "+a+" LIKE "+b, true
		case !exists[a]:
			line, exists[a] = "CREATE TABLE "+a+" (x "+kind+")", true
		case n < 5:
			line = "ALTER TABLE " + a + " MODIFY x " + kind
		case n < 7 && exists[b]:
			line = fmt.Sprintf("RENAME TABLE %[1]s TO s, %[2]s TO %[1]s, s TO %[2]s", a, b)
		case n < 7:
			line, exists[a], exists[b] = fmt.Sprintf([]string{"RENAME TABLE %s TO %s", "ALTER TABLE %s RENAME TO %s"}[n-5], a, b), false, true
		}
		lines = append(lines, line)
	}
	return lines
}

// An accepted rewind never decodes a row with a wrong definition, also after earlier rewinds.
func FuzzProof(f *testing.F) {
	for seed := range uint64(200) {
		f.Add(seed)
	}
	f.Add(uint64(608)) // a database default stays unknown after a rewind
	f.Fuzz(func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 0))
		m := &model{t: t, lines: randomLines(r), uncaptured: []string{"", "c"}[seed%2]}
		n := len(m.lines)
		m.startAt(r.IntN(n))
		load := r.IntN(n)
		m.startAt(load)
		for range 4 {
			m.streamTo(m.read + r.IntN(n-m.read+1))
			target := r.IntN(n)
			t.Logf("loaded at %d, rewinding from %d to %d", load, m.read, target)
			if err := m.rewindTo(target); err != nil && target >= load && !slices.ContainsFunc(m.lines, conditional.MatchString) {
				t.Fatalf("%q: %v", m.lines, err)
			}
		}
		m.streamTo(n)
	})
}

// The server ran the ALTER TABLE after its definitions were read, but before the search ended.
func TestProof_ConcurrentDDL(t *testing.T) {
	m := &model{t: t, lines: []string{"CREATE TABLE a (x INT)", "ALTER TABLE a RENAME COLUMN x TO y", "a"}, concurrent: 2}
	if err := m.rewindTo(2); !errors.Is(err, source.ErrNoPlace) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestSearch_LimitsMemory(t *testing.T) {
	large := "ALTER TABLE a MODIFY x INT /*" + strings.Repeat(" ", maxStepBytes/16) + "*/"
	for _, target := range []int64{1, 40} {
		s, _ := newSearch(Request{Time: time.Unix(target, 0)}, nil)
		var err error
		for i := int64(0); i <= 40 && err == nil; i++ {
			err = s.visit(&binlog.Group{Txn: &event.Txn{File: "b.1"}, Committed: time.Unix(i, 0), DDL: []schema.DDL{{Statement: large}}})
		}
		if len(s.steps) > 20 || errors.Is(err, source.ErrNoPlace) != (target == 1) {
			t.Errorf("target %d: %d steps, %v", target, len(s.steps), err)
		}
	}
}

// A skip has no server definitions to fall back on. An empty history would pass the proof.
func TestProveDefinitions_RefusesSkipOfUnsupportedStatement(t *testing.T) {
	m := &model{t: t, lines: []string{"CREATE TABLE a (id INT)", "FROBNICATE a"}}
	m.startAt(1)
	read, to := event.Position{File: "b.1", Offset: 1}, event.Position{File: "b.1", Offset: 2}
	s, _ := newSearch(Request{Position: to, Read: read, Version: m.history.version(), History: m.history, NewTracker: func() *schema.Tracker { return schema.New() }}, nil)
	if err := s.visit(&binlog.Group{Txn: &event.Txn{File: "b.1", Pos: 1}, Before: read, DDL: []schema.DDL{m.statement(1)}}); err != nil {
		t.Fatal(err)
	}
	s.result.Position = to
	if _, added, err := proveDefinitions(t.Context(), s, nil, to); !errors.Is(err, source.ErrNoPlace) {
		t.Errorf("got %d entries, %v", len(added), err)
	}
}

// A rewind must undo the entry of an earlier release, which gave SERIAL PRIMARY KEY a second index.
func TestHistory_EqualIgnoresRedundantIndexes(t *testing.T) {
	entry := func(keys string) history {
		changes, err := schema.New().Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE a (id INT PRIMARY KEY, x INT" + keys + ")"})
		if err != nil {
			t.Fatal(err)
		}
		return entriesOf(changes)
	}
	for keys, want := range map[string]bool{", UNIQUE (id)": true, ", FOREIGN KEY (x) REFERENCES b (x)": true, ", UNIQUE (x)": false} {
		if got := entry(keys).equal(entry("")); got != want {
			t.Errorf("%s: equal is %t, want %t", keys, got, want)
		}
	}
}

// MariaDB may have dropped a foreign key of the same name, which keeps the record key.
func TestProof_SkippedDropConstraint(t *testing.T) {
	m := &model{t: t, lines: []string{"CREATE TABLE a (x INT NOT NULL, UNIQUE n (x))", "ALTER TABLE a DROP CONSTRAINT n"}}
	p := &proof{steps: []step{{ddl: m.statement(1)}}, entries: m.loadAt(1), tracker: schema.New(schema.WithFlavor(schema.FlavorMariaDB))}
	err := p.run(t.Context())
	if got := p.entries.latest()[schema.ID{Database: "d", Name: "a"}]; err != nil || got.Unread == "" {
		t.Errorf("got %v and %v, want an unknown table", got, err)
	}
}

func TestProof_UndoesOptimize(t *testing.T) {
	m := &model{t: t, lines: []string{
		"CREATE TABLE a (s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END, x INT, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING",
		"ALTER TABLE a DROP s, DROP e, DROP PERIOD FOR SYSTEM_TIME", "OPTIMIZE TABLE a",
	}}
	p := &proof{steps: []step{{ddl: m.statement(2)}, {ddl: m.statement(2)}}, entries: m.loadAt(2), tracker: schema.New(), flavor: schema.FlavorMariaDB}
	added, err := p.apply(p.entries, m.statement(2))
	if p.entries = append(p.entries, added...); err != nil || p.undo(1) || !p.undo(0) || p.entries[len(p.entries)-1].Column("x") != 2 {
		t.Errorf("got %v and %v, want column x in its old position", p.entries, err)
	}
}

func TestSearch_MissingBranchRefusesOnlyTime(t *testing.T) {
	at := event.Position{File: "b.1", Offset: 4}
	for name, c := range map[string]struct {
		prepared []string
		commits  string
	}{"still prepared": {prepared: []string{"x"}}, "committed": {commits: "x"}} {
		run := func(r Request) (Result, error) {
			s, _ := newSearch(r, c.prepared)
			g := &binlog.Group{Txn: &event.Txn{File: at.File, Pos: at.Offset}, Before: at, Committed: time.Unix(1, 0), Resolves: c.commits}
			err := errors.Join(s.visit(g), s.finish())
			return s.result, err
		}
		if found, err := run(Request{Position: at}); err != nil || !found.OmitsBranches {
			t.Errorf("%s: got %+v, %v for a position, want an omitted branch", name, found, err)
		}
		if _, err := run(Request{Time: time.Unix(1, 0)}); !errors.Is(err, source.ErrNoPlace) {
			t.Errorf("%s: got %v for a time, want a refusal", name, err)
		}
	}
}
