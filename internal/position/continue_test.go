package position

import (
	"strings"
	"testing"

	"cdcd/event"
)

// expand replaces the letters A, B and X with UUIDs.
func expand(text string) string {
	const prefix = "00000000-0000-0000-0000-00000000000"
	return strings.NewReplacer("A", prefix+"a", "B", prefix+"b", "X", prefix+"c").Replace(text)
}

// parser parses the GTIDs of a test table.
type parser struct {
	t      *testing.T
	flavor event.Flavor
}

func newParser(t *testing.T, sample string) parser {
	t.Helper()
	if strings.Contains(sample, ":") {
		return parser{t, event.MySQL}
	}
	return parser{t, event.MariaDB}
}

func (p parser) set(text string) Set {
	s, err := ParseSet(p.flavor, expand(text))
	if err != nil {
		p.t.Fatal(err)
	}
	return s
}

func (p parser) point(text string) Point {
	at, err := Parse(event.Position{Flavor: p.flavor, GTIDs: event.GTIDText(expand(text))})
	if err != nil {
		p.t.Fatal(err)
	}
	return at
}

// server returns MySQL server B, or MariaDB server 2.
func (p parser) server(oldest, logged, applied string) *Facts {
	s := &Facts{ID: "2", Logged: p.set(logged), Applied: p.set(applied), Oldest: p.point(oldest), End: p.point(logged)}
	if p.flavor == event.MySQL {
		s.ID = expand("B")
	}
	return s
}

func TestContinue(t *testing.T) {
	included := func(source string) bool { return source != expand("X") && source != "0-9" && source != "1-9" }
	lags, filters := Need{MayLag: true}, Need{Required: included, Published: included}
	harmless := Need{Harmless: parser{t, event.MySQL}.set("B:1,X:1")}
	prepared := func(b event.Branch) Need { return Need{From: event.Position{Prepared: []event.Branch{b}}} }
	for _, c := range []struct {
		name                              string
		need                              Need
		read                              string
		oldest, logged, applied, archived string
		state                             string
		want                              Outcome
		unlogged, lost                    string
	}{
		{name: "retained", read: "A:1-9", oldest: "A:1-9", logged: "A:1-12"},
		{name: "purged", read: "A:1-9", oldest: "A:1-10", logged: "A:1-12", want: Purged, lost: "A:10"},
		{name: "archived", read: "A:1-5", oldest: "A:1-9", logged: "A:1-9", archived: "A:1-9", want: ViaArchive},
		{name: "partly archived", read: "A:1-5", oldest: "A:1-9", logged: "A:1-9", archived: "A:1-8", want: Purged, lost: "A:9"},
		{name: "lagging", need: lags, read: "A:1-9", logged: "A:1-8", want: Lagging, unlogged: "A:9"},
		{name: "not visible yet", need: lags, read: "A:1-9", logged: "A:1-8", applied: "A:9", want: Lagging, unlogged: "A:9"},
		{name: "restored", read: "A:1-9", logged: "A:1-8", want: Reset, unlogged: "A:9"},
		{name: "blank replica", read: "A:1-9", want: Reloading, unlogged: "A:1-9"},
		{name: "blank primary", read: "B:1-9", want: Reset, unlogged: "B:1-9"},
		{name: "undone view", need: Need{Seen: []string{"", expand("A:1-9")}}, read: "A:1-5", logged: "A:1-8", want: Reset, unlogged: "A:9"},
		{name: "excluded and absent", need: filters, read: "A:1,X:1", logged: "A:1"},
		{name: "excluded and purged", need: filters, read: "A:1", oldest: "X:1", logged: "A:1,X:1"},
		{name: "excluded but published", need: Need{Required: included}, read: "A:1", oldest: "X:1", logged: "A:1,X:1", want: Purged, lost: "X:1"},
		{name: "harmless", need: harmless, read: "A:1,X:1", oldest: "B:1", logged: "A:1,B:1"},
		{name: "harmless and rebuilt", need: harmless, read: "A:1,B:1", logged: "A:1", want: Reset, unlogged: "B:1"},
		{name: "purged branch", need: prepared(event.Branch{GTID: expand("A:3"), File: "f"}), read: "A:1-9", oldest: "A:1-5", logged: "A:1-9", want: Purged, lost: "A:3"},
		{name: "branch without rows", need: prepared(event.Branch{}), read: "A:1-9", oldest: "A:1-5", logged: "A:1-9"},

		{name: "switchover", read: "0-1-9", logged: "0-1-9,0-2-12"},
		{name: "lower number of another server", read: "0-1-9", logged: "0-1-9,0-2-5"},
		{name: "lagging after a switchover", need: lags, read: "0-3-10", logged: "0-1-9", want: Lagging, unlogged: "0-3-10"},
		{name: "own writes hide a lost transaction", need: lags, read: "0-1-9", logged: "0-1-8,0-2-12", want: Lagging, unlogged: "0-1-9"},
		{name: "same number", need: lags, read: "0-3-9", logged: "0-2-9", want: Lagging, unlogged: "0-3-9"},
		{name: "same number purged", read: "0-1-9", oldest: "0-2-9", logged: "0-2-9,0-1-12", want: Purged, lost: "0-2-9"},
		{name: "source in the backup", read: "0-3-5", oldest: "0-1-9", logged: "0-1-12", archived: "0-1-9", want: ViaArchive, unlogged: "0-3-5"},
		{name: "applied but never logged", read: "0-1-5", applied: "0-1-9", want: Reset, unlogged: "0-1-5"},
		{name: "purged", read: "0-1-5", oldest: "0-1-9", logged: "0-1-9", want: Purged, lost: "0-1-9"},
		{name: "purged branch", need: prepared(event.Branch{GTID: "0-1-3", Before: "0-1-2", File: "f"}), read: "0-1-9", oldest: "0-1-5", logged: "0-1-9", want: Purged, lost: "0-1-5"},
		{name: "same number retained", read: "0-1-9", oldest: "0-2-9", state: "0-2-9", logged: "0-2-9,0-1-9"},
		{name: "lower number retained", read: "0-1-7", oldest: "0-2-9", state: "0-1-6,0-2-9", logged: "0-2-9,0-1-7"},
		{name: "lower number purged", read: "0-1-7", oldest: "0-2-9", state: "0-1-7,0-2-9", logged: "0-2-9,0-1-12", want: Purged, lost: "0-2-9"},
		{name: "lower number in the backup", read: "0-1-7", oldest: "0-2-9", state: "0-2-9", logged: "0-2-9,0-1-12", want: Purged, lost: "0-2-9"},
		{name: "replayed GTID", need: Need{Verified: true}, read: "0-1-9", logged: "0-1-3,0-2-10", unlogged: "0-1-9"},
		{name: "undone view", need: Need{NoDump: true}, read: "0-3-9", logged: "0-1-8,0-2-12", want: Reset, unlogged: "0-3-9"},
		{name: "undone view on a replica", need: Need{NoDump: true}, read: "0-3-9", logged: "0-1-12", applied: "0-1-12", want: Reset, unlogged: "0-3-9"},
		{name: "view in the backup", need: Need{NoDump: true}, read: "0-3-9", logged: "0-2-12", applied: "0-1-10", unlogged: "0-3-9"},
		{name: "excluded domain", need: filters, read: "0-1-5,1-9-7", logged: "0-1-5"},
		{name: "excluded source in a shared domain", need: filters, read: "0-1-5", oldest: "0-9-7", logged: "0-1-6,0-9-7", want: Purged, lost: "0-9-7"},
	} {
		p := newParser(t, c.read)
		c.need.From.GTIDs = p.point(c.read).GTIDs
		var archived event.Position
		if c.archived != "" {
			archived = p.point(c.archived).Position
		}
		s := p.server(c.oldest, c.logged, c.applied)
		s.Oldest.State = p.set(c.state)
		v, err := Continue(c.need, s, archived)
		if err != nil || v.Outcome != c.want || v.Unlogged.String() != expand(c.unlogged) || v.Lost.String() != expand(c.lost) {
			t.Errorf("%s, %s: %+v, %v", p.flavor, c.name, v, err)
		}
	}
}

