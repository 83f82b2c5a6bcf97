package witness

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"
)

const file = "1 0 server  binlog.000001"

func commit(l *Log, gtid string, kind Kind) {
	l.Begin(gtid, 0, 400)
	l.AddEvent(kind, 16, nil)
	l.Commit()
}

func TestLog_KeepsLastOfEachSource(t *testing.T) {
	var l Log
	l.SetFile(file)
	for _, step := range []struct {
		gtid string
		kind Kind
		want string
	}{
		{"1-1-1", Captured, "[1-1-1]"},
		{"1-2-2", Uncaptured, "[1-2-2]"},
		{"1-2-3", Empty, "[1-2-2 1-2-3]"},
		{"1-2-4", Empty, "[1-2-2 1-2-4]"},
		{"11-1-1", Captured, "[1-2-2 1-2-4 11-1-1]"},
		{"1-1-5", Captured, "[11-1-1 1-1-5]"},
		{"2-1-1", Captured, "[11-1-1 1-1-5 2-1-1]"},
		{"3-1-1", Captured, "[11-1-1 1-1-5 2-1-1 3-1-1]"},
		{"4-1-1", Captured, "[11-1-1 1-1-5 2-1-1 3-1-1 4-1-1]"},
		{"u:tag:1", Captured, "[11-1-1 1-1-5 2-1-1 3-1-1 4-1-1 u:tag:1]"},
		{"u:1", Captured, "[11-1-1 1-1-5 2-1-1 3-1-1 4-1-1 u:tag:1 u:1]"},
		{"2-1-2", Captured, "[11-1-1 1-1-5 3-1-1 4-1-1 u:tag:1 u:1 2-1-2]"},
	} {
		commit(&l, step.gtid, step.kind)
		f := Parse(l.String())
		var got []string
		for _, txn := range f.Txns {
			got = append(got, txn.GTID)
		}
		if fmt.Sprint(got) != step.want || f.File != file || f.Offset != 400 || !f.Verified {
			t.Errorf("after %s: got %q, want %s", step.gtid, l.String(), step.want)
		}
	}
}

// The fingerprint of a stream with many sources has each one's last transaction, and stays small.
func TestLog_ManySources(t *testing.T) {
	var l Log
	l.SetFile(file)
	const sources = 300
	last := map[int]string{}
	for i := range 1500 {
		domain := min(i, i*i%sources)
		last[domain] = fmt.Sprintf("%d-1-%d", domain, i+1)
		commit(&l, last[domain], Captured)
		if i%97 != 0 {
			continue
		}
		for _, text := range []string{l.String(), l.WithoutFile()} {
			f := Parse(text)
			var got []string
			for _, txn := range f.Txns {
				got = append(got, txn.GTID)
			}
			slices.Sort(got)
			if !slices.Equal(got, slices.Sorted(maps.Values(last))) || f.Verified != (f.File == file) {
				t.Fatalf("after %d commits: got %q", i+1, text)
			}
			if size := len(f.String()); len(text) > size*3/2 {
				t.Fatalf("after %d commits: got %d bytes for a fingerprint of %d", i+1, len(text), size)
			}
		}
	}
}

func TestLog_OffsetAppliesToOneFile(t *testing.T) {
	var l Log
	l.Resume(Fingerprint{File: "1 900 server  binlog.000001", Txns: []Txn{{GTID: "0-1-1"}}, Verified: true, Offset: 400}.String())
	l.SetFile(file)
	if Parse(l.String()).Offset != 400 {
		t.Errorf("got %q, want the resumed offset", l.String())
	}
	l.Begin("0-1-2", 0, 500) // a crash truncates it
	l.SetFile("2 0 server  binlog.000002")
	l.Commit()
	if f := Parse(l.String()); f.Offset != 0 || len(f.Txns) != 1 {
		t.Errorf("got %q, want no offset", l.String())
	}
}

