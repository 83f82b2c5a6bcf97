package format_test

import (
	"bytes"
	"runtime"
	"testing"

	"cdcd/event"
	"cdcd/sink/format"
)

func TestAppend_LargeRowIsAllocatedOnce(t *testing.T) {
	enc, err := format.NewEncoder(format.Config{Connector: "mysql", TopicPrefix: "p", Tombstones: true, Clock: func() int64 { return 1 }})
	if err != nil {
		t.Fatal(err)
	}
	table, row := benchTable(), benchRow(1)
	plan, err := enc.Plan(table)
	if err != nil {
		t.Fatal(err)
	}
	row[5].Bytes = bytes.Repeat([]byte("text\"é😀\x00."), 300_000)
	for _, op := range []event.Op{event.Create, event.Update, event.Delete} {
		encode := func(size int) []byte {
			var b format.Batch
			reader := &repeatReader{change: rowChange{before: row, after: row}, n: 1, left: 1}
			if _, err := plan.Append(&b, &event.Rows{Table: table, Op: op, Size: size, Reader: reader}); err != nil {
				t.Fatal(err)
			}
			return b.Data
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := encode(len(row[5].Bytes))
		runtime.ReadMemStats(&after)
		if allocated := int(after.TotalAlloc - before.TotalAlloc); allocated > len(got)*5/4 {
			t.Errorf("op %c: allocated %d bytes for records of %d", op, allocated, len(got))
		}
		if !bytes.Equal(got, encode(0)) {
			t.Errorf("op %c: measuring the row changed its records", op)
		}
	}
}
