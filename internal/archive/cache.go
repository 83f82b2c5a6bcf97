package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"cdcd/event"
	"cdcd/internal/position"
)

const maxCacheBytes = 16 << 20

// entry is a header with parsed positions.
type entry struct {
	Header
	start, end point
	skipped    position.Set
}

func parseEntry(h Header) (entry, error) {
	start, err1 := parsePoint(h.Start)
	end, err2 := parsePoint(h.End)
	skipped, err3 := position.ParseSet(event.MySQL, h.Skipped)
	if err := errors.Join(err1, err2, err3); err != nil {
		return entry{}, annotateSegment(h.Name, damageError(err.Error()))
	}
	return entry{h, start, end, skipped}, nil
}

// required returns the position that earlier segments must reach, so that no gap precedes e.
func (e entry) required() point {
	p := e.start
	if e.Skipped != "" && p.GTIDs != nil {
		p.Before = p.Before.Without(e.skipped)
		p.GTIDs = p.Before
	}
	return p
}

// skipsFrom reports whether only skipped GTIDs lie between p and e.
func (e entry) skipsFrom(p point) bool {
	return e.Skipped != "" && !p.covers(e.start) && p.covers(e.required())
}

// hasBoundary reports whether reading can start in the segment: at Start, or else at End.
func (e entry) hasBoundary() bool { return !e.Continues || e.Complete > 0 }

func (e entry) checkFollows(previous entry) error {
	if e.Start.String() != previous.End.String() {
		return annotateSegment(e.Name, fmt.Errorf("%w: it starts at %s, but its predecessor ends at %s", ErrDamaged, e.Start, previous.End))
	}
	return nil
}

func (e entry) withScope(s scope) entry {
	e.start.scope, e.end.scope = s, s
	return e
}

// withRun returns e with the scope and timeline that the catalog assigned to its run.
func (e entry) withRun(r *run) entry {
	e.Timeline = r.last.Timeline
	return e.withScope(r.scope)
}

func (e entry) estimateSize() int { return 1024 + len(e.Lists) + 6*len(e.End.String()) }

// isUnreadable reports whether err is a property of one segment, which a retry does not change.
func isUnreadable(err error) bool {
	return !errors.Is(err, ErrUnavailable) && (errors.Is(err, fs.ErrNotExist) ||
		errors.Is(err, ErrDamaged) || errors.Is(err, ErrUnknownKey) || errors.Is(err, ErrVersion))
}

// cache holds headers, errors and the results of listings. The zero value is empty.
type cache struct {
	mu       sync.Mutex
	headers  map[Name]entry
	bytes    int
	damaged  map[Name]object  // without size and time until the next listing
	gaps     []string         // the gaps of the last catalog
	overlaps map[[2]Name]bool // the results of compareFiles
	// catalog belongs to the last cursor that ended, and serves a Read from its end.
	catalog *Catalog
	end     point
}

// loadEntry returns a segment's header, from the cache if possible.
func (a *Archive) loadEntry(ctx context.Context, name Name) (entry, error) {
	a.cache.mu.Lock()
	e, ok := a.cache.headers[name]
	a.cache.mu.Unlock()
	if ok {
		return e, nil
	}
	h, err := a.ReadHeader(ctx, name)
	if err == nil {
		e, err = parseEntry(h)
	}
	if err != nil {
		a.cache.recordFailure(name, err)
		return entry{}, err
	}
	a.cache.add(e)
	return e, nil
}

func (c *cache) add(e entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.headers == nil {
		c.headers = map[Name]entry{}
	}
	c.evict(e.Name)
	c.bytes += e.estimateSize()
	for name := range c.headers { // in random order
		if c.bytes <= maxCacheBytes {
			break
		}
		c.evict(name)
	}
	c.headers[e.Name] = e
}

// evict requires c.mu.
func (c *cache) evict(name Name) {
	if e, ok := c.headers[name]; ok {
		c.bytes -= e.estimateSize()
		delete(c.headers, name)
	}
}

// recordFailure makes later catalogs exclude an unreadable segment. It ignores other errors.
func (c *cache) recordFailure(name Name, err error) {
	if !isUnreadable(err) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.evict(name)
	c.catalog = nil
	if c.damaged == nil {
		c.damaged = map[Name]object{}
	}
	if !errors.Is(err, fs.ErrNotExist) {
		c.damaged[name] = object{name: name, err: err}
	}
}

// markDamaged adds the known errors to a listing. It forgets deleted and replaced segments.
func (c *cache) markDamaged(objects []object) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, known := range c.damaged {
		i, found := searchObjects(objects, name)
		if found && (known.modified.IsZero() || (known.modified.Equal(objects[i].modified) && known.size == objects[i].size)) {
			objects[i].err = known.err
			c.damaged[name] = objects[i]
		} else {
			delete(c.damaged, name)
		}
	}
}

// confirmGaps reports whether the previous catalog had all of these gaps too.
func (c *cache) confirmGaps(gaps []*GapError) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	previous, confirmed := c.gaps, true
	c.gaps = nil
	for _, gap := range gaps {
		text := gap.From.String() + gap.To.String()
		c.gaps = append(c.gaps, text)
		confirmed = confirmed && slices.Contains(previous, text)
	}
	return confirmed
}

func (c *cache) keepCatalog(catalog *Catalog, end point) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.catalog, c.end = catalog, end
}

// takeCatalog returns the catalog of a cursor that ended at from, or nil.
func (c *cache) takeCatalog(from point) *Catalog {
	c.mu.Lock()
	defer c.mu.Unlock()
	catalog := c.catalog
	c.catalog = nil
	if !from.equals(c.end) {
		return nil
	}
	return catalog
}

func (c *cache) findOverlap(pair [2]Name) (same, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	same, known = c.overlaps[pair]
	return same, known
}

func (c *cache) addOverlap(pair [2]Name, same bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.overlaps == nil || len(c.overlaps) >= maxOverlaps {
		c.overlaps = map[[2]Name]bool{}
	}
	c.overlaps[pair] = same
}
