package binlog

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"

	"cdcd/event"
)

// savepointHistory is one transaction with a savepoint of its own name before each insert.
func savepointHistory(n int, rollBack bool) *history {
	h := mysqlHistory().gtid(1).begin()
	for i := range n {
		h.query(fmt.Sprintf("SAVEPOINT `s%07d`", i)).insert("t", i)
		if rollBack && i%2 == 1 {
			h.query(fmt.Sprintf("ROLLBACK TO `S%07d`", i))
		}
	}
	return h.xid()
}

// countRowsEvents reads the first transaction of a history.
func countRowsEvents(t testing.TB, h *history) (n int) {
	t.Helper()
	r := of(h).open(t)
	for {
		item, err := r.next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		switch item.(type) {
		case *event.Rows:
			n++
		case event.Commit:
			return n
		}
	}
}

// TestReader_ManySavepoints compares the CPU time of one long transaction with that of the
// same savepoints in short ones. Quadratic work makes it 20 times larger.
func TestReader_ManySavepoints(t *testing.T) {
	const total, parts = 40_000, 40
	cost := func(n, times int) time.Duration {
		h, before := savepointHistory(n, true), cpuTime(t)
		for range times {
			if got := countRowsEvents(t, h); got != n/2 {
				t.Fatalf("%d rows events, want %d", got, n/2)
			}
		}
		return cpuTime(t) - before
	}
	if short, long := cost(total/parts, parts), cost(total, 1); long > 10*short {
		t.Errorf("one transaction takes %s of CPU, %d short ones take %s", long, parts, short)
	}
}

func TestMarks(t *testing.T) {
	var m savepointList
	f := func(name string, want int64) {
		t.Helper()
		if at, err := m.rollbackTo(name); (want < 0 && !errors.Is(err, ErrSavepoint)) || (want >= 0 && (err != nil || at != want)) {
			t.Errorf("back(%q) = %d, %v, want %d", name, at, err, want)
		}
	}
	f("a", -1)
	for at, name := range []string{"a", "b", "c", "A", "d"} {
		m.set(name, int64(at))
	}
	f("a", 3)
	f("d", -1)
	f("C", 2)
	f("a", -1)
	f("b", 1)
}

func BenchmarkReader_Savepoints(b *testing.B) {
	h := savepointHistory(40_000, false)
	for b.Loop() {
		countRowsEvents(b, h)
	}
}

// cpuTime returns the CPU time of the process, which other processes do not affect.
func cpuTime(t testing.TB) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// The server treats é and e as one name. Returning to the first savepoint would drop rows that it keeps.
func TestMarks_NamesThatDifferByAnAccent(t *testing.T) {
	var m savepointList
	m.set("é", 1)
	if at, err := m.rollbackTo("É"); at != 1 || err != nil {
		t.Errorf("one name: %d, %v", at, err)
	}
	m.set("e", 2)
	if at, err := m.rollbackTo("é"); !errors.Is(err, ErrSavepoint) {
		t.Errorf("two names: %d, %v, want ErrSavepoint", at, err)
	}
}

func TestSavepointName_Quotes(t *testing.T) {
	for quoted, want := range map[string]string{"a": "a", "`a\"``b`": "a\"`b", "\"a`b\"": "a`b", `"a ""b"`: `a "b`} {
		if got := savepointName("ROLLBACK TO " + quoted); got != want {
			t.Errorf("%s: got %q, want %q", quoted, got, want)
		}
	}
}
