package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// record is the effect of a Kafka record on one row.
type record struct {
	op            string // c, u, d, r or t, as in Debezium
	before, after row
	offset        int64
	written       time.Time
	seen          int // the column that touchRows increments
	keyless       bool
	tombstones    int // the number that follows it
}

func (r record) String() string { return fmt.Sprintf("%s@%d %s", r.op, r.offset, r.after) }

// isRepairDelete reports whether r is the delete of a repair, of whose old row decodeRecords keeps only the id.
func (r record) isRepairDelete() bool { return r.op == "d" && r.before.Version == 0 }

// confirms reports whether r may leave the state of its row as it is: snapshots, truncations, repairs and
// updates of other columns do.
func (r record) confirms() bool { return r.op == "r" || r.before == r.after || r.isRepairDelete() }

// compareTombstones returns a defect unless a tombstone follows a delete with a key, and only that.
func (r record) compareTombstones() defect {
	switch {
	case r.op != "d" && r.tombstones > 0:
		return missing
	case r.op == "d" && r.tombstones == 0 && !r.keyless:
		return noTombstone
	case r.tombstones > 1:
		return repeat
	}
	return 0
}

// envelope has the fields of a change event and of a contract's event.
type envelope struct {
	Op     string `json:"op"`
	Before row    `json:"before"`
	After  struct {
		row

		Seen int `json:"seen"`
	} `json:"after"`
	Type     string `json:"type"`
	Previous row    `json:"previous"`
	Data     row    `json:"data"`
}

// decodeRecords returns the records of each row, by its id.
func decodeRecords(records []*kgo.Record) map[int64][]record {
	contractOps := map[string]string{"Created": "c", "Updated": "u", "Deleted": "d", "Snapshot": "r"}
	byID := map[int64][]record{}
	for _, r := range records {
		var key row
		if r.Key != nil {
			check(json.Unmarshal(r.Key, &key))
		}
		if r.Value == nil {
			if earlier := byID[key.ID]; earlier != nil {
				earlier[len(earlier)-1].tombstones++
			}
			continue
		}
		var e envelope
		check(json.Unmarshal(r.Value, &e))
		add := func(id int64, op string, before, after row) {
			byID[id] = append(byID[id], record{op, before, after, r.Offset, r.Timestamp, e.After.Seen, r.Key == nil, 0})
		}
		switch op, before, after := cmp.Or(e.Op, contractOps[e.Type]), cmp.Or(e.Before, e.Previous), cmp.Or(e.After.row, e.Data); {
		case op == "t":
			for id := range byID {
				add(id, op, row{}, row{})
			}
		case op == "d" && !slices.ContainsFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == "cdcd.gtid" }): // a repair has no transaction
			add(key.ID, op, row{ID: key.ID}, after)
		case op == "u" && before.ID != after.ID: // the table has no key
			add(before.ID, "d", before, row{})
			add(after.ID, "c", row{}, after)
		default:
			add(cmp.Or(key.ID, after.ID, before.ID), op, before, after)
		}
	}
	return byID
}

// letter is a dead letter.
type letter struct {
	Prefix   string `json:"name"`
	Database string `json:"db"`
	Table    string `json:"table"`
	Key      row    `json:"key"`
}
