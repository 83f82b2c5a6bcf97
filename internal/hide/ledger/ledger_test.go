package ledger

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/hide"
	"cdcd/internal/mark"
	"cdcd/internal/reset/rewind"
	"cdcd/schema"
	"cdcd/sink/format"
)

// stream drives a ledger as a connector does, without a server.
type stream struct {
	t       *testing.T
	props   map[string]string
	level4  bool
	setup   []string
	binlog  []schema.DDL
	read    int // the position in binlog
	history []*schema.Table

	cfg     config.Config
	ledger  *Ledger
	notices []string
	marks   []string
}

// lose makes the definition of c unknown. It has no effect on the server.
const lose = "ALTER TABLE c DROP COLUMN unlogged"

const customers = "CREATE TABLE c (id INT PRIMARY KEY, name TEXT, ssn TEXT)"

func newStream(t *testing.T, props string, setup ...string) *stream {
	t.Helper()
	s := &stream{t: t, setup: setup, props: map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": "p",
		"database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1", "database.include.list": "s,s2",
	}}
	s.configure(props)
	return s
}

func (s *stream) configure(props string) {
	for pair := range strings.SplitSeq(props, "; ") {
		name, value, _ := strings.Cut(pair, "=")
		s.props[name] = value
	}
	maps.DeleteFunc(s.props, func(_, value string) bool { return value == "" })
	var err error
	if s.cfg, _, err = config.Parse("test", s.props); err != nil {
		s.t.Fatal(err)
	}
}

func newTracker() *schema.Tracker {
	return schema.New(schema.WithFilter(func(id schema.ID) bool { return id.Database != "untracked" }))
}

func at(n int) event.Position {
	return event.Position{Flavor: event.MySQL, File: "b.1", Offset: uint64(n + 4)}
}

func (s *stream) config(tracker *schema.Tracker) Config {
	return Config{
		Connector: &s.cfg, Tracker: tracker, CanStore: func() bool { return !s.level4 },
		IsVisible: func(id schema.ID) bool { return id.Name != "invisible" },
		IsPending: func(id schema.ID) (bool, error) { return id.Name == "pending", nil },
	}
}

// start begins a session. loaded holds the entries of a load from the server.
func (s *stream) start(loaded []*schema.Table) (err error) {
	all, cfg := slices.Concat(s.history, loaded), s.config(newTracker())
	if err := cfg.Tracker.Restore(all, newestVersion(all)); err != nil {
		return err
	}
	cfg.View, cfg.Report = s.cfg.Filter.Lineage(), func(notices []string) { s.notices = notices }
	cfg.Mark = func(id schema.ID, reason mark.Reason, _ string) {
		s.marks = append(s.marks, id.Name+" "+string(reason))
	}
	if s.ledger, err = Open(cfg, s.history, at(s.read), at(len(s.binlog))); err != nil {
		return err
	}
	if err = s.ledger.Start(loaded != nil); err == nil {
		s.history = slices.Concat(all, s.ledger.TakeEntries())
	}
	return err
}

// loadAt returns the entries that replace the definitions with those at a position.
func (s *stream) loadAt(n int) (entries []*schema.Table) {
	server := newTracker()
	for _, statement := range s.setup {
		_, _ = server.Follow(schema.DDL{Database: "s", Statement: statement})
	}
	for _, d := range s.binlog[:n] {
		if d.Statement != lose {
			_, _ = server.Follow(d)
		}
	}
	entries = server.Tables()
	var version schema.Version
	if s.history != nil {
		version = newestVersion(s.history)
	}
	for _, t := range s.history {
		if t.ID.Database != "" && !slices.ContainsFunc(entries, func(e *schema.Table) bool { return e.ID == t.ID }) {
			entries = append(entries, &schema.Table{ID: t.ID, Dropped: true})
		}
	}
	for _, t := range entries {
		version++
		t.Version = version
	}
	return entries
}

func (s *stream) write(statement string) {
	s.binlog = append(s.binlog, schema.DDL{Database: "s", Statement: statement, Group: s.ID()})
}

// ID returns that of the next transaction.
func (s *stream) ID() string { return fmt.Sprint("b.1:", at(len(s.binlog)).Offset) }

func (s *stream) readTo(n int) error {
	for ; s.read < n; s.read++ {
		changes, err := s.ledger.Follow(s.binlog[s.read], s.ledger.cfg.Tracker.Follow)
		if err != nil {
			return err
		}
		entries, err := s.ledger.Settle(changes, func() error { return nil })
		if err != nil {
			return err
		}
		for _, ch := range changes {
			s.history = append(s.history, ch.Stored()...)
		}
		s.history = append(s.history, entries...)
	}
	return nil
}

