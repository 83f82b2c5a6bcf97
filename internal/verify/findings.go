package verify

import (
	"bytes"
	"context"
	"encoding/binary"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
)

// A comparison that may lead to a repair stores its findings as candidates. The repair and its proof then reread
// only the keys that these do not decide.
const findingsSuffix = "-findings"

// findingsState is the checkpointed state of the stored findings.
type findingsState struct {
	End topic.Offsets // follows their rows' reads and their records
}

// write describes how to repair a key that has a row, and at most one live record.
type write struct {
	class  decide.Class
	lookup rows.Key
	key    []byte // the live record's key; empty if there is none
}

func (w *write) append(b []byte) []byte {
	b = binary.AppendUvarint(append(b, byte(w.class)), uint64(len(w.lookup)))
	return append(append(b, w.lookup...), w.key...)
}

// parseWrite copies b, because the keys wait in a queue.
func parseWrite(b []byte) *write {
	b = bytes.Clone(b)
	length, n := binary.Uvarint(b[1:])
	return &write{decide.Class(b[0]), b[1+n:][:length], b[1+n:][length:]}
}

// openFindings returns an empty sorter unless an earlier pass has stored the findings of this scan. A key with
// an alias can get records under another key, so such an output always needs the recheck.
func (c *comparison) openFindings(followsPlan bool) (findings *spill.Sorter, state findingsState, err error) {
	findings, _, err = c.openSorter(findingsSuffix, &state)
	if err == nil && (!followsPlan || !c.scanned.stale || c.scanned.Table.Aliases) {
		err = findings.Reset()
	}
	return findings, state, err
}

// sendWrites calls send for each finding with a write whose key has had no record since the scan. It first passes
// the others to recheck, so that the deletes of old keys precede the new keys.
func (c *comparison) sendWrites(ctx context.Context, findings *spill.Sorter, recheck func(*spill.Sorter) error, send func(*candidate, *write) error) error {
	changed, position := newKeyFilter(findings.Len()), c.scanned.Topic.Position
	err := c.catchUp(ctx, &position, func(r *record) error {
		changed.add(r.key)
		return nil
	})
	if err != nil {
		return err
	}
	c.scanned.stale = false // the filter has the keys with further records
	var finding candidate
	parseSendable := func(entry []byte) bool {
		finding.parse(entry)
		finding.settled = finding.settled && !changed.mayContain(finding.key)
		return finding.settled && len(finding.write) > 0
	}
	others := entryWriter{Sorter: c.newSorter()}
	defer others.Close()
	err = c.merge(ctx, Rechecking, func(entry []byte) error {
		if parseSendable(entry) {
			return nil
		}
		return others.write(finding.append(others.buf[:0]))
	}, findings)
	if err != nil {
		return err
	}
	if err := recheck(others.Sorter); err != nil {
		return err
	}
	return c.merge(ctx, Repairing, func(entry []byte) error {
		if !parseSendable(entry) {
			return nil
		}
		return send(&finding, parseWrite(finding.write))
	}, findings)
}

// dropRepaired joins the findings with the records that follow position, and advances it. It passes those that
// remain to recheck. As in the scan, a key is correct if such a record equals the row that was read.
func (c *comparison) dropRepaired(ctx context.Context, findings *spill.Sorter, state findingsState, position *topic.Offsets, recheck func(*spill.Sorter) error) error {
	entries, remaining := entryWriter{Sorter: c.newSorter()}, c.newSorter()
	defer entries.Close()
	defer remaining.Close()
	filter := newKeyFilter(findings.Len())
	var finding candidate
	err := c.merge(ctx, Rechecking, func(entry []byte) error {
		finding.parse(entry)
		filter.add(finding.key)
		return entries.writeCandidate(&finding)
	}, findings)
	if err != nil {
		return err
	}
	err = c.catchUp(ctx, position, func(r *record) error {
		if !r.affectsKey() || !filter.mayContain(r.key) {
			return nil
		}
		return entries.writeRecord(r.key, &r.recordDigest)
	})
	if err != nil {
		return err
	}
	if err := c.join(ctx, joinInput{sorters: []*spill.Sorter{entries.Sorter}, ends: []topic.Offsets{state.End}, recheck: true}, remaining); err != nil {
		return err
	}
	entries.Close() // releases its memory
	return recheck(remaining)
}

// liveRecords returns the record that w replaces, without its value, or nil.
func (w *write) liveRecords(of *candidate) []*record {
	location, ok := of.firstLive()
	if len(w.key) == 0 || !ok {
		return nil
	}
	return []*record{{recordDigest: recordDigest{Location: location, kind: compare.Live}, raw: &topic.Record{Key: w.key}}}
}
