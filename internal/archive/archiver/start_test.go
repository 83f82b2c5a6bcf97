package archiver

import (
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/server"
)

func TestCandidates(t *testing.T) {
	at := func(offset uint64) event.Position {
		if offset == 0 {
			return event.Position{}
		}
		return event.Position{Server: "s", File: "binlog.000001", Offset: offset}
	}
	segment := func(end uint64, lists string) *archive.Header {
		return &archive.Header{End: at(end), Origin: archive.Origin{Lists: lists}}
	}
	head, old := segment(50, "new"), segment(50, "old")
	for _, c := range []struct {
		name             string
		needed, frontier uint64
		head, latest     *archive.Header
		want             []uint64
	}{
		{"first start", 0, 0, nil, nil, nil},
		{"empty archive", 10, 10, nil, nil, []uint64{10}},
		{"no position", 0, 0, head, head, []uint64{50}},
		{"covered", 10, 50, head, head, []uint64{50}},
		{"connector ahead", 60, 60, head, head, []uint64{50}},
		{"rewind", 10, 10, head, head, []uint64{10, 50}},
		{"hole", 10, 30, head, head, []uint64{30, 50}},
		{"new filter", 10, 50, old, old, []uint64{10, 50}},
		{"new filter, connector ahead", 60, 60, old, old, []uint64{50}},
		{"new filter, interrupted", 10, 50, old, segment(20, "new"), []uint64{20, 10, 50}},
	} {
		var got []uint64
		v := view{needed: at(c.needed), frontier: point{Position: at(c.frontier)}, head: c.head, latest: c.latest}
		for _, p := range v.candidates(head.Origin) {
			got = append(got, p.Offset)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestTranslate(t *testing.T) {
	const prefix = "00000000-0000-0000-0000-00000000000"
	expand := strings.NewReplacer("A", prefix+"a", "B", prefix+"b", "X", prefix+"c").Replace
	for _, c := range []struct{ name, server, head, oldest, executed, want string }{
		{"failover", "B", "A:1-9", "A:1-5", "A:1-12", "A:1-9"},
		{"reload", "B", "A:1-9", "A:1-9", "A:1-9", "A:1-9"},
		{"reload from a later backup", "B", "A:1-9", "A:1-10", "A:1-12", "lost"},
		{"diverged", "B", "A:1-9", "", "A:1-7,B:1-3", "A:1-7"},
		{"reset", "A", "A:1-9", "", "A:1-3", "lost"},
		{"excluded source", "B", "A:1-9", "X:1-4", "A:1-9,X:1-6", "A:1-9,X:1-4"},
		{"purged harmless transactions", "B", "A:1-9", "A:1-5,B:1-2", "A:1-12,B:1-3", "A:1-9,B:1-2"},
		{"more than the harmless ones purged", "B", "A:1-9", "A:1-5,B:1-4", "A:1-12,B:1-4", "lost"},
		{"MariaDB failover", "2", "0-1-9", "", "0-1-9,0-2-12", "0-1-9"},
		{"MariaDB diverged", "2", "0-1-9", "0-1-2", "0-1-7,0-2-12", "0-1-7"},
		{"MariaDB unknown source", "2", "0-3-9", "0-1-2", "0-1-7,0-2-12", "0-1-2"},
		{"MariaDB purged", "2", "0-1-9", "0-1-10", "0-1-12", "lost"},
		{"MariaDB reset", "1", "0-1-9", "", "0-1-3", "lost"},
	} {
		flavor, end := event.MySQL, c.executed
		if strings.HasPrefix(c.name, "MariaDB") {
			flavor, end = event.MariaDB, end[strings.LastIndexByte(end, ',')+1:]
		}
		at := func(set string) event.Position {
			return event.Position{Flavor: flavor, GTIDs: event.GTIDText(expand(set))}
		}
		parse := func(text string) position.Set {
			set, err := position.ParseSet(flavor, expand(text))
			if err != nil {
				t.Fatal(err)
			}
			return set
		}
		facts := position.Facts{
			ID: expand(c.server), Logged: parse(c.executed),
			Oldest: position.Point{Position: at(c.oldest), Before: parse(c.oldest)}, End: position.Point{Position: at(end), Before: parse(end)},
		}
		l := location{Position: at(c.head), server: &candidate{Server: &server.Server{Facts: facts}}}
		got, harmless := "lost", ""
		if strings.Contains(c.name, "harmless") {
			harmless = "B:1-2"
		}
		included := func(source string) bool { return source != expand("X") }
		need := position.Need{From: l.Position, Required: included, Published: included, Harmless: parse(harmless)}
		if v, err := position.Continue(need, &facts, event.Position{}); err != nil {
			t.Fatal(err)
		} else if l.translate(v) {
			got = l.GTIDs.String()
		}
		if got != expand(c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
