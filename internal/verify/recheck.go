package verify

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
	"cdcd/retry"
	"cdcd/snapshot"
)

const (
	// A finding needs one round after a fresh scan, and otherwise two. Further rounds retry the keys that changed.
	minRounds = 2
	maxRounds = 8

	maxBatchKeys  = 2000
	maxBatchBytes = 4 << 20
)

// recheck calls report once for each candidate that is still not correct. The candidates reflect
// the topic up to position, which it advances. It closes their sorter to release its memory.
func (c *comparison) recheck(ctx context.Context, candidates *spill.Sorter, position *topic.Offsets, report func(*observation) error) error {
	for n := 1; candidates.Len() > 0; n++ {
		if n > minRounds {
			if err := retry.Sleep(ctx, c.retryDelay<<(n-minRounds-1)); err != nil {
				return err
			}
		}
		r := round{comparison: c, report: report, first: n == 1, final: n == maxRounds, filter: newKeyFilter(candidates.Len())}
		remaining := c.newSorter()
		defer remaining.Close() //nolint:gocritic // at most maxRounds
		if err := r.run(ctx, candidates, position, remaining); err != nil {
			return err
		}
		candidates.Close()
		candidates = remaining
	}
	return nil
}

// round rereads the candidates. It reports those that the scan or the previous round has settled, and joins
// the others with the topic's new records. Its join uses the form [compare.Decoded].
type round struct {
	*comparison
	report       func(*observation) error
	first, final bool

	entries   entryWriter
	filter    keyFilter
	aliases   bool
	needsScan bool
}

func (r *round) run(ctx context.Context, candidates *spill.Sorter, position *topic.Offsets, remaining *spill.Sorter) error {
	r.entries.Sorter = r.newSorter()
	defer r.entries.Close()
	end, err := r.topic.endOffsets(ctx)
	if err != nil {
		return err
	}
	if err := r.observeAll(ctx, candidates); err != nil || r.entries.Len() == 0 {
		return err
	}
	if r.needsScan {
		if err := r.scanForCandidates(ctx); err != nil {
			return err
		}
	}
	if err := r.catchUp(ctx, position, func(found *record) error { return r.addRecord(ctx, found) }); err != nil {
		return err
	}
	in := joinInput{sorters: []*spill.Sorter{r.entries.Sorter}, ends: []topic.Offsets{end}, aliases: r.aliases, recheck: true}
	return r.join(ctx, in, remaining)
}

func (r *round) observeAll(ctx context.Context, candidates *spill.Sorter) error {
	duplicates := r.newSorter()
	defer duplicates.Close()
	if err := r.rereadDuplicates(ctx, candidates, duplicates); err != nil {
		return err
	}
	var batch []*observation
	var previous []byte // the entry of the batch's last candidate
	var size int
	err := r.merge(ctx, Rechecking, func(entry []byte) error {
		if rest, ok := bytes.CutPrefix(entry, previous); ok && len(batch) > 0 {
			o := batch[len(batch)-1]
			o.live = append(o.live, parseDuplicate(rest))
			return nil
		}
		if len(batch) >= maxBatchKeys || size >= maxBatchBytes {
			if err := r.decideBatch(ctx, batch); err != nil {
				return err
			}
			batch, size = nil, 0
		}
		o := &observation{}
		o.before.parse(entry)
		if r.first && r.scanned.stale {
			o.before.settled = false
		}
		batch, previous = append(batch, o), append(previous[:0], entry...)
		size += len(entry)
		for _, last := range o.before.last {
			size += int(last.size)
		}
		return nil
	}, candidates, duplicates)
	if err != nil {
		return err
	}
	return r.decideBatch(ctx, batch)
}

func (r *round) decideBatch(ctx context.Context, batch []*observation) error {
	err := r.observe(ctx, batch)
	// The report lists the first findings, so these must be the ones with values.
	slices.SortStableFunc(batch, func(a, b *observation) int { return cmp.Compare(boolByte(b.hasValues), boolByte(a.hasValues)) })
	for _, o := range batch {
		if r.first && o.lookup == nil { // the scan misses a row that moves within the table, perhaps without a record
			o.before.settled = false
		}
		switch {
		case err != nil:
			return err
		// If either side has changed, a newer record may have superseded the one that matches.
		case o.equal() && (o.unchanged() || r.final):
		case o.confirmed() || r.final:
			err = r.report(o)
		default:
			err = r.addCandidate(ctx, o)
		}
	}
	return err
}

// addCandidate adds the entries of a candidate to this round's join.
func (r *round) addCandidate(ctx context.Context, o *observation) error {
	r.needsScan = r.needsScan || (o.lookup == nil && len(o.live) > 0)
	if o.row != nil {
		if err := r.addRow(o.row); err != nil {
			return err
		}
	}
	for _, last := range o.before.last {
		if last.live() {
			continue
		}
		if err := r.entries.writeRecord(o.before.key, &last); err != nil {
			return err
		}
	}
	for _, live := range o.live {
		if err := r.topic.decode(ctx, live); err != nil {
			return err
		}
		// The record's own key differs from the candidate's if the join has resolved an alias.
		if live.key != o.before.key {
			if err := r.markKey(live.key, o); err != nil {
				return err
			}
		}
		if err := r.entries.writeRecord(live.key, &live.recordDigest); err != nil {
			return err
		}
	}
	return r.markKey(o.before.key, o)
}

func (r *round) markKey(key keyHash, o *observation) error {
	r.filter.add(key)
	return r.entries.writeMark(key, o.unchanged())
}

func (r *round) addRow(found *row) error {
	r.filter.add(found.key)
	r.filter.add(found.snapshotKey)
	r.aliases = r.aliases || found.hasAlias()
	return r.entries.writeRow(found)
}

func (r *round) addRecord(ctx context.Context, found *record) error {
	if !found.affectsKey() || !r.filter.mayContain(found.key) {
		return nil
	}
	if err := r.topic.decode(ctx, found); err != nil {
		return err
	}
	return r.entries.writeRecord(found.key, &found.recordDigest)
}

// scanForCandidates searches the whole table for keys that cannot be mapped to columns.
func (r *round) scanForCandidates(ctx context.Context) error {
	estimate, err := r.table.estimateRows(ctx)
	if err != nil {
		return err
	}
	r.meter.startStep(Rechecking, 0, estimate)
	var after snapshot.Key
	for {
		after, err = r.table.readRange(ctx, after, true, func(found *row) error {
			r.meter.done.Add(1)
			if found.rejection != nil || (!r.filter.mayContain(found.key) && !r.filter.mayContain(found.snapshotKey)) {
				return nil
			}
			found.values = r.table.decodeValues(found)
			return r.addRow(found)
		})
		if err != nil || after == nil {
			return err
		}
	}
}

// keyFilter is a Bloom filter with one hash function. It keeps most other keys out of a round.
type keyFilter []uint64

func newKeyFilter(keys int64) keyFilter { return make(keyFilter, min(keys+1<<8, 1<<19)) }

func (f keyFilter) locate(key keyHash) (word *uint64, bit uint64) {
	hash := xxhash.Sum64(key[:])
	return &f[hash/64%uint64(len(f))], 1 << (hash % 64)
}

func (f keyFilter) add(key keyHash) {
	word, bit := f.locate(key)
	*word |= bit
}

func (f keyFilter) mayContain(key keyHash) bool {
	word, bit := f.locate(key)
	return *word&bit != 0
}
