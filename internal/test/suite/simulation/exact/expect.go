package exact

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	newKeyHeader = "__debezium.newkey"
	oldKeyHeader = "__debezium.oldkey"
)

// History is what happened in the database.
type History struct {
	// Logs has the binlog of each server that cdcd may have read. They contain the same transactions.
	Logs []Log
	// The views of the initial snapshot contain at least MinView transactions, and at most MaxView.
	MinView, MaxView int
}

// Output describes how a topic represents a table.
type Output struct {
	Topic, Table string
	Partitions   int
	Keyless      bool                    // the table has no key, and its ids never change
	Contract     bool                    // the records have no source
	Parallel     bool                    // several threads read the snapshot, so its rows have no order
	Project      func([]Column) []Column // returns the published columns of a row
}

// Expectation contains the records that a topic would have if cdcd had streamed the whole binlog.
type Expectation struct {
	Output
	history     History
	records     []expected
	partitioner kgo.TopicPartitioner
}

type expected struct {
	Event
	sources     []Source // one for each server; empty if the record has none, or is a snapshot row
	id          int64
	otherID     int64 // that of OtherKey
	partition   int
	transaction int    // an index in the log; for a snapshot row, the largest view that it can be from
	state       string // the normalized row after the record, if a view may contain it
}

// Expect derives the records of a topic from the binlog.
func Expect(h History, o Output) *Expectation {
	x := &Expectation{Output: o, history: h, partitioner: kgo.StickyKeyPartitioner(nil).ForTopic(o.Topic)}
	for t, changes := range h.Logs[0].transactions {
		for i, c := range changes {
			if c.source.table() != o.Table {
				continue
			}
			for _, e := range o.represent(c) {
				x.add(e, t, i)
			}
		}
	}
	return x
}

// add appends a record for one change of a transaction.
func (x *Expectation) add(e expected, transaction, index int) {
	e.transaction, e.partition = transaction, x.partitionOf(e.Key)
	if transaction < x.history.MaxView {
		e.state = normalize(e.After)
	}
	if !x.Contract && e.Op != tombstone {
		for _, log := range x.history.Logs {
			e.sources = append(e.sources, log.transactions[transaction][index].source)
		}
	}
	x.records = append(x.records, e)
}

// represent returns the records of a change.
func (o Output) represent(c change) []expected {
	before, after := o.formatRow(c.before), o.formatRow(c.after)
	if before != "" && after != "" && idOf(c.before) == idOf(c.after) {
		return []expected{o.newRecord(Event{Op: "u", Before: before, After: after}, c.after, nil)}
	}
	var records []expected
	if before != "" {
		records = append(records, o.newRecord(Event{Op: "d", Before: before}, c.before, c.after), o.newRecord(Event{Op: tombstone}, c.before, c.after))
	}
	if after != "" {
		records = append(records, o.newRecord(Event{Op: "c", After: after}, c.after, c.before))
	}
	return records
}

// newRecord adds the keys to an event. other is the other image of a key change, or nil.
func (o Output) newRecord(e Event, row, other []Column) expected {
	e.Key = o.formatKey(row)
	if other == nil || o.Contract {
		return expected{Event: e, id: idOf(row)}
	}
	e.OtherKey = newKeyHeader + o.formatKey(other)
	if e.Op == "c" {
		e.OtherKey = oldKeyHeader + o.formatKey(other)
	}
	return expected{Event: e, id: idOf(row), otherID: idOf(other)}
}

func idOf(row []Column) int64 { return row[0].Value.(int64) }

func (o Output) formatKey(row []Column) string {
	if o.Keyless {
		return ""
	}
	return fmt.Sprintf(`{"id":%d}`, idOf(row))
}

func (o Output) formatRow(row []Column) string {
	if row == nil {
		return ""
	}
	var fields []string
	for _, c := range o.Project(row) {
		value, _ := json.Marshal(c.Value) // an integer, a string or nil
		fields = append(fields, `"`+c.Name+`":`+string(value))
	}
	return "{" + strings.Join(fields, ",") + "}"
}

// partitionOf hashes a key like Kafka's producer. Without one, cdcd hashes the topic to keep the order.
func (x *Expectation) partitionOf(key string) int {
	return x.partitioner.Partition(&kgo.Record{Key: []byte(cmp.Or(key, x.Topic))}, x.Partitions)
}
