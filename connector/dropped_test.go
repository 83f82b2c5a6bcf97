package connector

import (
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/transform"
)

// idRows reads rows of a table whose only column is an INT.
type idRows []uint64

func (r *idRows) Again() event.RowReader { return new(slices.Clone(*r)) }

func (r *idRows) Next(before, after []event.Value) (bool, error) {
	if len(*r) == 0 {
		return false, nil
	}
	before[0] = event.Value{Kind: event.Int, Num: (*r)[0]}
	after[0], *r = before[0], (*r)[1:]
	return true, nil
}

// idEvent returns a rows event of the table d.t.
func idEvent(op event.Op, ids ...uint64) *event.Rows {
	table := &schema.Table{
		ID: schema.ID{Database: "d", Name: "t"}, Key: []int{0},
		Columns: []schema.Column{{Name: "id", Type: schema.TypeInt, Length: -1, Scale: -1}},
	}
	return &event.Rows{Table: table, Op: op, Reader: new(idRows(ids))}
}

// inTransaction puts rows events between a begin and a commit.
func inTransaction(gtid string, events ...*event.Rows) []event.Item {
	txn := &event.Txn{GTID: gtid}
	items := []event.Item{event.Begin{Txn: txn}}
	for _, r := range events {
		r.Meta.Txn = txn
		items = append(items, r)
	}
	return append(items, event.Commit{Position: event.Position{File: "f"}})
}

// encoderWith returns the encoder of a connector with provide.transaction.metadata and one transform.
func encoderWith(t *testing.T, class string, options map[string]string) *format.Encoder {
	t.Helper()
	o := transform.NewOptions(options)
	step, err := transform.New(class, o)
	if err != nil || o.Errors() != nil {
		t.Fatal(err, o.Errors())
	}
	j, err := format.NewEncoder(format.Config{
		TopicPrefix: "p", Connector: "mysql", Tombstones: true, Counted: true,
		Transforms: transform.Chain{{Name: "a", Transform: step}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return j
}

// runWithMetadata returns the records of a pipeline. A snapshot's pipeline has no txnMetadata.
func runWithMetadata(t *testing.T, j *format.Encoder, streaming bool, items []event.Item) []string {
	t.Helper()
	s := &pipelinetest.Transcript{}
	p := testConfig(&pipelinetest.Scripted{Items: items}, s, j, 1<<20)
	if streaming {
		p.Transactions = j.Transactions("transaction")
	}
	if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	// Each record is reduced to its topic, its key, and its order or count if it has one.
	count := regexp.MustCompile(`(total_order|event_count)":\d+`)
	for i, r := range s.Records {
		s.Records[i] = strings.TrimSpace(strings.Join(strings.Fields(r)[:2], " ") + " " + count.FindString(r))
	}
	return s.Records
}

// A dropped change produces no record and affects no other key, but counts in its transaction.
func TestDroppedChanges_WithTransactionMetadata(t *testing.T) {
	filter := func(condition string) map[string]string {
		return map[string]string{"language": "jsr223.groovy", "condition": condition, "topic.regex": `p\.d\.t`}
	}
	f := func(name, class string, options map[string]string, streaming bool, items []event.Item, want ...string) {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(want, runWithMetadata(t, encoderWith(t, class, options), streaming, items)); diff != "" {
				t.Error(diff)
			}
		})
	}
	const first, second = `p.transaction {"id":"g:1"}`, `p.transaction {"id":"g:2"}`

	f("tombstone keeps its key", "Filter", filter("value.op != 'd'"), true,
		slices.Concat(
			inTransaction("g:1", idEvent(event.Create, 8), idEvent(event.Delete, 7)),
			inTransaction("g:2", idEvent(event.Delete, 9))),
		first, `p.d.t {"id":8} total_order":1`, `p.d.t {"id":7}`, first+` event_count":2`,
		second, `p.d.t {"id":9}`, second+` event_count":1`)

	f("consecutive deletes", "ExtractNewRecordState",
		map[string]string{"delete.tombstone.handling.mode": "drop", "add.fields": "total_order"}, true,
		slices.Concat(
			inTransaction("g:1", idEvent(event.Delete, 1, 2)),
			inTransaction("g:2", idEvent(event.Delete, 3), idEvent(event.Create, 4))),
		first, first+` event_count":2`, second, `p.d.t {"id":4} total_order":2`, second+` event_count":2`)

	f("within one event", "Filter", filter("value.after.id % 3 == 0"), true,
		inTransaction("g:1", idEvent(event.Create, 1, 2, 3, 4, 5, 6, 7), idEvent(event.Create, 8, 9, 10)),
		first, `p.d.t {"id":3} total_order":3`, `p.d.t {"id":6} total_order":6`, `p.d.t {"id":9} total_order":9`, first+` event_count":10`)

	f("snapshot", "Filter", filter("value.after.id != 2"), false,
		[]event.Item{idEvent(event.Read, 1, 2, 3), event.Commit{}},
		`p.d.t {"id":1}`, `p.d.t {"id":3}`)
}
