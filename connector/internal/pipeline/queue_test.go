package pipeline

import (
	"context"
	"testing"
	"testing/synctest"

	"cdcd/event"
)

// TestQueue_BoundsStates holds few states that name thousands of tables each, and as many
// as others of those that name the same.
func TestQueue_BoundsStates(t *testing.T) {
	f := func(name string, most, bytes int, next func() event.State) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			q := newQueue(1<<20, 1)
			ctx, cancel := context.WithCancel(t.Context())
			defer q.wakeOnDone(ctx)()
			n := 0
			go func() {
				for b := new(batch); ; n++ {
					if bytes > 0 {
						b.addEntry(bytes)
					}
					b.addBoundary()
					if b.flush(ctx, q, new(next()), false) != nil {
						return
					}
				}
			}()
			synctest.Wait()
			if n != most {
				t.Errorf("%s: %d states, want %d", name, n, most)
			}
			cancel()
		})
	}
	f("no tables", 2048, 0, func() event.State { return event.State{} })
	many := func() event.State {
		tables := make([]*event.TableProgress, 5000)
		return event.State{Snapshot: &event.Progress{Tables: tables}, Signals: &event.Signals{
			Tables: make([]*event.Incremental, 5000), Blocking: []*event.Blocking{{Tables: make([]event.BlockingTable, 5000), Progress: &event.Progress{Tables: tables}}},
		}}
	}
	f("lists of each", 5, chunkBytes/2+1, many)
	same := many()
	f("lists of all", 2048-20_000*pointerSize/entryOverhead-1, 0, func() event.State { return same })
}

// TestQueue_ManySmallTables lets the tables of a snapshot wait, though the state after each of them
// names thousands. Every chunk ends at the boundary after its last table.
func TestQueue_ManySmallTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // which ends a test that waits for ever
		const tables, bytes = 300, 1000
		q, left := newQueue(8<<20, tables), make([]*event.TableProgress, 10_000)
		var b batch
		for i := range tables {
			b.addEntry(bytes)
			b.addBoundary()
			if err := b.flush(t.Context(), q, &event.State{Snapshot: &event.Progress{Tables: left[i:], Rows: int64(i + 1)}}, true); err != nil {
				t.Fatal(err)
			}
		}
		q.close()
		rows, chunks := 0, 0
		for c := q.takeChunk(t.Context()); c != nil; c = q.takeChunk(t.Context()) {
			rows, chunks = rows+len(c.tasks), chunks+1
			if c.commit == nil || c.commit.state.Snapshot.Rows != int64(rows) {
				t.Fatalf("the chunk up to table %d ends at %+v", rows, c.commit)
			}
			q.releaseChunk(c)
		}
		if want := tables/(chunkBytes/bytes) + 1; rows != tables || chunks != want || q.sizeBytes() != 0 {
			t.Errorf("%d tables in %d chunks, want %d; %d bytes are left", rows, chunks, want, q.sizeBytes())
		}
	})
}
