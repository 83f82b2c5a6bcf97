package cascade

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/scope"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/configtest"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

func table(name string) schema.ID { return schema.ID{Database: "d", Name: name} }

func position(offset uint64) event.Position {
	return event.Position{Flavor: event.MySQL, Server: "s", File: "f", Offset: offset}
}

// fixture watches the tables p, c and g. The stream starts at offset 10 of 100.
type fixture struct {
	*Watch
	t *testing.T
}

func runCase(t *testing.T, name string, steps func(*fixture), properties ...string) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		cfg, _, err := config.Parse("shop", configtest.Shop(append(properties, "table.include.list", "d.[pcg]")...))
		if err != nil {
			t.Fatal(err)
		}
		c := Config{Connector: &cfg, Tracker: schema.New(), Start: position(10)}
		c.Server.Position = position(100)
		for _, name := range []string{"p", "c", "g"} {
			if _, err := c.Tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE " + name + " (id INT PRIMARY KEY, v INT, x INT, KEY (x))"}); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Test(t, func(t *testing.T) {
			c.Marks = mark.NewRecorder(mark.Config{Scope: scope.New(&cfg), Logger: zap.NewNop(), Position: func() string { return "" }})
			steps(&fixture{NewWatch(c), t})
		})
	})
}

func (f *fixture) restart() { f.Watch = NewWatch(f.cfg) }

// read supplies the server's keys. In "p c>p", p has none, and c refers to p.
func (f *fixture) read(tables string) {
	keys := advice.CascadingKeys{}
	for field := range strings.FieldsSeq(tables) {
		child, parent, ok := strings.Cut(field, ">")
		keys[table(child)] = nil
		if ok {
			keys[table(child)] = []schema.ForeignKey{{Name: "k", Columns: []string{"x"}, Parent: table(parent), Referenced: []string{"id"}, OnDelete: "CASCADE", OnUpdate: "CASCADE"}}
		}
	}
	f.merge(&result{keys: keys, position: position(100)})
}

// change passes an update of some columns, or a delete without any.
func (f *fixture) change(name string, changed ...bool) {
	if p := f.Parent(table(name), &event.Txn{File: "f", Pos: 20}); p != nil && p.Observe != nil {
		p.Observe(changed == nil, changed)
	}
}

func (f *fixture) follow(statement string) {
	f.Follow(schema.DDL{Database: "d", Statement: statement}, position(30), nil)
}

func (f *fixture) wantMarks(want ...string) {
	f.t.Helper()
	var got []string
	for _, m := range f.cfg.Marks.List() {
		got = append(got, m.Output.Table.Name)
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("got marks on %v, want %v", got, want)
	}
}

