package spill

import (
	"bytes"
	"context"
	"slices"
)

// maxSources limits the runs that are read at once, because each needs a block of memory.
const maxSources = 256

// Merge calls visit for the entries of all sorters, in the order of bytes.Compare. An entry is
// valid only during the call. The sorters keep their entries, and visit must not add to them.
func Merge(ctx context.Context, visit func(entry []byte) error, sorters ...*Sorter) error {
	buffered := make([][partCount][]item, len(sorters))
	for i, s := range sorters {
		if s.countSpilled() > 0 {
			// The caller usually fills another sorter, which needs the memory.
			if err := s.flush(); err != nil {
				return err
			}
			s.data, s.index = nil, nil
		}
		buffered[i] = s.sortBuffer()
	}
	visitAll := func(next source) error {
		for {
			entry, ok, err := next()
			if !ok {
				return err
			}
			if err := visit(entry); err != nil {
				return err
			}
		}
	}
	for p := range partCount {
		var sources []source
		for i, s := range sorters {
			sources = append(append(sources, s.readItems(buffered[i][p])), s.readRuns(&s.parts[p])...)
		}
		if err := sorters[0].mergeAll(ctx, sources, visitAll); err != nil {
			return err
		}
	}
	return nil
}

// mergeAll passes the merged sources to read. If there are too many, it first merges some into a temporary file.
func (s *Sorter) mergeAll(ctx context.Context, sources []source, read func(source) error) error {
	if len(sources) <= maxSources {
		return read(mergeSources(ctx, sources))
	}
	merged := New(s.dir, 0)
	merged.Share = s.Share
	defer merged.Close()
	for p := &merged.parts[0]; len(sources) > maxSources; {
		n, start := min(maxSources, len(sources)-maxSources+1), p.size()
		if err := merged.appendRun(p, mergeSources(ctx, sources[:n])); err != nil {
			return err
		}
		sources = append(slices.Delete(sources, 0, n), merged.readRun(p.file, start, p.size()))
	}
	return read(mergeSources(ctx, sources))
}

// cursor is a source with its current entry.
type cursor struct {
	prefix uint64
	entry  []byte
	next   source
}

func (c *cursor) less(o *cursor) bool {
	return c.prefix < o.prefix || (c.prefix == o.prefix && bytes.Compare(c.entry, o.entry) < 0)
}

// cursorHeap is a min-heap.
type cursorHeap []*cursor

// advance moves cursor i to its next entry or removes it, and sifts the result down.
func (h cursorHeap) advance(i int) (cursorHeap, error) {
	entry, ok, err := h[i].next()
	if ok {
		h[i].entry, h[i].prefix = entry, prefixOf(entry)
	} else {
		h[i] = h[len(h)-1]
		h = h[:len(h)-1]
	}
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].less(h[child]) {
			child++
		}
		if !h[child].less(h[i]) {
			break
		}
		h[i], h[child] = h[child], h[i]
	}
	return h, err
}

func mergeSources(ctx context.Context, sources []source) source {
	heap := make(cursorHeap, len(sources))
	for i, s := range sources {
		heap[i] = &cursor{next: s}
	}
	// The first call advances every cursor, which builds the heap.
	stale := len(heap)
	return func() ([]byte, bool, error) {
		err := ctx.Err()
		for ; stale > 0 && err == nil; stale-- {
			heap, err = heap.advance(stale - 1)
		}
		if err != nil || len(heap) == 0 {
			return nil, false, err
		}
		stale = 1
		return heap[0].entry, true, nil
	}
}
