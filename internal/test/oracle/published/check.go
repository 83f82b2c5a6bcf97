package published

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"cdcd/internal/test/env/kafkatest"
)

// value is the comparable content of a record. The zero value is a tombstone.
type value struct {
	Type           string
	Previous, Data image
}

// image has the fields of an entity, or one source of the stream.
type image struct {
	row

	Order, Line row
}

type expectedRecord struct {
	value

	transaction int
}

// expectation holds the streamed records of a topic by key.
type expectation map[int][]expectedRecord

func (e expectation) add(c change, key int, before, after image) {
	v := value{"Updated", before, after}
	switch {
	case before == after:
		return
	case before == image{}:
		v.Type = "Created"
	case after == image{}:
		v.Type = "Deleted"
	}
	e[key] = append(e[key], expectedRecord{v, c.transaction})
}

func (w *Workload) expectStream() expectation {
	e := expectation{}
	for _, c := range w.history {
		before, after := image{Order: c.before}, image{Order: c.after}
		if c.source == "line" {
			before, after = image{Line: c.before}, image{Line: c.after}
		}
		e.add(c, cmp.Or(c.after, c.before).OrderID, before, after)
	}
	return e
}

// expectEntity returns the records of the orders whose status is not hidden.
func (w *Workload) expectEntity(hidden string) expectation {
	e := expectation{}
	for _, c := range w.history {
		visible := func(r row) image {
			if r.Status == hidden || c.source != "order" {
				return image{}
			}
			return image{row: r}
		}
		before, after := visible(c.before), visible(c.after)
		if key := before.OrderID; before != (image{}) && (after == image{} || after.OrderID != key) {
			e.add(c, key, before, image{})
			e[key], before = append(e[key], expectedRecord{transaction: c.transaction}), image{}
		}
		e.add(c, after.OrderID, before, after)
	}
	return e
}

// Check compares the committed records of all [Workload.Topics] with the workload. It also returns
// an error while the connector is catching up.
func (w *Workload) Check(records []kafkatest.Record) error {
	for i, want := range []expectation{w.expectEntity("draft"), w.expectStream(), w.expectEntity("void")} {
		topic := w.Topics()[i]
		got, err := decodeTopic(records, topic)
		if err != nil {
			return err
		}
		first, added := 0, i == 2
		if added {
			first = want.firstTransaction(got)
		}
		for key := range allOrders {
			if err := checkKey(got[key], want[key], first, added); err != nil {
				return fmt.Errorf("topic %s, key %d: %w", topic, key, err)
			}
		}
	}
	return nil
}

func decodeTopic(records []kafkatest.Record, topic string) (map[int][]value, error) {
	values := map[int][]value{}
	for _, r := range records {
		if r.Topic != topic {
			continue
		}
		var key row
		var v value
		if json.Unmarshal(r.Key, &key) != nil || key.OrderID >= allOrders ||
			(r.Value != nil && (json.Unmarshal(r.Value, &v) != nil || v.Type != r.Header("cdcd.event.type"))) {
			return nil, fmt.Errorf("topic %s: invalid record with key %s and value %s", topic, r.Key, r.Value)
		}
		values[key.OrderID] = append(values[key.OrderID], v)
	}
	return values, nil
}

// firstTransaction returns the earliest transaction with a record in got, or 0 if there is none.
func (e expectation) firstTransaction(got map[int][]value) (first int) {
	for key, records := range e {
		if i := slices.IndexFunc(records, func(r expectedRecord) bool { return r.Type != "" && slices.Contains(got[key], r.value) }); i >= 0 {
			first = min(cmp.Or(first, records[i].transaction), records[i].transaction)
		}
	}
	return first
}

// checkKey requires every record from the first transaction on, once and in order. A backfill may
// add one snapshot of the current row, and must do so if the row has no other record.
func checkKey(got []value, want []expectedRecord, first int, backfill bool) error {
	var current image
	for ; len(want) > 0 && want[0].transaction < first; want = want[1:] {
		current = want[0].Data
	}
	for i, v := range got {
		switch {
		case backfill && v == value{Type: "Snapshot", Data: current}:
			backfill = false
		case len(want) > 0 && v == want[0].value:
			current, want = v.Data, want[1:]
		default:
			return fmt.Errorf("record %d is %+v, want %+v", i, v, want[:min(1, len(want))])
		}
	}
	if len(want) > 0 {
		return fmt.Errorf("%d records are missing, starting with %+v", len(want), want[0])
	}
	if len(got) == 0 && current != (image{}) {
		return fmt.Errorf("row %+v was not backfilled", current.row)
	}
	return nil
}
