package verify

import (
	"bytes"
	"context"

	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
)

// rereadDuplicates rereads each candidate's live records after the first. They are not in the
// order of the candidates, so reading them with each batch would read the topic many times.
//
// For each record that still exists, it adds an entry to found. The entry starts with its
// candidate's entry, which it therefore follows in a merge. parseDuplicate decodes the remainder.
func (c *comparison) rereadDuplicates(ctx context.Context, candidates, found *spill.Sorter) error {
	wanted := entryWriter{Sorter: c.newSorter()}
	defer wanted.Close()
	var current candidate
	err := c.merge(ctx, Rechecking, func(entry []byte) error {
		current.parse(entry)
		first, _ := current.firstLive()
		for _, r := range current.last {
			if r.live() && r.Location != first {
				if err := wanted.write(append(appendLocation(wanted.buf[:0], r.Location), entry...)); err != nil {
					return err
				}
			}
		}
		return nil
	}, candidates)
	if err != nil {
		return err
	}

	batch := map[Location][]byte{}
	flush := func() error {
		defer clear(batch)
		return readLocations(ctx, c.topic, batch, func(entry []byte, r *record) error {
			if err := c.topic.decode(ctx, r); err != nil {
				return err
			}
			return found.Add(append(append(r.append(entry), r.key[:]...), r.raw.Key...))
		})
	}
	err = c.merge(ctx, Rechecking, func(entry []byte) error {
		batch[parseLocation(entry)] = bytes.Clone(entry[locationSize:])
		if len(batch) < maxBatchKeys {
			return nil
		}
		return flush()
	}, wanted.Sorter)
	if err != nil {
		return err
	}
	return flush()
}

// parseDuplicate returns a record without its value and headers.
func parseDuplicate(b []byte) *record {
	r := &record{key: keyHash(b[recordSize:]), raw: &topic.Record{Key: bytes.Clone(b[recordSize+keySize:])}}
	r.parse(b)
	return r
}