func TestWatch_Replay(t *testing.T) {
	for statement, want := range map[string][]string{
		"ALTER TABLE c DROP FOREIGN KEY k": {"c", "g"}, "RENAME TABLE old TO c": {"g"},
		"RENAME TABLE g TO _g_old, _g_new TO g": {"g"}, "RENAME TABLE g TO _g_del, _g_gho TO g": nil,
	} {
		runCase(t, statement, func(f *fixture) {
			f.read("p c g>c")
			f.follow(statement)
			f.wantMarks()
			f.read("c")
			f.change("p")
			f.restart()
			f.read("p c g>c")
			f.follow(statement)
			f.wantMarks(want...)
		})
	}
	for _, read := range []string{"", "p c g"} {
		runCase(t, "key dropped before the first read", func(f *fixture) {
			f.cfg.Server.Position = f.cfg.Start
			f.restart()
			f.read(read)
			f.change("p")
			f.follow("ALTER TABLE c DROP FOREIGN KEY k")
			f.wantMarks("c")
		})
	}
	for _, mode := range []string{"one session", "restart"} {
		runCase(t, "key dropped before the read of a late table, "+mode, func(f *fixture) {
			f.read("p c g")
			f.horizon = f.cfg.Start
			f.change("p")
			delete(f.needed, table("c")) // as if the tracker had lacked it
			f.Redefine(table("c"))
			f.read("c")
			if mode == "restart" {
				f.restart()
				f.read("p c g")
			}
			f.change("p")
			f.follow("ALTER TABLE c DROP FOREIGN KEY k")
			f.wantMarks("c")
		})
	}
	for _, statement := range []string{"ALTER TABLE untracked DROP FOREIGN KEY other", "RENAME TABLE old TO root"} {
		for _, mode := range []string{"known", "new", "restart"} {
			runCase(t, mode+" ancestor: "+statement, func(f *fixture) {
				const keys = "p c>untracked g untracked>root root"
				f.read(keys)
				f.horizon = f.cfg.Start
				var want []string
				if mode != "known" {
					f.follow("ALTER TABLE c ADD CONSTRAINT k FOREIGN KEY (x) REFERENCES untracked (id) ON DELETE CASCADE ON UPDATE CASCADE")
					want = []string{"c"}
				}
				f.change("old")
				if mode == "restart" {
					f.restart()
					f.read(keys)
				}
				f.wantMarks()
				f.follow(statement)
				f.wantMarks(want...)
			})
		}
	}
	runCase(t, "ancestor that a swap adds", func(f *fixture) {
		f.read("p c g")
		f.horizon, f.readAt = f.cfg.Start, f.cfg.Start
		f.follow("ALTER TABLE _c_new ADD CONSTRAINT k FOREIGN KEY (x) REFERENCES untracked (id) ON DELETE CASCADE")
		f.created[table("_c_new")] = true
		f.follow("RENAME TABLE c TO _c_old, _c_new TO c")
		f.read("c>untracked untracked")
		f.change("root")
		f.wantMarks()
		f.follow("ALTER TABLE untracked DROP FOREIGN KEY k")
		f.wantMarks("c")
	})
	runCase(t, "constraint dropped long after a new ancestor", func(f *fixture) {
		f.read("p c g")
		f.horizon = f.cfg.Start
		f.follow("ALTER TABLE c ADD CONSTRAINT k FOREIGN KEY (x) REFERENCES untracked (id) ON DELETE CASCADE")
		f.read("untracked")
		f.Parent(table("p"), &event.Txn{File: "f", Pos: 100})
		f.cfg.Start, f.cfg.Server.Position = position(200), position(300)
		f.restart()
		f.Follow(schema.DDL{Database: "d", Statement: "ALTER TABLE g DROP CONSTRAINT positive"}, position(250), nil)
		f.wantMarks()
	})
	runCase(t, "online schema change", func(f *fixture) {
		f.read("p c g")
		f.follow("ALTER TABLE _c_new DROP FOREIGN KEY _k")
		f.wantMarks("c")
	})
}

