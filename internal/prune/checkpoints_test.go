package prune

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/mark/note"
	"cdcd/internal/position"
	"cdcd/schema"
)

func point(t *testing.T, gtids string) position.Point {
	t.Helper()
	p, err := position.Parse(event.Position{Flavor: event.MariaDB, GTIDs: event.GTIDText(gtids)})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestSpan_StartsBefore(t *testing.T) {
	for name, c := range map[string]struct {
		start, end string
		want       bool
	}{
		"retained":                  {"0-1-49", "0-1-90", true},
		"purged exactly":            {"0-1-50", "0-1-90", false},
		"purged after a failover":   {"0-2-60", "0-2-90", false},
		"lagging replica":           {"0-1-10", "0-1-10", true},
		"purged errant transaction": {"0-1-10,7-2-1", "0-1-90,7-2-1", true},
		"errant and lagging":        {"0-1-10,7-2-1", "0-1-40,7-2-1", true},
		"only errant purged":        {"7-2-1", "0-1-40,7-2-1", true},
		"unrelated":                 {"7-2-1", "7-2-9", false},
	} {
		if got := (span{point(t, c.start), point(t, c.end)}).startsBefore(point(t, "0-1-50")); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestSpan_StartsBeforeInSharedUUID(t *testing.T) {
	const shared, errant = "00000000-0000-0000-0000-000000000001:1-", "00000000-0000-0000-0000-000000000002:1"
	parse := func(gtids string) position.Point {
		p, _ := position.Parse(event.Position{Flavor: event.MySQL, GTIDs: event.GTIDText(gtids)})
		return p
	}
	for gtids, want := range map[string]bool{shared + "10," + errant: true, shared + "50," + errant: false, errant: false} {
		if got := (span{parse(gtids), parse(gtids)}).startsBefore(parse(shared + "50")); got != want {
			t.Errorf("%s: got %t", gtids, got)
		}
	}
}

func TestProgress_FollowsRetention(t *testing.T) {
	const retention, perHour = 200, 100
	at := func(hour int) position.Point { return point(t, fmt.Sprint("0-1-", max(hour, 1))) }
	var p progress
	for hour := 2; hour < 3*retention; hour++ {
		p.add(note.Checkpoint{Version: schema.Version(hour * perHour), Position: at(hour).Position})
		p.expire([]span{{at(hour - retention), at(hour)}})
		if excess := max(hour-retention, 0) - int(p.Expired/perHour); excess < 0 || excess > retention/8 || len(p.Checkpoints) > maxCheckpoints {
			t.Fatalf("hour %d: version %d has expired, with %d checkpoints", hour, p.Expired, len(p.Checkpoints))
		}
	}
	p.add(note.Checkpoint{Version: 1})
	if p.Expired != 0 || len(p.Checkpoints) > 0 {
		t.Errorf("after a return to version 1: %+v", p)
	}
	for i := range schema.Version(9) {
		p.add(note.Checkpoint{Version: i * perHour, Position: event.Position{GTIDs: event.GTIDText(strings.Repeat("x", maxNoteBytes))}})
	}
	if len(p.Checkpoints) != 2 {
		t.Errorf("%d large checkpoints, want 2", len(p.Checkpoints))
	}
}
