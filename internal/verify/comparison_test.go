package verify

import (
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
)

// newModel returns a model after its snapshot, and the faults in the keys that do not change.
func newModel(seed uint64) (*model, map[int]Outcome) {
	random := rand.New(rand.NewPCG(seed, 0))
	m := &model{random: random, commit: func() {}, changes: 1 << random.IntN(5) / 2, compacts: seed%3 > 0, unmappable: seed%5 == 0}
	faults := map[int]Outcome{}
	for id := range modelKeys {
		m.table[id] = m.newValue()
		r := modelRecord(id, ^m.table[id])
		if id%2 == 0 {
			m.hot = append(m.hot, id)
			m.produce(r)
			continue
		}
		if m.aliased[id] = seed%2 == 0 && random.IntN(3) == 0; m.aliased[id] {
			r.key, r.encoding = modelKey(id, true), 2
		}
		if fault := m.injectFault(id, r); fault != "" {
			faults[id] = fault
		}
	}
	return m, faults
}

// injectFault publishes a random history of a key, given its correct record.
func (m *model) injectFault(id int, r record) Outcome {
	other, tombstone := r, r
	tombstone.kind = modelRecord(id, 0).kind
	switch m.random.IntN(10) {
	case 0:
		return Missing
	case 1:
		m.produce(r, tombstone)
		return Missing
	case 2:
		m.produce(tombstone, r)
		m.table[id] = 0
		return Extra
	case 3:
		other.value = m.newValue()
		m.produce(r, other)
		return Different
	case 4:
		other.key, other.encoding = modelKey(id, false), 1
		m.produce(r, other)
		return Duplicate
	case 5:
		other.Partition = (r.Partition + 1) % modelPartitions
		m.produce(r, other)
		return Duplicate
	case 6:
		tombstone.encoding = 1
		m.produce(r, tombstone)
		m.table[id] = 0
		return Extra
	case 7:
		other.encoding = 1
		m.produce(r, tombstone, other)
	default:
		m.produce(r)
	}
	return ""
}

func (m *model) verify(t *testing.T, path string, bufferBytes int) (map[int]Outcome, error) {
	t.Helper()
	c := &comparison{table: m, topic: m, barrier: m.barrier, meter: &meter{}, path: path, bufferBytes: bufferBytes}
	candidates, err := c.findCandidates(t.Context())
	if err != nil {
		return nil, err
	}
	defer candidates.Close()
	found := map[int]Outcome{}
	return found, c.recheck(t.Context(), candidates, &c.scanned.Topic.Position, func(o *observation) error {
		key := o.lookup
		if key == nil {
			key = o.live[0].raw.Key
		}
		if found[int(key[0])] != "" {
			t.Errorf("key %d was reported twice", key[0])
		}
		found[int(key[0])] = new(circumstances).classify(o).outcome
		return nil
	})
}

func TestComparison_FindsExactlyTheFaults(t *testing.T) {
	seeds := uint64(600)
	if os.Getenv("CDCD_TEST_ALL") != "" {
		seeds *= 50
	}
	dir := filepath.Join(t.TempDir(), "work")
	for seed := range seeds {
		if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
			t.Fatal(err)
		}
		m, want := newModel(seed)
		bufferBytes := 1 << (10 + seed%7)
		m.failAfter = m.random.IntN(100)
		got, err := m.verify(t, dir+"/t", bufferBytes)
		if errors.Is(err, errInterrupted) {
			for range 20 {
				_ = m.barrier(t.Context())
			}
			got, err = m.verify(t, dir+"/t", bufferBytes)
		}
		// Compaction can remove every matching record of a key that keeps changing.
		maps.DeleteFunc(got, func(id int, o Outcome) bool { return o == Unknown && m.compacts && slices.Contains(m.hot, id) })
		if err != nil || !maps.Equal(got, want) {
			t.Fatalf("seed %d: error %v\ngot  %v\nwant %v", seed, err, got, want)
		}
	}
}

func TestComparison_ResumesWithoutRereading(t *testing.T) {
	path := filepath.Join(t.TempDir(), "t")
	m := newIdleModel()
	m.failAfter = 24
	for id := range modelKeys {
		m.table[id] = m.newValue()
		m.produce(modelRecord(id, m.table[id]))
	}
	if _, err := m.verify(t, path, 1<<10); !errors.Is(err, errInterrupted) {
		t.Fatalf("got %v", err)
	}
	for range 2 {
		if found, err := m.verify(t, path, 1<<10); err != nil || len(found) > 0 || m.rowsRead >= modelKeys+8 {
			t.Fatalf("got %v and error %v after reading %d rows", found, err, m.rowsRead)
		}
	}
}

func TestComparison_YieldsWithoutRereading(t *testing.T) {
	path, m, yield := filepath.Join(t.TempDir(), "t"), newIdleModel(), make(chan struct{})
	close(yield)
	for id := range modelKeys {
		m.table[id] = m.newValue()
		m.produce(modelRecord(id, m.table[id]))
	}
	m.table[3] = m.newValue()
	for want := 8; want <= modelKeys; want += 8 { // each run reads one range
		c := &comparison{table: m, topic: m, barrier: m.barrier, meter: &meter{}, path: path, bufferBytes: 1 << 10, yield: yield}
		if _, err := c.findCandidates(t.Context()); !errors.Is(err, ErrYielded) || m.rowsRead != want {
			t.Fatalf("got the error %v after %d rows, want %d", err, m.rowsRead, want)
		}
	}
	if found, err := m.verify(t, path, 1<<10); err != nil || !maps.Equal(found, map[int]Outcome{3: Different}) || m.rowsRead > modelKeys+2 {
		t.Errorf("got %v and the error %v after %d rows", found, err, m.rowsRead)
	}
}

// BenchmarkJoin spills and joins a row and its record.
func BenchmarkJoin(b *testing.B) {
	c := &comparison{meter: &meter{}, path: filepath.Join(b.TempDir(), "t"), bufferBytes: sorterBytes}
	rows, records, candidates := entryWriter{Sorter: c.newSorter()}, entryWriter{Sorter: c.newSorter()}, c.newSorter()
	defer rows.Close()
	defer records.Close()
	r := row{rowDigest: rowDigest{lookup: make([]byte, 8)}}
	for range b.N {
		binary.BigEndian.PutUint64(r.key[:], rand.Uint64())
		r.snapshotKey = r.key
		if err := errors.Join(rows.writeRow(&r), records.writeRecord(r.key, &recordDigest{})); err != nil {
			b.Fatal(err)
		}
	}
	check(b, c.join(b.Context(), joinInput{sorters: []*spill.Sorter{rows.Sorter, records.Sorter}, ends: []topic.Offsets{nil}}, candidates))
}