func TestWatch_Backlog(t *testing.T) {
	runCase(t, "restart", func(f *fixture) {
		f.change("heartbeat", false, true)
		f.change("c")
		f.restart()
		f.read("p c>p g>c")
		f.wantMarks("g")
	})
	runCase(t, "unread XA branch", func(f *fixture) {
		f.Unread()
		f.read("p c>p g>c")
		f.wantMarks("c", "g")
		if got := f.Unarchived().Outputs; len(got) > 0 {
			f.t.Errorf("got the outputs %v for an archived transaction, although all parents are captured", got)
		}
	})
	runCase(t, "overflow", func(f *fixture) {
		for i := range 300 {
			f.change(strconv.Itoa(i))
		}
		f.restart()
		f.read("p c>p g>c")
		f.wantMarks("c", "g")
	})
	runCase(t, "overflow and unreadable keys", func(f *fixture) {
		for i := range 300 {
			f.change(strconv.Itoa(i))
		}
		f.restart()
		f.merge(&result{keys: advice.CascadingKeys{table("p"): nil, table("c"): nil, table("g"): nil}, unreadable: map[schema.ID]bool{table("c"): true}, position: position(100)})
		f.wantMarks("c")
	})
	runCase(t, "missing key above an unread table", func(f *fixture) {
		f.read("p c>p g>c")
		f.restart()
		f.read("p c")
		f.restart()
		f.read("p c g>c")
		f.wantMarks("c", "g")
	})
	runCase(t, "key dropped before the parent is defined", func(f *fixture) {
		f.horizon, f.provisional = f.cfg.Start, false
		f.read("p c>untracked g")
		f.change("untracked", true)
		f.wantMarks()
		f.follow("ALTER TABLE c DROP FOREIGN KEY k")
		f.wantMarks("c")
	})
	runCase(t, "compared columns", func(f *fixture) {
		f.change("p", false, false, true)
		if got := f.Parent(table("p"), &event.Txn{}).Observed; !slices.Equal(got, []int{0}) {
			f.t.Errorf("got the columns %v, want only the primary key", got)
		}
	})
	runCase(t, "ten minutes", func(f *fixture) {
		f.read("p g>c")
		f.change("p")
		virtual.Sleep(9 * time.Minute)
		f.handleFailure()
		f.wantMarks()
		virtual.Sleep(time.Minute)
		f.handleFailure()
		f.wantMarks("c", "g")
	})
}

// A topic that keeps removed rows must still have the values of the others.
func TestWatch_RetainedRows(t *testing.T) {
	for name, c := range map[string]struct {
		onDelete string
		changed  []bool
		want     []string
	}{
		"removed rows":   {"CASCADE", nil, []string{"g"}},
		"cleared column": {"SET NULL", nil, []string{"c"}},
		"changed column": {"CASCADE", []bool{true}, []string{"c"}},
	} {
		runCase(t, name, func(f *fixture) {
			f.change("p", c.changed...)
			f.merge(&result{position: position(100), keys: advice.CascadingKeys{
				table("p"): nil,
				table("c"): {{Columns: []string{"x"}, Parent: table("p"), Referenced: []string{"id"}, OnDelete: c.onDelete, OnUpdate: "CASCADE"}},
				table("g"): {{Columns: []string{"x"}, Parent: table("c"), Referenced: []string{"id"}, OnDelete: "CASCADE"}},
			}})
			f.wantMarks(c.want...)
		}, "cdcd.repair.exclude.list", "d.c")
	}
}

func TestWatch_Unreadable(t *testing.T) {
	for logged, want := range map[bool][]string{false: {"c"}, true: nil} {
		runCase(t, "logged="+strconv.FormatBool(logged), func(f *fixture) {
			f.cfg.Logged = logged
			f.change("p")
			f.merge(&result{keys: advice.CascadingKeys{table("c"): nil}, unreadable: map[schema.ID]bool{table("c"): true}})
			f.wantMarks(want...)
			if got := f.Unarchived().Outputs; len(got) != len(want) {
				f.t.Errorf("got the outputs %v for an archived transaction, want %v", got, want)
			}
			p := f.Parent(table("p"), &event.Txn{})
			if len(p.Delete.Outputs) != len(want) || len(p.Updates) != len(want) || strings.Contains(p.Delete.Text, "d.c, so GRANT") == logged {
				f.t.Errorf("got the parent %+v", p)
			}
			replace := schema.DDL{Database: "d", Statement: "CREATE OR REPLACE TABLE c (id INT PRIMARY KEY)"}
			f.Follow(replace, position(30), []schema.Change{{Kind: schema.Dropped, ID: table("c")}, {Kind: schema.Created, ID: table("c")}})
			if got := f.Unarchived().Outputs; len(got) > 0 {
				f.t.Errorf("got the outputs %v after the table was created without keys", got)
			}
		})
	}
	for code, want := range map[uint16]bool{1969: true, 3024: true, 1142: false} {
		if isInterrupted(&mysql.MyError{Code: code}) != want {
			t.Errorf("error %d: want a retry: %v", code, want)
		}
	}
}
