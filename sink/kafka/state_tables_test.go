package kafka

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/event"
	"cdcd/sink/target"
)

func tableRecords(versions ...event.TableVersion) (tables []target.TableRecord) {
	for _, v := range versions {
		tables = append(tables, target.TableRecord{Version: v, Data: []byte("table")})
	}
	return tables
}

func expectVersions(t *testing.T, x *Transactional, want ...event.TableVersion) {
	t.Helper()
	tables, err := x.Tables(t.Context())
	var got []event.TableVersion
	for _, table := range tables {
		got = append(got, table.Version)
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("the state topic has the versions %v, %v; want %v", got, err, want)
	}
}

func TestReplaceTables_IgnoresUncommittedRecords(t *testing.T) {
	brokers, r := fakeCluster(t).ListenAddrs(), &raft{}
	x, _ := owned(t, brokers, r, nil)
	replace := func() {
		if err := x.ReplaceTables(t.Context(), tableRecords(2, 3, 4, 5)); err != nil {
			t.Fatal(err)
		}
	}
	x.PutTables(tableRecords(1, 2, 5))
	mustTransact(t, x, shop, 0, 1)
	_ = x.Close()

	x, _ = owned(t, brokers, r, nil)
	x.protocol = neverEnds{x.protocol}
	replace()
	_ = transact(t.Context(), x, shop, 1, 2) // the commit fails
	<-x.k.ctx.Done()
	_ = x.Close()

	x = openTxn(t, brokers, nil)
	replace()
	if len(x.batcher.tables) != 3 {
		t.Errorf("queued %v during an open transaction, want two definitions and a tombstone", x.batcher.tables)
	}
	_ = x.Close()

	x, _ = owned(t, brokers, r, nil) // aborts the transaction
	expectVersions(t, x, 1, 2, 5)
	replace()
	mustTransact(t, x, shop, 1, 2)
	expectVersions(t, x, 2, 5, 4, 3)
}

func TestPruneTables_DeletesOldestFirstInBoundedCommits(t *testing.T) {
	x, _ := owned(t, fakeCluster(t).ListenAddrs(), &raft{}, nil)
	const last = maxDeferred + 2
	for v := range event.TableVersion(last) {
		x.PutTables(tableRecords(v + 1))
	}
	mustTransact(t, x, shop, 0, 1)
	if err := x.PruneTables(t.Context(), last, tableRecords(last)); err != nil {
		t.Fatal(err)
	}
	for i, want := range [][]event.TableVersion{{last - 1, last}, {last}} {
		mustTransact(t, x, shop, i+1, i+2)
		expectVersions(t, x, want...)
		if x.HasQueuedTables() != (i == 0) {
			t.Errorf("commit %d: HasQueuedTables is %t", i, x.HasQueuedTables())
		}
	}
}

func TestPruneTables_AddsNewestFirstInBoundedCommits(t *testing.T) {
	x, _ := owned(t, fakeCluster(t).ListenAddrs(), &raft{}, nil)
	x.PutTables(tableRecords(1, 4))
	mustTransact(t, x, shop, 0, 1)
	missing := tableRecords(2, 3)
	missing[1].Data = make([]byte, maxDeferredBytes)
	if err := x.PruneTables(t.Context(), 3, missing); err != nil {
		t.Fatal(err)
	}
	for i, want := range [][]event.TableVersion{{1, 4, 3}, {4, 3, 2}} {
		mustTransact(t, x, shop, i+1, i+2)
		expectVersions(t, x, want...)
	}
}

func TestPruneTables_ContinuesAfterThrottledFetch(t *testing.T) {
	cluster := fakeCluster(t)
	x, _ := owned(t, cluster.ListenAddrs(), &raft{}, nil)
	x.PutTables(tableRecords(1, 2))
	mustTransact(t, x, shop, 0, 1)
	cluster.ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		resp.ThrottleMillis = 10
		return resp, nil, req.(*kmsg.FetchRequest).MaxBytes >= 1<<20
	})
	if err := x.PruneTables(t.Context(), 2, tableRecords(2)); err != nil {
		t.Fatal(err)
	}
	mustTransact(t, x, shop, 1, 2)
	expectVersions(t, x, 2)
}
