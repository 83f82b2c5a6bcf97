package verify

import (
	"context"
	"slices"

	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
)

// entryWriter adds entries to a sorter.
type entryWriter struct {
	*spill.Sorter
	buf []byte
}

func (w *entryWriter) write(entry []byte) error {
	w.buf = entry
	return w.Add(entry)
}

func (w *entryWriter) writeRow(r *row) error {
	if r.hasAlias() {
		if err := w.write(append(startEntry(w.buf, r.snapshotKey, tagAlias), r.key[:]...)); err != nil {
			return err
		}
	}
	return w.write(r.append(startEntry(w.buf, r.key, tagRow), r.key))
}

// writeMark makes a recheck's join consider a key.
func (w *entryWriter) writeMark(key keyHash, unchanged bool) error {
	return w.write(append(startEntry(w.buf, key, tagRecheck), boolByte(unchanged)))
}

// writeCandidate writes the entries from which a join has made c, and marks the key as changed.
func (w *entryWriter) writeCandidate(c *candidate) error {
	if c.hasRow {
		if err := w.write(c.row.append(startEntry(w.buf, c.key, tagRow), c.key)); err != nil {
			return err
		}
	}
	for i := range c.last {
		if err := w.writeRecord(c.key, &c.last[i]); err != nil {
			return err
		}
	}
	return w.writeMark(c.key, false)
}

func (w *entryWriter) writeRecord(key keyHash, r *recordDigest) error {
	return w.write(r.append(startEntry(w.buf, key, tagRecord)))
}

// joinInput is the result of the scan or of a round of the recheck.
type joinInput struct {
	sorters []*spill.Sorter
	ends    []topic.Offsets
	aliases bool // some entry has tagAlias
	recheck bool // ignore keys without tagRecheck
}

// join adds the keys that are not correct to candidates.
func (c *comparison) join(ctx context.Context, in joinInput, candidates *spill.Sorter) error {
	if in.aliases {
		resolved := c.newSorter()
		defer resolved.Close()
		if err := c.resolveAliases(ctx, in.sorters, resolved); err != nil {
			return err
		}
		in.sorters = []*spill.Sorter{resolved}
	}
	h := history{ends: in.ends, truncated: c.scanned.Truncated}
	out := entryWriter{Sorter: candidates}
	finishKey := func() error {
		if !in.recheck && h.isStranded() {
			c.scanned.Stranded++
		}
		if !in.recheck && slices.ContainsFunc(h.last, holdsRow) {
			c.scanned.LiveKeys++
		}
		if h.correct() || (in.recheck && !h.rechecked) {
			return nil
		}
		return out.write(h.append(out.buf[:0]))
	}
	err := c.merge(ctx, Comparing, func(entry []byte) error {
		key, tag, body := splitEntry(entry)
		if key != h.key {
			if err := finishKey(); err != nil {
				return err
			}
			h.reset(key)
		}
		if tag == tagRow && h.hasRow && !in.recheck {
			var other rowDigest
			other.parse(body, key)
			c.scanned.Collisions.addPair(h.row.lookup, other.lookup)
		}
		h.add(tag, body)
		return nil
	}, in.sorters...)
	if err != nil {
		return err
	}
	return finishKey()
}

// resolveAliases moves the entries of a row's snapshot key to its streamed key, unless the
// snapshot key is also the streamed key of another row.
func (c *comparison) resolveAliases(ctx context.Context, in []*spill.Sorter, resolved *spill.Sorter) error {
	var current, target keyHash
	out := entryWriter{Sorter: resolved}
	return c.merge(ctx, Comparing, func(entry []byte) error {
		key, tag, body := splitEntry(entry)
		if key != current {
			current, target = key, key
			if tag == tagAlias {
				target = keyHash(body)
			}
		}
		if tag == tagAlias {
			if keyHash(body) != target {
				c.scanned.Collisions.InSnapshots = true
			}
			return nil
		}
		return out.write(append(startEntry(out.buf, target, tag), body...))
	}, in...)
}

// merge is spill.Merge with progress.
func (c *comparison) merge(ctx context.Context, step Step, visit func([]byte) error, sorters ...*spill.Sorter) error {
	var total int64
	for _, s := range sorters {
		total += s.Len()
	}
	c.meter.startStep(step, 0, total)
	return spill.Merge(ctx, func(entry []byte) error {
		c.meter.done.Add(1)
		return visit(entry)
	}, sorters...)
}