func TestLog_SharesAllocations(t *testing.T) {
	var l Log
	l.SetFile(file)
	commit(&l, "0-1-1", Captured)
	first := l.String()
	allocations := testing.AllocsPerRun(10, func() {
		for range 1000 {
			commit(&l, "0-1-2", Captured)
		}
	})
	if allocations > 10 {
		t.Errorf("got %v allocations for 1000 transactions, want at most 10", allocations)
	}
	if want := file + "\n0-1-1 2 0 10 0\n@190"; first != want {
		t.Errorf("the first fingerprint is %q, want %q", first, want)
	}
}

func TestTxn_MatchesEvent(t *testing.T) {
	event := func(seconds uint32, fill byte) *Txn {
		var txn Txn
		txn.SetEvent(Captured, seconds, append(bytes.Repeat([]byte{fill}, checksumBytes), byte(seconds)))
		return &txn
	}
	for _, c := range []struct {
		other *Txn
		want  [3]bool // by Tolerance
	}{
		{event(5, 1), [3]bool{true, true, true}},
		{event(5, 2), [3]bool{false, true, true}},
		{event(4, 1), [3]bool{false, true, true}},
		{event(6, 1), [3]bool{false, false, true}},
		{event(6, 2), [3]bool{}},
	} {
		for tolerance, want := range c.want {
			if got := event(5, 1).MatchesEvent(c.other, Tolerance(tolerance)); got != want {
				t.Errorf("%+v with tolerance %d: got %v", c.other, tolerance, got)
			}
		}
	}
}

func TestTxn_MatchesEventWithAnotherCommitTime(t *testing.T) {
	other := &Txn{Kind: Uncaptured, Micros: 2, Seconds: 5}
	for seconds, want := range map[uint32][3]bool{5: {false, true, true}, 4: {}, 6: {}, 0: {false, false, true}} {
		for tolerance := range want {
			if got := (&Txn{Kind: Uncaptured, Micros: 1, Seconds: seconds}).MatchesEvent(other, Tolerance(tolerance)); got != want[tolerance] {
				t.Errorf("second %d with tolerance %d: got %v", seconds, tolerance, got)
			}
		}
	}
}

func TestLog_ComparesXACommit(t *testing.T) {
	var l Log
	l.SetFile("file")
	l.Begin("0-1-1", 0, 4)
	l.AddEvent(Captured, 100, nil)
	l.Commit()
	l.Begin("0-1-2", 0, 8)
	l.AddEvent(Empty, 101, nil)
	l.AddHidden()
	l.Commit()
	txns := Parse(l.String()).Txns
	if len(txns) != 2 {
		t.Fatalf("got %+v, want the branch and its commit", txns)
	}
	for other, want := range map[Txn]bool{{}: false, {Seconds: 101}: false, {Seconds: 200}: true, {Kind: Uncaptured, Seconds: 101}: true} {
		if got := !txns[1].MatchesEvent(&other, Replicated) && txns[1].Conflicts(&other); got != want {
			t.Errorf("differs from %+v: %t, want %t", other, got, want)
		}
	}
}

// A stored checksum must not reveal a column, even if the rest of the row is known.
func TestTxn_ChecksumHidesValues(t *testing.T) {
	values := map[any]int{}
	for value := range 1 << 16 {
		var txn Txn
		txn.SetEvent(Captured, 5, append(make([]byte, 12), byte(value), byte(value>>8)))
		values[txn.Checksum]++
	}
	for checksum, n := range values {
		if n < 256 {
			t.Fatalf("only %d values of a SMALLINT have checksum %x", n, checksum)
		}
	}
}

func BenchmarkLog(b *testing.B) {
	for _, retired := range []int{0, 3, 100} {
		b.Run(fmt.Sprint("retired=", retired), func(b *testing.B) {
			var l Log
			l.SetFile("1700000000 0 aaaaaaaa-0000-0000-0000-000000000001  binlog.000001")
			for i := range retired {
				commit(&l, fmt.Sprintf("bbbbbbbb-0000-0000-0000-%012d:123456789", i), Captured)
			}
			b.ReportAllocs()
			for b.Loop() {
				l.Begin("aaaaaaaa-0000-0000-0000-000000000001:123456789", 1700000000000000, 1<<29)
				l.AddEvent(Captured, 1700000000, nil)
				l.Commit()
			}
		})
	}
}
