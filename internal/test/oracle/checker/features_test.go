package checker

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// featureScript has one transaction on a contract's table. It returns the correct records: an
// insert with a stored value, an update and a dead letter.
func featureScript(t *testing.T) (*script, []entry) {
	t.Helper()
	s := newScript(t)
	s.source.tables[0].Contract, s.source.tables[0].DeadLetters, s.source.tables[1].Topic = true, "letters", ""
	s.log.addPartition(extent{topic: "letters", stable: math.MaxInt64}, 0)
	s.txn(1, ins("a", 1, 10), upd("a", 1, 10, 11), ins("a", 2, 0), ins("b", 1, 1))
	s.source.changes[2].op, s.source.changes[2].after = rejected, s.image.hash([]byte(`{"id":2}`))
	e := only(1, 0, 1, 2)(s)
	storeValue(t, &e[0], `{"type":"Created","data":{"id":1,"v":10},"previous":null}`)
	e[1].raw.value = []byte(`{"type":"Updated","data":{"id":1,"v":11},"previous":{"id":1,"v":10}}`)
	e[2].part, e[2].raw.value = statePartition+1, []byte(`{"table":"a","contract":"it.d.a","key":{"id":2}}`)
	return s, e
}

func storeValue(t *testing.T, e *entry, value string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "value")
	if err := os.WriteFile(path, []byte(value), 0o600); err != nil {
		t.Fatal(err)
	}
	e.raw.value = []byte("file://" + path)
	e.raw.headers = append(e.raw.headers[:2], rawHeader{"cdcd.reference", fmt.Appendf(nil, "size=%d,sha256=%x", len(value), sha256.Sum256([]byte(value)))})
}

func TestFeatures_FaultsAreDetected(t *testing.T) {
	type edit func([]entry) []entry
	check := func(damage edit) *Report {
		s, records := featureScript(t)
		s.commit(func(*script) []entry { return damage(records) }, at(1, 1, 1))
		s.log.finishReading()
		h := s.buildHistory()
		h.tables = []finalTable{{s.sum(&[2]int{1, 11}): {count: 1}}, nil}
		return h.checkInvariants(s.decided, true)
	}
	pick := func(indexes ...int) edit {
		return func(e []entry) (out []entry) {
			for _, i := range indexes {
				out = append(out, e[i])
			}
			return out
		}
	}
	replace := func(i int, from, to string) edit {
		return func(e []entry) []entry {
			e[i].raw.value = bytes.Replace(e[i].raw.value, []byte(from), []byte(to), 1)
			return e
		}
	}
	if r := check(slices.Clone); !r.OK() || r.DeadLetters != 1 || r.LargeValues != 1 || r.Records != 2 {
		t.Fatalf("correct records: %+v", r)
	}
	f := func(name string, want Invariant, damage edit) {
		t.Helper()
		if r := check(damage); r.Counts[want] == 0 {
			t.Errorf("%s: got %v, want %s", name, r.Violations, want)
		}
	}
	f("lost event", Loss, pick(1, 2))
	f("repeated event", Duplicate, pick(0, 1, 1, 2))
	f("reordered events", Order, pick(1, 0, 2))
	f("wrong field", Loss, replace(1, "10", "12"))
	f("extra field", Loss, replace(1, "11", `11,"extra":1`))
	f("lost letter", Loss, pick(0, 1))
	f("repeated letter", Duplicate, pick(0, 1, 2, 2))
	f("letter with another key", Loss, replace(2, "2", "3"))
	f("letter of another contract", Loss, replace(2, "it.d.a", "other"))
	f("letter of the change topic", Loss, replace(2, "it.d.a", ""))
	f("letter for a valid row", Loss, func(e []entry) []entry {
		e[1].part, e[1].raw.value = e[2].part, e[2].raw.value
		return e
	})
	f("published poison row", Loss, func(e []entry) []entry {
		e[2].part, e[2].raw.value = 0, []byte(`{"type":"Created","data":{"id":2,"v":0}}`)
		return e
	})
	f("missing object", Loss, replace(0, "/value", "/missing"))
	f("wrong checksum", Loss, func(e []entry) []entry {
		e[0].raw.headers[2].value[20]++
		return e
	})
	f("object of another row", Loss, func(e []entry) []entry {
		storeValue(t, &e[0], `{"type":"Created","data":{"id":1,"v":9}}`)
		return e
	})
}