func (s *stream) reset(n int) error {
	found := rewind.Result{
		Position: at(n), End: at(len(s.binlog)), Tables: s.loadAt(n),
		Skipped: s.binlog[s.read:max(n, s.read)], Repeated: s.binlog[min(n, s.read):s.read],
	}
	if err := Reset(s.config(nil), rewind.Request{History: s.history, Read: at(s.read), NewTracker: newTracker}, &found); err != nil {
		return err
	}
	s.history, s.read = append(s.history, found.Tables...), n
	return s.start(nil)
}

// run performs a command, or writes and reads a statement.
func (s *stream) run(step string) error {
	switch command, argument, _ := strings.Cut(step, " "); command {
	case "edit", "restart":
		s.configure(argument)
		if err := s.start(nil); err != nil {
			return err
		}
	case "set":
		s.configure(argument)
		return nil
	case "unread":
		s.write(argument)
		return nil
	case "supply": // for the next transaction
		tracker := s.ledger.cfg.Tracker
		t, err := tracker.Define(schema.ID{Database: "s", Name: strings.Fields(argument)[2]}, argument)
		if err != nil {
			return err
		}
		s.history = append(s.history, schema.Given(t, s.ID(), tracker.Version()+1))
		return s.start(nil)
	case "rows":
		_, err := s.ledger.Settle(s.ledger.cfg.Tracker.Adopt(s, schema.ID{Database: "s", Name: argument}), func() error { return nil })
		return err
	case "load":
		s.read = len(s.binlog)
		return s.start(s.loadAt(s.read))
	case "skip":
		return s.reset(len(s.binlog))
	case "reload": // in the same session, as a reset does after a purge
		all := slices.Concat(s.history, s.loadAt(len(s.binlog)))
		return errors.Join(s.ledger.cfg.Tracker.Restore(all, newestVersion(all)), s.ledger.Start(true))
	case "rewind":
		return s.reset(0)
	case "finalize":
		s.level4 = false
		return s.run("restart")
	case "read":
	default:
		s.write(step)
	}
	return s.readTo(len(s.binlog))
}

func isClear(cfg *config.Config, id schema.ID, column string) bool {
	return cfg.Filter.Table(id) && cfg.Filter.Column(id, column) && !slices.ContainsFunc(cfg.Format.Mappers, func(m format.Mapper) bool { return m.Matches(id, column, "") })
}

// listClear returns the captured tables with the columns that no rule changes, without id.
func (s *stream) listClear(cfg *config.Config) string {
	var tables []string
	for _, t := range s.ledger.cfg.Tracker.Tables() {
		var columns []string
		for _, c := range t.Columns[1:] {
			if isClear(cfg, t.ID, c.Name) {
				columns = append(columns, c.Name)
			}
		}
		if cfg.Filter.Table(t.ID) {
			tables = append(tables, t.ID.Name+"("+strings.Join(columns, ",")+")")
		}
	}
	return strings.Join(tables, " ")
}

