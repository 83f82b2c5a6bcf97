package conditions

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/offsets"
)

func TestSealer_RestoresOrReports(t *testing.T) {
	key, _ := property.NewKey(property.NewSecret(strings.Repeat("a", 16)))
	other, _ := property.NewKey(property.NewSecret(strings.Repeat("b", 16)))
	queue := func(filter, statement string, number int) *event.Signals {
		return &event.Signals{
			Tables:   []*event.Incremental{{Filter: filter, Condition: number}, {}, {Filter: filter, Condition: number}},
			Blocking: []*event.Blocking{{Tables: []event.BlockingTable{{Select: statement, Condition: number}}}},
		}
	}
	f := func(name string, level offsets.Level, sealWith, openWith property.Key, in, want *event.Signals, warnings int) {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		s := Sealer{Key: sealWith, Logger: zap.New(core), Finalized: func() bool { return level == offsets.Level3 }}
		s.Seal(in)
		stored := s.Seal(in).WithoutKeys()
		if text, err := json.Marshal(stored); err != nil || strings.Contains(string(text), "private") {
			t.Errorf("%s: stored %s, %v", name, text, err)
		}
		if got := offsets.Needs(offsets.Reset{Offset: event.State{Signals: stored}}); got != level {
			t.Errorf("%s: needs level %d", name, got)
		}
		s.Key = openWith
		if got := s.Open(stored); !reflect.DeepEqual(got, want) || logs.Len() != warnings {
			t.Errorf("%s: got %+v, and %d warnings", name, got, logs.Len())
		}
	}
	in, failed := queue("private", "SELECT private", 0), queue("", "", lost)
	f("same key", offsets.Level3, key, key, in, in, 0)
	f("changed key", offsets.Level3, key, other, in, failed, 0)
	f("no key", offsets.Level3, property.Key{}, property.Key{}, in, failed, 1)
	f("too large", offsets.Level3, key, key, queue("private", strings.Repeat("x", maxBytes), 0), failed, 1)
	f("mixed cluster", offsets.Level1, key, key, in, &event.Signals{Tables: []*event.Incremental{{}}}, 1)
	failed.Tables[1].Filter = "private"
	f("lost beside new", offsets.Level3, key, key, failed, failed, 0)
}
