package pulsar

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/test/env/fuzztest"
)

// crashModel is one partition and a stream of changes, which are numbered from 0.
type crashModel struct {
	*rand.Rand
	lossy    bool     // read-back may miss old entries or exceed its budget
	keys     []string // by change
	entries  [][]int
	position int
	stored   string
}

// runSession sends the changes up to end in key-based batches, and commits some of them.
func (m *crashModel) runSession(end int, crash bool) {
	bookmarks, _ := parseBookmarks(m.stored)
	var budget atomic.Int64
	budget.Store(1000)
	start := int(bookmarks.partitions[0].entry)
	if m.lossy && m.IntN(2) == 0 {
		start += m.IntN(len(m.entries) - start + 1)
		budget.Store(m.Int64N(20))
	}
	found := newReplay(&budget)
	for _, c := range slices.Concat(m.entries[start:]...) {
		found.add(m.keys[c], strconv.Itoa(c), c < m.position)
	}
	s, part := &sink{Target: Target{Logger: zap.NewNop()}}, &partition{replay: found}
	to := &topic{replaying: []*partition{part}}
	before, batches, sent := len(m.entries), map[string]int{}, map[int]*pending{}
	for c := m.position; c < end; c++ {
		p := &pending{partition: part}
		p.message.Key = m.keys[c]
		if s.skip(p, &batchOf(change(m.keys[c], c)).Records[0], to) {
			continue
		}
		if m.IntN(5) == 0 {
			clear(batches)
		}
		at, open := batches[m.keys[c]]
		if !open {
			at, m.entries = len(m.entries), append(m.entries, nil)
		}
		batches[m.keys[c]], m.entries[at] = at, append(m.entries[at], c)
		p.entry.entry, sent[c] = int64(at), p
	}
	if !crash {
		return
	}
	m.entries = m.entries[:before+m.IntN(len(m.entries)-before+1)]
	for _, p := range sent {
		p.done.Store(int(p.entry.entry) < len(m.entries))
	}
	now := time.Now()
	for ; m.position < end && m.IntN(4) > 0; m.position++ {
		if p := sent[m.position]; p != nil && !p.done.Load() {
			break
		} else if p != nil && p.movesBookmark {
			bookmarks.advance(0, p.entry)
		}
		delete(sent, m.position)
	}
	for _, p := range sent {
		s.queue.link(p)
	}
	m.stored = bookmarks.checkpoint(now, timeBookmark{time: now}, s.queue.acknowledged)
}

func TestReplay_CrashModel(t *testing.T) {
	const changes = 16
	for seed := range uint64(2000) {
		m := crashModel{Rand: rand.New(rand.NewPCG(seed, 0)), lossy: seed%2 == 1, stored: new(bookmarks).encode()}
		want, got := map[string][]int{}, map[string][]int{}
		for c := range changes {
			key := strconv.Itoa(m.IntN(3))
			m.keys, want[key] = append(m.keys, key), append(want[key], c)
		}
		for range 4 {
			m.runSession(m.position+m.IntN(changes-m.position+1), true)
		}
		m.runSession(changes, false)
		for _, c := range slices.Concat(m.entries...) {
			got[m.keys[c]] = append(got[m.keys[c]], c)
		}
		for key, want := range want {
			all := got[key]
			if m.lossy {
				all = slices.Compact(slices.Sorted(slices.Values(all)))
			}
			if !slices.Equal(all, want) || got[key][len(got[key])-1] != want[len(want)-1] {
				t.Fatalf("seed %d: key %s has the changes %v, want %v", seed, key, got[key], want)
			}
		}
	}
}

func TestReplay_RequiresKeyAndOrder(t *testing.T) {
	var budget atomic.Int64
	budget.Store(2)
	r := newReplay(&budget)
	r.add("a", "1", false)
	r.add("b", "2", false)
	r.add("c", "3", false)
	skip := func(key, id string) bool {
		skipped, _ := r.skip(digestChange(key, id))
		return skipped
	}
	if skip("b", "1") {
		t.Error("skipped an id that was found with another key")
	}
	if skip("a", "") || skip("a", "1") {
		t.Error("skipped a snapshot row or the change after it")
	}
	if skip("c", "3") || !r.overflow {
		t.Error("the budget was exceeded")
	}
}

func TestBookmarks_Bounded(t *testing.T) {
	now, none := time.Unix(1_800_000_000, 0), new(queue).acknowledged
	m := bookmarks{partitions: map[partitionID]bookmark{}}
	for i := range 5000 {
		m.advance(partitionID(hashName(strconv.Itoa(i))), entryID{1 << 30, 50_000})
	}
	busy := partitionID(hashName("77"))
	m.advance(busy, entryID{1 << 30, 50_001})
	text := m.checkpoint(now, timeBookmark{time: now}, none)
	if got, ok := parseBookmarks(text); !ok || len(text) > 4096 || got.partitions[busy].entry != 50_001 || !got.since.time.Equal(now) {
		t.Errorf("%d bytes, valid %v, since %v, latest partition %v", len(text), ok, got.since, got.partitions[busy])
	}
	for _, text := range []string{"", "!", "AQ", "AgA", "AYA", "AQAA"} {
		if _, ok := parseBookmarks(text); ok {
			t.Errorf("accepted %q", text)
		}
	}
}

func FuzzParseBookmarks(f *testing.F) {
	fuzztest.Run(f, func(t *testing.T, text string) {
		t.Helper()
		m, _ := parseBookmarks(text)
		if again, ok := parseBookmarks(m.encode()); !ok || again.since.session != m.since.session || len(again.partitions) != min(len(m.partitions), maxBookmarks) {
			t.Errorf("%+v became %+v", m, again)
		}
	}, (&bookmarks{endedBy: 3, partitions: map[partitionID]bookmark{1 << 60: {entryID{5, 300}, 1}, 2: {}}}).encode())
}
