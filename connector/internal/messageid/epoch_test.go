package messageid

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/fuzztest"
	"cdcd/sink/format"
)

const uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562"

func TestExpired(t *testing.T) {
	epoch := NewEpoch(3)
	id := func(epoch, txn string) string {
		b, w := format.Batch{Records: make([]format.Record, 1)}, Writer{Epoch: epoch}
		w.Set(&b, 0, txn, ^Scope(0), 0)
		return string(b.Records[0].MessageID())
	}
	f := func(p event.Position, last, next string) {
		t.Helper()
		expired := Expired(epoch, p)
		for id, want := range map[string]bool{id(epoch, next): false, id(epoch, last): true, id(NewEpoch(3), next): true, id(epoch, "?"): true, epoch + "/": true, "": true} {
			if expired(id) != want {
				t.Errorf("%q at %s: want expired=%t", id, p, want)
			}
		}
	}
	f(event.Position{Flavor: event.MySQL, GTIDs: event.GTIDText(uuid + ":1-5:7")}, uuid+":7", uuid+":6")
	f(event.Position{Flavor: event.MySQL, GTIDs: event.GTIDText(uuid + ":1-9:tag:1")}, uuid+":tag:1", uuid+":tag:2")
	f(event.Position{Flavor: event.MariaDB, GTIDs: event.GTIDText("0-1-5")}, "0-1-5", "1-1-2")
	f(event.Position{Flavor: event.MySQL, File: "b.000002", Offset: 400}, "b.000001:900", "b.000002:400")
}

// Any producer can write an id to a topic.
func FuzzExpired(f *testing.F) {
	positions := []event.Position{
		{Flavor: event.MySQL, GTIDs: event.GTIDText(uuid + ":1")}, {Flavor: event.MariaDB, GTIDs: event.GTIDText("0-1-1")}, {File: "b.000001"},
	}
	fuzztest.Run(f, func(t *testing.T, id string) {
		t.Helper()
		for _, p := range positions {
			if !Expired("e", p)(id) && !strings.HasPrefix(id, "e/") {
				t.Errorf("foreign id %q has not expired at %s", id, p)
			}
		}
	}, "e/"+uuid+":tag:2/s.0.v", "e/0-1-2/s.0.v", "e/b.000002:4/s.0.v")
}
