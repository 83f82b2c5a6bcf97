package binlog

import (
	"context"
	"errors"
	"io"
	"testing"

	"cdcd/schema"
)

// TestReader_CanceledQuestion cancels the call that asks the server about a table, as the
// wake-up of an incremental snapshot does. The next call must handle the same event.
func TestReader_CanceledQuestion(t *testing.T) {
	f := func(name string, h *history, want error) {
		t.Helper()
		r := of(h.gtid(2).begin().insert("t", 1).xid()).open(t)
		asked := 0
		r.cfg.lookupTable = func(_ context.Context, id schema.ID) (TableLookup, error) {
			if asked++; asked < 3 {
				return TableLookup{}, context.Canceled
			}
			return says(id), nil
		}
		var err error
		for err == nil || errors.Is(err, context.Canceled) {
			_, err = r.next(t.Context())
		}
		if !errors.Is(err, want) || asked != 3 {
			t.Errorf("%s: %v after %d questions, want %v after 3", name, err, asked, want)
		}
	}
	f("view", mysqlHistory().gtid(1).begin().query("UPDATE v SET id=1").xid(), ErrStatementUnsure)
	f("compressed", mysqlHistory().gtid(1).payload(compressionZstd, group().begin().query("UPDATE v SET id=1").xid()), ErrStatementUnsure)
	f("uncaptured table", mysqlHistory().gtid(1).begin().query("UPDATE skip SET id=1").xid(), io.EOF)
}

// TestReader_FailureRepeats checks that a caller cannot read past a failed event by mistaking
// its error for a cancellation.
func TestReader_FailureRepeats(t *testing.T) {
	r := of(mysqlHistory().gtid(1).begin().rows(typeWriteRows, 1, testRow{1, ""}).xid()).open(t)
	if _, err := r.next(t.Context()); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if item, err := r.next(t.Context()); !errors.Is(err, ErrNotInTable) {
			t.Fatalf("got %T, %v, want ErrNotInTable", item, err)
		}
	}
}