func TestMariaDB_SetAndPointDiffer(t *testing.T) {
	p := parser{t, event.MariaDB}
	for _, c := range []struct {
		gtids            string
		contains, covers bool
	}{
		{"0-1-99", false, false},
		{"0-1-100", true, true},
		{"0-2-50", false, false},
		{"0-2-100", false, false},
		{"0-2-150", false, true},
		{"1-1-150", false, false},
	} {
		g := p.point("0-1-100")
		if contains, covers := g.Before.Without(p.set(c.gtids)).Empty(), p.point(c.gtids).Covers(g); contains != c.contains || covers != c.covers {
			t.Errorf("%s: contains %v, covers %v", c.gtids, contains, covers)
		}
	}
}

func TestFacts_Reuses(t *testing.T) {
	for _, c := range []struct {
		read, file, oldest, logged string
		want                       bool
	}{
		{"A:1-9", "b.2", "", "A:1-9", false},
		{"B:1-9", "b.1", "B:1-9", "B:1-12", false},
		{"B:1-9", "b.1", "B:1-8", "B:1-12", true},
		{"0-2-9", "b.1", "0-2-8", "0-2-12", true},
		{"0-2-9", "b.1", "0-1-5", "0-1-12", false},
		{"0-2-9", "b.2", "0-1-5", "0-1-12", true},
		{"1-2-9", "b.2", "", "0-1-12", false},
	} {
		p := newParser(t, c.read)
		s := p.server(c.oldest, c.logged, "")
		s.Oldest.File = "b.2"
		if s.Reuses(p.set(c.read), c.file) != c.want {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}

func TestContinue_Forked(t *testing.T) {
	for _, c := range []struct {
		name, read, logged string
		want               bool
	}{
		{"written copy", "A:1-9", "A:1-7,B:1", true},
		{"written MariaDB copy", "0-1-9", "0-1-6,0-2-7", true},
		{"written former primary", "B:1-5,A:1-9", "B:1-6,A:1-7", true},
		{"lagging former primary", "B:1-5,A:1-9", "B:1-5,A:1-7", false},
		{"idle copy", "A:1-9", "A:1-7", false},
		{"complete copy", "A:1-9", "A:1-9,B:1", false},
		{"unrelated server", "A:1-9", "B:1-3", false},
		{"source of a replica with errant transactions", "B:1-5,X:1", "B:1-7", false},
	} {
		p := newParser(t, c.read)
		need := Need{From: p.point(c.read).Position, MayLag: true}
		if v, err := Continue(need, p.server("", c.logged, ""), event.Position{}); err != nil || v.Forked != c.want {
			t.Errorf("%s: got %+v, %v", c.name, v, err)
		}
	}
}
