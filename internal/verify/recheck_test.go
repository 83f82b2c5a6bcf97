package verify

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/decide"
)

func newIdleModel() *model { return &model{random: rand.New(rand.NewPCG(1, 1)), commit: func() {}} }

// A resumed run and a repair start with candidates whose records may have been superseded.
func TestRecheck_SupersededRecordsProveNothing(t *testing.T) {
	m, path := newIdleModel(), filepath.Join(t.TempDir(), "t")
	wantFindings := func(want map[int]Outcome) {
		t.Helper()
		if got, err := m.verify(t, path, 1<<10); err != nil || !maps.Equal(got, want) {
			t.Fatalf("got %v and error %v, want %v", got, err, want)
		}
	}
	m.table[0], m.table[1] = 2, 2
	m.produce(modelRecord(1, 1), modelRecord(2, 1))
	wantFindings(map[int]Outcome{0: Missing, 1: Different, 2: Extra})

	m.produce(modelRecord(0, 2), modelRecord(1, 2), modelRecord(2, 2))
	m.compact(2, 2)
	m.table[0], m.table[1] = 0, 1
	wantFindings(map[int]Outcome{0: Extra, 1: Different, 2: Extra})
}

// seekCounter counts the offsets that lie within the reads of a topic.
type seekCounter struct {
	*model
	spanned int64
}

func (s *seekCounter) readAt(ctx context.Context, partition int32, offsets []int64, visit func(*record) error) error {
	s.spanned += offsets[len(offsets)-1] - offsets[0]
	return s.model.readAt(ctx, partition, offsets, visit)
}

// recheckAll returns the findings of a comparison.
func recheckAll(t *testing.T, c *comparison) (found []*observation) {
	t.Helper()
	c.meter, c.path, c.bufferBytes = &meter{}, filepath.Join(t.TempDir(), "t"), 1<<10
	candidates, err := c.findCandidates(t.Context())
	check(t, err)
	defer candidates.Close()
	check(t, c.recheck(t.Context(), candidates, &c.scanned.Topic.Position, func(o *observation) error {
		found = append(found, o)
		return nil
	}))
	return found
}

func TestRecheck_ReadsDuplicatesInOrder(t *testing.T) {
	m := &seekCounter{model: newIdleModel()}
	for partition := range int32(modelPartitions) {
		for _, id := range m.random.Perm(modelKeys) {
			r := modelRecord(id, 1)
			m.table[id], r.Partition, r.size = 1, partition, maxBatchBytes/12
			m.produce(r)
		}
	}
	found := recheckAll(t, &comparison{table: m, topic: m, barrier: m.barrier})
	if limit := minRounds * countOffsets(nil, m.end[:]); len(found) != modelKeys || m.spanned > limit {
		t.Errorf("found %d keys in %d offsets, want %d in at most %d", len(found), m.spanned, modelKeys, limit)
	}
}

func TestRecheck_KeepsOnlyTheListedValues(t *testing.T) {
	m := newIdleModel()
	for id := range modelKeys {
		m.table[id] = 2
		m.produce(modelRecord(id, 1))
	}
	found := recheckAll(t, &comparison{table: m, topic: m, barrier: m.barrier, maxValues: 3})
	for i := range modelKeys {
		if d := found[i].result.Columns[0]; d.Column != "v" || (d.Table != "") != (i < 3) {
			t.Errorf("finding %d contains %+v", i, d)
		}
	}
}

func TestRecheck_RevealingDelete(t *testing.T) {
	for name, c := range map[string]struct {
		row       uint64
		next      compare.Kind // the record after the delete, which is in partition 0
		partition int32
		want      string // the outcome, and the partitions of the records to repair
	}{
		"replaced by another table": {0, compare.Foreign, 0, ""},
		"another table elsewhere":   {0, compare.Foreign, 1, "different 0"},
		"equal row elsewhere":       {1, compare.Live, 1, "unknown"},
		"different row elsewhere":   {2, compare.Live, 1, "different 1"},
		"row with only deletes":     {1, compare.Revealing, 1, "missing"},
	} {
		m, first, next := newIdleModel(), modelRecord(0, 0), modelRecord(0, 1)
		m.table[0], first.kind, next.kind, next.Partition = c.row, compare.Revealing, c.next, c.partition
		m.produce(first, next)
		var got []byte
		for _, o := range recheckAll(t, &comparison{table: m, topic: m, barrier: m.barrier}) {
			v := new(circumstances).classify(o)
			got = fmt.Append(got, v.outcome)
			for _, r := range o.repairTargets() {
				if decide.Writable.Has(v.class) {
					got = fmt.Append(got, " ", r.Partition)
				}
			}
		}
		if string(got) != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
