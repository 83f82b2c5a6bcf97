package checker

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"
)

// scriptMessage presents a script's entry as a Pulsar message.
type scriptMessage struct {
	pulsar.Message
	entry
	session int
}

func (m scriptMessage) Topic() string { return fmt.Sprint("it.d.a-partition-", m.part) }
func (m scriptMessage) ProducerName() string {
	return fmt.Sprintf("cdcd-test-shop-7-%d-234567", m.session)
}
func (m scriptMessage) Key() string          { return string(m.raw.key) }
func (m scriptMessage) Payload() []byte      { return m.raw.value }
func (m scriptMessage) ID() pulsar.MessageID { return pulsar.EarliestMessageID() }

func (m scriptMessage) Properties() map[string]string {
	properties := map[string]string{}
	for _, h := range m.raw.headers {
		properties[h.name] = string(h.value)
	}
	return properties
}

func TestPulsar_DetectsViolations(t *testing.T) {
	type write struct {
		session int
		piece   piece
	}
	txns := func(numbers ...int) piece {
		return func(s *script) (out []entry) {
			for _, n := range numbers {
				out = append(out, all(n)(s)...)
			}
			return out
		}
	}
	complete := txns(1, 2, 3, 4, 5)
	for name, c := range map[string]struct {
		writes     []write
		resetAfter uint64
		want       []Invariant
	}{
		"takeover":              {writes: []write{{9, txns(1, 2)}, {10, txns(3, 4, 5)}}},
		"keys interleave":       {writes: []write{{1, txns(4, 1, 5, 2, 3)}}},
		"lost change":           {writes: []write{{1, txns(1, 3, 4, 5)}}, want: []Invariant{Loss}},
		"lost last change":      {writes: []write{{1, txns(1, 2, 4, 5)}}, want: []Invariant{Loss, Final}},
		"duplicate":             {writes: []write{{1, txns(1, 2)}, {2, txns(2, 3, 4, 5)}}, want: []Invariant{Duplicate}},
		"key out of order":      {writes: []write{{1, txns(2, 4, 1, 3, 5)}}, want: []Invariant{Order}},
		"old owner writes":      {writes: []write{{10, txns(1, 2, 3)}, {9, txns(4, 5)}}, want: []Invariant{Session}},
		"no session":            {writes: []write{{0, txns(1)}, {1, complete}}, want: []Invariant{Session}},
		"reset":                 {writes: []write{{1, complete}, {2, complete}}, resetAfter: 1},
		"skipped after reset":   {writes: []write{{1, complete}, {2, txns(4, 5)}}, resetAfter: 1, want: []Invariant{Loss}},
		"old owner after reset": {writes: []write{{2, complete}, {1, txns(1)}}, resetAfter: 1, want: []Invariant{Session}},
		"lost tombstone": {
			writes: []write{{1, changed(complete, func(e []entry) []entry { return e[:len(e)-1] })}}, want: []Invariant{Loss},
		},
		"key in two partitions": {
			writes: []write{{1, changed(complete, func(e []entry) []entry { e[0].part = 0; return e })}}, want: []Invariant{Order},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScript(t)
			for i, row := range []rowSpec{ins("a", 1, 1), upd("a", 1, 1, 2), upd("a", 1, 2, 3), ins("a", 3, 1), del("a", 3, 1)} {
				s.txn(i+1, row)
			}
			l := newPulsarLog(s.buildHistory(), c.resetAfter)
			for _, w := range c.writes {
				for _, e := range w.piece(s) {
					l.addMessage(0, scriptMessage{entry: e, session: w.session})
				}
			}
			if r := l.check(); !slices.Equal(slices.Sorted(maps.Keys(r.Counts)), c.want) {
				t.Errorf("violations = %v, want %v", r.Violations, c.want)
			}
		})
	}
}