func TestLedger(t *testing.T) {
	const (
		exclude = `column.exclude.list=s\.c\.ssn`
		unwrap  = "transforms=u,h; transforms.u.type=ExtractNewRecordState; "
		mask    = unwrap + "transforms.h.type=MaskField$Value; transforms.h.fields=ssn"
		onlyC   = "; transforms.h.predicate=c; predicates=c; predicates.c.type=TopicNameMatches; predicates.c.pattern=p.s.c"
		script  = "transforms=h; transforms.h.type=io.debezium.transforms.Filter; transforms.h.language=jsr223.graal.js; transforms.h.condition="
		onlyPub = "table.include.list=s.d; cdcd.contracts=topic: pub\ntable: s.c\nkey: [id]\nfields:\n  - {name: id, type: int32}\n  - {name: name, type: string, optional: true}\n"

		rename  = "ALTER TABLE c RENAME COLUMN ssn TO x"
		swap    = "ALTER TABLE c CHANGE ssn name TEXT, CHANGE name ssn TEXT"
		shift   = "ALTER TABLE c CHANGE name ssn TEXT, CHANGE ssn x TEXT"
		helper  = "CREATE TABLE _c_new (id INT PRIMARY KEY, name TEXT, ssn TEXT)"
		like    = "CREATE TABLE _c_new LIKE c"
		cutOver = "RENAME TABLE c TO _c_old, _c_new TO c"
	)
	// A step may end with " => " and the published columns, or " !! " and a part of the error.
	for _, c := range []struct {
		name, props string
		steps       []string
		notices     int
		marks       string
	}{
		{"column", exclude, []string{rename + " => c(name)", "ALTER TABLE c CHANGE X y TEXT", "restart => c(name)"}, 1, ""},
		{"mask", `column.mask.with.3.chars=s\.c\.ssn`, []string{rename + " => c(name)"}, 1, ""},
		{"hash", `column.mask.hash.v2.SHA-256.with.salt.a=s\.c\.ssn`, []string{rename + " => c(name)"}, 1, ""},
		{"weaker rule", `column.truncate.to.1.chars=s\.c\.ssn; column.truncate.to.9.chars=s\.c\.x`, []string{rename}, 1, ""},
		{"named", exclude, []string{rename, "edit " + exclude + `,s\.c\.x => c(name)`}, 0, ""},
		{"rule reused", exclude, []string{rename, "edit column.exclude.list= => c(name,x)", "edit " + exclude + " => c(name,x)"}, 0, ""},
		{"name reused", exclude, []string{rename, "ALTER TABLE c DROP x", "ALTER TABLE c ADD x INT => c(name,x)"}, 0, "c values"},
		{"swapped names", exclude, []string{swap + " => c()", `edit column.exclude.list=s\.c\.name => c(ssn)`, "rewind => c()", "read => c(ssn)"}, 0, "c values,c values"},
		{"database", exclude, []string{"ALTER TABLE c RENAME TO other.c, RENAME COLUMN ssn TO x", "restart", "RENAME TABLE other.c TO s2.d => d(name)"}, 1, ""},
		{"like", exclude, []string{"CREATE TABLE d (LIKE c) => c(name) d(name)"}, 1, ""},
		{"skipped like", exclude, []string{"CREATE TABLE d (id INT, ssn TEXT)", "CREATE TABLE IF NOT EXISTS d LIKE c => c(name) d(ssn)"}, 0, ""},
		{"line break", `column.exclude.list=s\..*\.ssn`, []string{"CREATE TABLE `d\ne` (id INT, ssn INT) => c(name) d\ne()"}, 0, ""},
		{"partition", exclude, []string{"CREATE TABLE d (id INT, name TEXT, ssn TEXT)", "ALTER TABLE c EXCHANGE PARTITION p WITH TABLE d => c(name) d(name)"}, 1, "d values"},
		{"dump", exclude, []string{rename, "DROP DATABASE s", "restart", "CREATE TABLE c (id INT, name TEXT, x TEXT) => c(name)"}, 1, ""},
		{"unparsed", exclude, []string{rename + ", FROBNICATE", "restart", "ALTER TABLE c RENAME COLUMN x TO y", "unread DROP TABLE c", "unread CREATE TABLE c (id INT, name TEXT, y TEXT)", "load => c(name)"}, 1, ""},
		{"untracked", exclude, []string{"RENAME TABLE c TO untracked.c", "restart", "ALTER TABLE untracked.c RENAME COLUMN ssn TO x", "RENAME TABLE untracked.c TO d", "unread DROP TABLE d", "unread CREATE TABLE d (id INT, name TEXT, x TEXT)", "load => d(name)"}, 1, ""},
		{"include list", `column.include.list=s\.c\.(id|name),s\.d\..*`, []string{"RENAME TABLE c TO d => d(name)", "RENAME TABLE d TO e => e()"}, 0, ""},
		{"include list and swap", `column.include.list=s\.c\.(id|name)`, []string{"CREATE TABLE d LIKE c", "RENAME TABLE c TO e, d TO c => c(name) e()", helper, cutOver + " => c(name) e()"}, 0, ""},

		{"helper", exclude, []string{helper + " => c(name)", "ALTER TABLE _c_new CHANGE ssn x TEXT", "restart", cutOver + " => c(name)", "DROP TABLE c", "restart => "}, 0, ""},
		{"helper drops", exclude, []string{helper, "ALTER TABLE _c_new DROP ssn, ADD x TEXT", "restart", cutOver + " => c(name,x)"}, 0, ""},
		{"helper adds again", exclude, []string{rename, "CREATE TABLE _c_new LIKE c", "ALTER TABLE _c_new DROP x, ADD x TEXT", cutOver + " => c(name)"}, 1, ""},
		{"helper altered unseen", exclude, []string{"unread " + helper, "unread ALTER TABLE _c_new CHANGE ssn x TEXT", "load", cutOver + " => c(name)"}, 1, ""},
		{"helper with own rule", `column.exclude.list=s\._.*`, []string{helper, cutOver + " => c(name,ssn)", "rewind => c(name,ssn)"}, 0, ""},
		{"helper listed", exclude + `; table.include.list=s\.c,s\._c_new`, []string{helper + " => _c_new(name) c(name)"}, 1, ""},
		{"helper listed later", "cdcd.helper.tables=exclude", []string{helper + " => c(name,ssn)", "edit table.include.list=s._c_new => _c_new(name,ssn)"}, 0, "_c_new incomplete"},
		{"helper of excluded", `table.exclude.list=s\.c`, []string{helper + " => ", cutOver + " => "}, 0, ""},
		{"helper without secrets", unwrap + "transforms.h.type=ReplaceField$Value; transforms.h.renames=ssn:n", []string{rename, helper + " => _c_new(name,ssn) c(name,x)"}, 0, ""},
		{"unlike its original", exclude + "; table.include.list=s.c,s._c_old", []string{"CREATE TABLE _c_old (id INT, v INT) => _c_old(v) c(name)"}, 0, ""},
		{"unseen original", exclude, []string{"CREATE TABLE _d_new LIKE d", "supply CREATE TABLE _d_new (id INT)", "rows _d_new => c(name)"}, 0, ""},
		{"listed and unlike", exclude + "; table.include.list=s.c,s._c_new", []string{"CREATE TABLE _c_new (id BIGINT, n TEXT, x TEXT)", cutOver + " !! s.c.ssn"}, 0, ""},
		{"invisible original", `table.exclude.list=s\.invisible,s\._.*`, []string{"CREATE TABLE _invisible_new (id INT)", `edit table.exclude.list=s\.invisible => c(name,ssn)`}, 0, ""},
		{"no original", exclude, []string{"CREATE TABLE _d_new (id INT, a INT)", "CREATE TABLE d (id INT)", "restart => _d_new(a) c(name) d()"}, 0, ""},

		{"field", mask, []string{"ALTER TABLE c RENAME COLUMN name TO n", rename + " !! transforms.h", "edit transforms.h.fields=x", "rewind !! transforms.h"}, 0, ""},
		{"field case", mask, []string{"ALTER TABLE c MODIFY SSN TEXT !! transforms.h"}, 0, ""},
		{"field excluded instead", mask, []string{rename + " !! transforms.h", `edit column.exclude.list=s\.c\.x => c(name)`}, 0, ""},
		{"field in helper", mask + onlyC, []string{helper, "ALTER TABLE _c_new CHANGE ssn x TEXT", cutOver + " !! transforms.h", "edit transforms.h.fields=ssn,x"}, 0, ""},
		{"flattened", "transforms=u,h; transforms.u.type=Flatten$Value; transforms.h.type=ReplaceField$Value; transforms.h.exclude=before.ssn,after.ssn,after.x", []string{rename + " !! transforms.h"}, 0, ""},
		{"dropped header", unwrap + "transforms=u,m,h; transforms.m.type=HeaderFrom$Value; transforms.m.fields=ssn; transforms.m.headers=a; transforms.m.operation=move; transforms.h.type=DropHeaders; transforms.h.headers=a", []string{swap + " !! transforms.h"}, 0, ""},
		{"dropped header, upper case", unwrap + "transforms=u,m,h; transforms.m.type=HeaderFrom$Value; transforms.m.fields=ssn; transforms.m.headers=a; transforms.m.operation=MOVE; transforms.h.type=DropHeaders; transforms.h.headers=a", []string{swap + " !! transforms.h"}, 0, ""},
		{"unlisted field", unwrap + "transforms.h.type=ReplaceField$Value; transforms.h.include=id,name", []string{rename, "ALTER TABLE c DROP name, CHANGE x name TEXT !! transforms.h"}, 0, ""},
		{"predicate", mask + onlyC, []string{helper, cutOver, "CREATE TABLE d LIKE c !! predicates.c", "edit predicates.c.pattern=p.s.[cd]"}, 0, ""},
		{"no predicate", mask, []string{"RENAME TABLE c TO d => d(name,ssn)"}, 0, ""},
		{"dropped topic", "transforms=h; transforms.h.type=org.apache.kafka.connect.transforms.Filter" + onlyC, []string{rename, "RENAME TABLE c TO d !! predicates.c"}, 0, ""},
		{"script", script + "value.after.ssn != 'a'", []string{"RENAME TABLE c TO d", "ALTER TABLE d RENAME COLUMN ssn TO x !! transforms.h", "edit transforms.h.condition=value.after.x != 'a'"}, 0, ""},
		{"script names table", script + "value.after.ssn != 'a' || value.source.table != 'c'", []string{"RENAME TABLE c TO d !! transforms.h"}, 0, ""},
		{"override", "snapshot.select.statement.overrides=s.c; snapshot.select.statement.overrides.s.c=SELECT 1", []string{helper, cutOver, "CREATE TABLE e LIKE c", "RENAME TABLE c TO d !! overrides"}, 0, ""},
		{"key", `column.exclude.list=s\.c\.id; message.key.columns=s.c:ssn`, []string{rename + " !! message.key.columns"}, 0, ""},
		{"new key", exclude, []string{"ALTER TABLE c DROP PRIMARY KEY, ADD PRIMARY KEY (ssn(9)) !! record key", "edit message.key.columns=s.c:id => c(name)"}, 0, ""},
		{"new key in helper", mask, []string{helper, "ALTER TABLE _c_new DROP PRIMARY KEY, ADD PRIMARY KEY (ssn(9))", cutOver + " !! record key", "edit message.key.columns=s.c:ssn"}, 0, ""},
		{"old key", `column.exclude.list=s\.c\.id`, []string{"ALTER TABLE c RENAME COLUMN id TO a", "ALTER TABLE c RENAME COLUMN a TO b, RENAME TO d"}, 1, ""},
		{"excluded table", `table.exclude.list=s\.c`, []string{"CREATE TABLE d LIKE c", "RENAME TABLE d TO e, c TO d", customers, "RENAME TABLE c TO f !! table.exclude.list"}, 0, ""},
		{"contract", onlyPub, []string{helper, cutOver, rename, "ALTER TABLE c DROP name, CHANGE x name TEXT !! cdcd.contracts"}, 0, ""},
		{"contract reverted", onlyPub, []string{"ALTER TABLE c CHANGE name x TEXT", "ALTER TABLE c CHANGE x name TEXT", rename, "ALTER TABLE c DROP name", "ALTER TABLE c CHANGE x name TEXT !! cdcd.contracts"}, 0, ""},
		{"not reverted", onlyPub, []string{"ALTER TABLE c CHANGE name x TEXT", "ALTER TABLE c DROP x, ADD x TEXT", "ALTER TABLE c CHANGE x name TEXT !! cdcd.contracts"}, 0, ""},
		{"not reverted in new table", "column.include.list=s.c.id,s.c.name", []string{"ALTER TABLE c CHANGE name x TEXT", "DROP TABLE c", "CREATE TABLE c (id INT, x TEXT)", "ALTER TABLE c CHANGE x name TEXT => c()"}, 1, ""},
		{"contract copied", onlyPub, []string{"CREATE TABLE d LIKE c !! cdcd.contracts"}, 0, ""},

		{"skip", exclude, []string{"unread " + swap, "skip => c()"}, 1, ""},
		{"skipped helper", `table.exclude.list=s\.invisible`, []string{"unread CREATE TABLE _invisible_new (id INT)", "skip => c(name,ssn)"}, 0, ""},
		{"later rule", "", []string{rename, "ALTER TABLE c CHANGE x y TEXT", "RENAME TABLE c TO d", `edit column.exclude.list=s\.d\.y`, "rewind => c(name)"}, 1, ""},
		{"lost column", exclude, []string{"unread " + rename, "load !! s.c.x may hold", "set " + exclude + `,s\.c\.x`, "load => c(name)"}, 0, ""},
		{"lost without successor", exclude, []string{"unread ALTER TABLE c DROP name, CHANGE ssn name TEXT", "load !! s.c.ssn no longer exists"}, 0, ""},
		{"lost swap", exclude, []string{"unread " + swap, "load !! s.c.name may hold"}, 0, ""},
		{"lost and replaced", exclude, []string{"unread " + rename + ", ADD ssn TEXT", "load !! s.c.x may hold"}, 0, ""},
		{"two lost for one", exclude + `,s\.c\.(name|x)`, []string{"unread ALTER TABLE c DROP name, CHANGE ssn x TEXT", "load !! s.c.ssn no longer exists"}, 0, ""},
		{"lost to displaced name", exclude + `,s\.c\.(name|x)`, []string{"unread " + shift, "load => c()"}, 0, ""},
		{"lost to weaker displaced name", `column.exclude.list=s\.c\.(name|x); column.truncate.to.9.chars=s\.c\.ssn`, []string{"unread " + shift, "load !! s.c.name no longer exists"}, 0, ""},
		{"lost to new name beside displaced one", exclude + `,s\.c\.(name|x)`, []string{
			"unread ALTER TABLE c CHANGE ssn x TEXT, ADD ssn TEXT AFTER id, CHANGE name y TEXT AFTER x", "load !! s.c.name no longer exists",
		}, 0, ""},
		{"lost beside displaced name", exclude + `,s\.c\.(name|x)`, []string{
			"ALTER TABLE c ADD note TEXT", "unread ALTER TABLE c DROP note, CHANGE name note TEXT, CHANGE ssn x TEXT, ADD ssn TEXT", "load !! no longer exists",
		}, 0, ""},
		{"lost with two rules", exclude + `,s\.c\.(a|y); ` + script + "value.after.ssn != 'a'", []string{
			"unread " + rename + ", ADD a INT", "load !! Make column.exclude.list and transforms.h cover",
		}, 0, ""},
		{"lost table", exclude, []string{"unread " + rename + ", RENAME TO d", "load !! s.d.x may hold"}, 0, ""},
		{"lost in swap", exclude, []string{"CREATE TABLE other.d (id INT, name TEXT, x TEXT)", "RENAME TABLE c TO other.c, other.d TO c !! s.c.x may hold"}, 0, ""},
		{"lost to former name", exclude + `,s\.c\.y`, []string{rename, "RENAME TABLE c TO d", "ALTER TABLE d CHANGE x z TEXT", "RENAME TABLE d TO c", "ALTER TABLE c CHANGE z y TEXT, RENAME TO d", "unread RENAME TABLE d TO c", "load => c(name)"}, 0, ""},
		{"nothing lost", exclude, []string{rename, "unread ALTER TABLE c DROP name, ADD a INT", "unread CREATE TABLE d (id INT, x TEXT)", "load => c(a) d(x)"}, 1, ""},

		{"lost and altered", exclude, []string{"unread " + rename + ", ADD z INT, RENAME TO d", "load !! s.c.ssn"}, 0, ""},
		{"lost to used name", exclude, []string{"CREATE TABLE d (id INT, a INT)", "unread DROP TABLE d", "unread RENAME TABLE c TO d", "load !! s.d.ssn may hold"}, 0, ""},
		{"lost copy", exclude, []string{"unread CREATE TABLE d LIKE c", "unread ALTER TABLE d ADD z INT", "load !! s.d.ssn may hold"}, 0, ""},
		{"never known", `column.exclude.list=s\.d\.ssn`, []string{"CREATE TABLE d (FROBNICATE)", "RENAME TABLE d TO e", "restart", "ALTER TABLE e RENAME COLUMN ssn TO x", "supply CREATE TABLE e (id INT, a INT, x INT)", "rows e => c(name,ssn) e(a)"}, 1, ""},
		{"never seen", `column.exclude.list=s\.d\.ssn`, []string{"RENAME TABLE d TO e", "supply CREATE TABLE e (id INT, a INT, ssn INT)", "rows e => c(name,ssn) e(a)"}, 1, ""},
		{"never tracked", `column.exclude.list=untracked\.d\.ssn`, []string{"RENAME TABLE untracked.d TO e", "supply CREATE TABLE e (id INT, a INT, ssn INT)", "rows e => c(name,ssn) e(a)"}, 1, ""},
		{"supplied for rows", exclude, []string{"supply CREATE TABLE c (id INT, name TEXT, x TEXT)", "rows c !! s.c.x may hold"}, 0, ""},
		{"supplied for DDL", exclude, []string{"supply CREATE TABLE c (id INT, name TEXT, x TEXT)", "ALTER TABLE c MODIFY x TEXT !! s.c.x may hold"}, 0, ""},
		{"supplied excluded", `table.exclude.list=s\.c`, []string{"supply CREATE TABLE d (id INT, name TEXT, x TEXT)", "rows d !! table.exclude.list"}, 0, ""},
		{"two lost tables", `column.exclude.list=s\.c2?\.ssn,s\.d2?\.name`, []string{"CREATE TABLE d (id INT, name TEXT, a TEXT)", "unread RENAME TABLE c TO c2, d TO d2", "load => c2(name) d2(a)"}, 0, ""},
		{"filter's column moved", script + "value.after.ssn != 'a'", []string{"unread ALTER TABLE c MODIFY ssn TEXT AFTER id", "load => c(ssn,name)"}, 0, ""},
		{"supplied and renamed", exclude + `,s\.c\.y`, []string{rename, "supply CREATE TABLE e (id INT)", "supply CREATE TABLE c (id INT, name TEXT, y TEXT)", "rows c", "RENAME TABLE c TO d => d(name)"}, 1, ""},
		{"supplied helper", `table.exclude.list=s\.c`, []string{"supply " + helper, "rows _c_new => "}, 0, ""},
		{"older dump", exclude, []string{rename, "ALTER TABLE c CHANGE x y TEXT", "DROP TABLE c", "CREATE TABLE c (id INT, name TEXT, x TEXT) => c(name)"}, 1, ""},
		{"excluded to former name", `table.exclude.list=s\.c,s\.d`, []string{"RENAME TABLE c TO d", `edit table.exclude.list=s\.d`, "RENAME TABLE d TO c !! table.exclude.list"}, 0, ""},
		{"staging table", `table.exclude.list=s\.d`, []string{"CREATE TABLE d LIKE c", "DROP TABLE c", "RENAME TABLE d TO c => c(name,ssn)"}, 0, ""},
		{"excluded to used name", `table.exclude.list=s\.c`, []string{"CREATE TABLE d (id INT)", "DROP TABLE d", "RENAME TABLE c TO d !! table.exclude.list"}, 0, ""},
		{"ordinary after load", "cdcd.helper.tables=exclude", []string{"CREATE TABLE _d_new (id INT)", "CREATE TABLE d (id INT)", "load => _d_new() c(name,ssn) d()"}, 0, ""},

		{"lost", exclude, []string{lose, "unread " + rename, "load !! s.c.x"}, 0, ""},
		{"lost and swapped", exclude, []string{lose, like, cutOver, "DROP TABLE _c_old", "unread " + rename, "load !! s.c.x"}, 0, ""},
		{"lost, swap renames", exclude, []string{lose, like, "ALTER TABLE _c_new CHANGE ssn x TEXT", cutOver, "load => c(name)"}, 1, ""},
		{"lost, half swapped", exclude, []string{lose, "RENAME TABLE c TO _c_old", "unread RENAME TABLE _c_old TO c", "unread " + rename, "load !! s.c.x"}, 0, ""},
		{"lost and moved", exclude, []string{lose, "RENAME TABLE c TO d", "unread RENAME TABLE d TO e", "load !! s.e.ssn"}, 0, ""},
		{"lost between renames", exclude, []string{rename, lose, "ALTER TABLE c CHANGE x y TEXT", "unread ALTER TABLE c CHANGE y z TEXT", "load !! s.c.z"}, 0, ""},
		{"replaced by altered unknown", exclude, []string{"ALTER TABLE d CHANGE ssn x TEXT", "RENAME TABLE d TO c", "unread CREATE TABLE c (id INT, name TEXT, x TEXT)", "reload !! s.c.x may hold"}, 0, ""},
		{"replaced by stale", exclude, []string{"CREATE TABLE d (id INT, v INT)", "ALTER TABLE d CHANGE ssn x TEXT", "RENAME TABLE d TO c", "unread CREATE TABLE c (id INT, name TEXT, x TEXT)", "reload !! s.c.x may hold"}, 0, ""},
		{"lost to dropped name", exclude, []string{"CREATE TABLE e (id INT, a INT)", "DROP TABLE e", "RENAME TABLE c TO untracked.c", "RENAME TABLE untracked.c TO e", "unread CREATE TABLE e (id INT, name TEXT, y TEXT)", "reload !! s.e.ssn"}, 0, ""},
		{"altered after drop", exclude, []string{"DROP TABLE c", "ALTER TABLE c CHANGE a b TEXT", "unread CREATE TABLE c (id INT, name TEXT, x TEXT, b TEXT)", "reload !! s.c.ssn"}, 0, ""},
		{"displaced in unknown", exclude, []string{"ALTER TABLE d CHANGE a ssn TEXT", "RENAME TABLE d TO c", "unread CREATE TABLE c (id INT, name TEXT, x TEXT, ssn TEXT)", "reload !! s.c.x may hold"}, 0, ""},
		{"lost, renamed twice", exclude, []string{lose, like, "ALTER TABLE _c_new CHANGE ssn x TEXT", cutOver, "ALTER TABLE c CHANGE x y TEXT", "reload => c(name)"}, 1, ""},
		{"lost to unlisted table", `column.include.list=s\.c\.(id|name)`, []string{"unread RENAME TABLE c TO d", "load", "ALTER TABLE d RENAME COLUMN ssn TO name, RENAME COLUMN name TO ssn", "RENAME TABLE d TO c => c()"}, 1, ""},
		{"all names unlisted", `column.include.list=s\.c\.name`, []string{"unread ALTER TABLE c CHANGE name n TEXT, CHANGE ssn z TEXT", "load", "restart", "ALTER TABLE c CHANGE z name TEXT => c()"}, 1, ""},
		{"unknown replaces unknown", `column.exclude.list=s\.e\.ssn`, []string{"ALTER TABLE e CHANGE a ssn TEXT", "ALTER TABLE d CHANGE ssn x TEXT", "RENAME TABLE d TO e", "unread CREATE TABLE e (id INT, v TEXT, x TEXT)", "reload !! s.e.ssn"}, 0, ""},
		{"unknown adds a name", exclude + `,s\.c\.pin`, []string{"ALTER TABLE d CHANGE a ssn TEXT, CHANGE b pin TEXT", "RENAME TABLE d TO c", "unread CREATE TABLE c (id INT, name TEXT, ssn TEXT, y TEXT)", "reload !! s.c.pin"}, 0, ""},
		{"replaced by unknown", exclude, []string{"DROP TABLE c", "RENAME TABLE untracked.d TO c", "supply CREATE TABLE c (id INT, name TEXT, x TEXT)", "rows c !! s.c.x"}, 0, ""},
		{"half reloaded", exclude, []string{"DROP TABLE c", "unread " + customers, "unread " + rename, "load !! s.c.x"}, 0, ""},
		{"name reused unread", exclude, []string{"DROP TABLE c", "unread CREATE TABLE c (pk INT PRIMARY KEY, x CHAR(11))", "load !! s.c.ssn"}, 0, ""},
		{"name reused", exclude, []string{"DROP TABLE c", "CREATE TABLE c (id INT PRIMARY KEY, total INT)", "load => c(total)"}, 0, ""},

		{"level 4, half swapped", exclude, []string{like, "DROP TABLE c", "unread RENAME TABLE _c_new TO c", "unread " + rename, "load !! s.c.x"}, 0, ""},
		{"level 4, orphan", exclude, []string{helper, "DROP TABLE c", "restart => "}, 0, ""},
		{"level 4, invisible original", `table.exclude.list=s\.invisible`, []string{"CREATE TABLE _invisible_new (id INT)", "restart => c(name,ssn)"}, 0, ""},
		{"level 4, pending original", `column.exclude.list=s\.pending\.ssn`, []string{"CREATE TABLE _pending_new (id INT, ssn TEXT)", "restart => c(name,ssn)"}, 0, ""},
		{"level 4, unknown", `column.exclude.list=s\.d\.ssn`, []string{"CREATE TABLE d (FROBNICATE)", "RENAME TABLE d TO e !! finalize"}, 0, ""},
		{"level 4", exclude, []string{helper, "restart => c(name)", cutOver, rename + " !! finalize", "finalize => c(name)"}, 1, ""},
		{"level 4, helper", exclude, []string{helper, "ALTER TABLE _c_new CHANGE ssn x TEXT !! Add s.c.x", "edit " + exclude + `,s\.c\.x`, "restart", cutOver + " => c(name)"}, 0, ""},
		{"level 4, rewind", exclude + `,s\.c\.x`, []string{rename, `edit column.exclude.list=s\.c\.x`, "rewind !! finalize"}, 0, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStream(t, c.props, customers)
			s.level4 = strings.HasPrefix(c.name, "level 4")
			for _, step := range append([]string{"load"}, c.steps...) {
				step, want, checks := strings.Cut(step, " => ")
				step, wantErr, fails := strings.Cut(step, " !! ")
				if err := s.run(step); fails != (err != nil) || (fails && (!errors.Is(err, ErrExposed) || !strings.Contains(err.Error(), wantErr))) {
					t.Fatalf("%s: got error %v, want %q", step, err, wantErr)
				}
				if got := s.listClear(&s.cfg); checks && got != want {
					t.Fatalf("%s: published %s, want %s", step, got, want)
				}
				if s.level4 && slices.ContainsFunc(s.history, hide.IsEntry) {
					t.Fatalf("%s: stored a record at level 4", step)
				}
			}
			if marks := strings.Join(s.marks, ","); len(s.notices) != c.notices || marks != c.marks {
				t.Errorf("got notices %q and marks %q, want %d and %q", s.notices, marks, c.notices, c.marks)
			}
		})
	}
}

