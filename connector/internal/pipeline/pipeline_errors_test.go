package pipeline

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/shape"
	"cdcd/sink/target"
	"cdcd/sink/transform"
)

// narrow is a sink that does not take the nth record.
type narrow struct {
	pipelinetest.Recorder
	left int
}

func (n *narrow) Append(_ context.Context, b *format.Batch) error {
	if len(b.Records) > n.left {
		return &target.TooLargeError{Topic: "p.d.t", Size: 9, Limit: 5, Index: n.left}
	}
	n.left -= len(b.Records)
	return nil
}

func TestPipeline_TooLargeRecordIsNamed(t *testing.T) {
	f := func(want string, nth int, key ...int) {
		t.Helper()
		table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Columns: []schema.Column{{Name: "a"}, {Name: "b"}}, Key: key}
		items := []event.Item{event.Begin{Txn: &event.Txn{}}}
		for pos := range uint64(5) {
			items = append(items, &event.Rows{Table: table, Size: 1, Meta: event.Meta{File: "f", Pos: pos + 1, Txn: &event.Txn{GTID: "g:1"}}})
		}
		p := testConfig(&pipelinetest.Scripted{Items: append(items, event.Commit{})}, &narrow{left: nth - 1}, pipelinetest.Numbered{}, 1<<20)
		if err := runToEnd(t.Context(), p); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
	f("binlog f:1, GTID g:1, table d.t, row with key (b, a): sink: a record of 9 bytes", 1, 1, 0)
	f("binlog f:4, GTID g:1, table d.t, row without key: sink: ", 4)
}

// twoPartitions is a sink whose topics have two partitions.
type twoPartitions struct{ pipelinetest.Recorder }

func (*twoPartitions) Append(_ context.Context, b *format.Batch) error {
	for i := range b.Records {
		if n, ok := b.Records[i].Partition(2); !ok {
			return &target.PartitionError{Topic: b.Records[i].Topic.Name, Partition: n, Count: 2, Index: i}
		}
	}
	return nil
}

// useColumn is a transform that passes the row's only column to a function.
type useColumn func(*transform.Context, *transform.Record, *shape.Node) error

func (f useColumn) Apply(c *transform.Context, r *transform.Record) (bool, error) {
	return true, f(c, r, r.Value.Field("after").Parts[0])
}

func TestPipeline_RowErrorNamesTableAndPositionButNoValue(t *testing.T) {
	table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Columns: []schema.Column{{Name: "a", Type: schema.TypeInt, Length: -1, Scale: -1}}}
	f := func(want string, value int64, use useColumn) {
		t.Helper()
		for snapshot, position := range map[event.Snapshot]string{"": "binlog f:7, GTID g:1", event.AnyRow: "snapshot", event.IncrementalRead: "incremental snapshot"} {
			encoder, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: "mysql", Transforms: transform.Chain{{Name: "x", Transform: use}}})
			if err != nil {
				t.Fatal(err)
			}
			rows := &event.Rows{
				Table: table, Op: event.Read, Size: 1, Meta: event.Meta{File: "f", Pos: 7, Txn: &event.Txn{GTID: "g:1"}, Snapshot: snapshot},
				Reader: &pipelinetest.SameRow{Row: []event.Value{{Kind: event.Int, Num: uint64(value)}}, Left: 1},
			}
			if snapshot == "" {
				rows.Op = event.Create
			}
			items := []event.Item{event.Begin{Txn: rows.Meta.Txn}, rows, event.Commit{}}
			got := fmt.Sprint(runToEnd(t.Context(), testConfig(&pipelinetest.Scripted{Items: items}, &twoPartitions{}, encoder, 1<<20)))
			if !strings.HasPrefix(got, position+", table d.t") || !strings.Contains(got, want) || strings.Contains(got, "4711") {
				t.Errorf("got %q, want %s, the table and %q", got, position, want)
			}
		}
	}
	partition := func(_ *transform.Context, r *transform.Record, column *shape.Node) error {
		r.Partition = column
		return nil
	}
	f("negative partition", -4711, partition)
	f("partition that does not exist", 4711, partition)
	f("invalid topic name", 4711, func(c *transform.Context, r *transform.Record, column *shape.Node) error {
		v, err := c.AskNode(column)
		r.Topic = fmt.Sprint("a b ", v.Num)
		return err
	})
	f("transforms.x: header h: "+shape.ErrLate.Error(), 4711, func(_ *transform.Context, r *transform.Record, column *shape.Node) error {
		failing := shape.Computed(func(*shape.Row) (shape.Value, error) { return shape.Value{}, shape.ErrLate })
		r.Headers = append(r.Headers, transform.Header{Name: "h", Value: &shape.Node{Schema: column.Schema, Source: failing}})
		return nil
	})
}
