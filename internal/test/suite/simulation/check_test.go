package simulation

import (
	"slices"
	"testing"
	"time"
)

func TestRowCheck(t *testing.T) {
	v := func(version stamp) row { return row{firstID, version, amountAt(version), noteText} }
	history := []change{{}, {stamp: 1, row: v(1)}, {stamp: 2, row: v(2), cause: updated}, {stamp: 3}, {stamp: 4, row: v(4)}}
	read, update := record{op: "r", after: v(1)}, record{op: "u", before: v(1), after: v(2)}
	remove, insert := record{op: "d", before: v(2), tombstones: 1}, record{op: "c", after: v(4)}
	for name, tt := range map[string]struct {
		check rowCheck
		want  []defect
	}{
		"complete":                  {rowCheck{history, []record{read, update, remove, insert}, false}, nil},
		"late snapshot":             {rowCheck{history, []record{{op: "r", after: v(2)}, remove, insert}, false}, nil},
		"change within a snapshot":  {rowCheck{history[:3], []record{{op: "r", after: v(2)}, update}, false}, []defect{repeat}},
		"no record":                 {rowCheck{history, nil, false}, []defect{missing}},
		"lost update":               {rowCheck{history[:3], []record{read}, false}, []defect{stale}},
		"dropped update":            {rowCheck{history[:3], []record{read}, true}, nil},
		"dropped update and no row": {rowCheck{history[:3], nil, true}, []defect{missing}},
		"lost delete":               {rowCheck{history[:4], []record{read, update}, false}, []defect{extra}},
		"lost insert":               {rowCheck{history[:3], []record{update}, false}, []defect{missing}},
		"lost tombstone":            {rowCheck{history[:4], []record{read, update, {op: "d", before: v(2)}}, false}, []defect{noTombstone}},
		"repeated snapshot row":     {rowCheck{history[:2], []record{read, read}, false}, []defect{reread}},
		"gap":                       {rowCheck{history, []record{read, remove, insert}, false}, []defect{gap}},
		"duplicate":                 {rowCheck{history, []record{read, update, update, remove, insert}, false}, []defect{repeat}},
		"old snapshot row":          {rowCheck{history[:3], []record{update, read}, false}, []defect{stale, missing, repeat}},
	} {
		var got []defect
		for _, f := range slices.Concat(tt.check.compareLast(), tt.check.compareSequence(), tt.check.compareRecords()) {
			got = append(got, f.defect)
		}
		if !slices.Equal(got, tt.want) || tt.check.hasWrongValue() {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
	if !(rowCheck{history: history, records: []record{{op: "c", after: v(3)}}}).hasWrongValue() {
		t.Error("a value that the row never had was accepted")
	}
	signalled := obligation{stamp: 1, requested: time.Unix(1, 0), signal: "one"}
	if (rowCheck{history: history[:2], records: []record{read}}).compareSnapshot(signalled) == nil {
		t.Error("a record from before the signal fulfilled a snapshot")
	}
}

func TestGoesBack(t *testing.T) {
	v := func(version stamp) row { return row{firstID, version, amountAt(version), noteText} }
	c := rowCheck{history: []change{{}, {row: v(1)}, {}, {row: v(3)}, {row: v(4)}}}
	read, remove := func(version stamp) record { return record{op: "r", after: v(version)} }, record{op: "d"}
	for name, tt := range map[string]struct {
		previous, repair record
		want             bool
	}{
		"first record":       {record{}, read(4), false},
		"same row":           {read(3), read(3), false},
		"newer row":          {read(1), read(4), false},
		"older row":          {read(4), read(3), true},
		"deleted row":        {record{op: "d", before: v(1)}, read(1), true},
		"delete":             {read(1), remove, false},
		"delete of live row": {read(3), remove, true},
	} {
		if got := c.goesBack(tt.previous, tt.repair); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