func TestLedger_RotationIsBounded(t *testing.T) {
	s := newStream(t, `column.exclude.list=s\.c[0-9]*\.ssn`, customers, "RENAME TABLE c TO c0")
	err := s.run("load")
	for i := 0; err == nil && i < 30; i++ {
		err = errors.Join(s.run(fmt.Sprintf("CREATE TABLE c%d LIKE c%d", i+1, i)), s.run(fmt.Sprint("DROP TABLE c", i)))
	}
	links := &s.ledger.links
	if n := len(links.records[schema.ID{Database: "s", Name: "c30"}].Links); err != nil || n == 0 || n > maxOrigins+1 {
		t.Errorf("got %d links and error %v", n, err)
	}
	for i := range maxRemoved {
		links.put(hide.Record{Table: schema.ID{Database: "s", Name: fmt.Sprint("gone", i)}, Ordinary: true})
	}
	s.history = append(s.history, s.ledger.TakeEntries()...)
	err = errors.Join(s.run("RENAME TABLE c30 TO d"), s.run("restart"))
	if n := len(s.ledger.links.records); err != nil || n != maxRemoved+1 || s.listClear(&s.cfg) != "d(name)" {
		t.Errorf("got %d records, %s and error %v", n, s.listClear(&s.cfg), err)
	}
}
