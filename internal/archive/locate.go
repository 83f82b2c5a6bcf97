package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"cdcd/event"
	"cdcd/internal/problem"
)

var (
	// ErrNotArchived means that a position is before the archive, or that nothing follows it.
	ErrNotArchived = problem.New("archive.not-archived", "the binlog archive does not contain the changes after the position")
	// ErrAmbiguous means that a position occurs both before and after a binlog reset.
	ErrAmbiguous = problem.New("archive.ambiguous", "the position occurs more than once in the binlog archive")
)

// IsAbsent reports whether an error of [Archive.Read] means that the changes appear never to have
// been archived. Otherwise, repairing the store or the keys may recover them.
func IsAbsent(err error) bool {
	gap, ok := errors.AsType[*GapError](err)
	_, deleted := errors.AsType[deletedError](err)
	return (ok && gap.Err == nil) || (errors.Is(err, ErrNotArchived) && !deleted)
}

// deletedError names the segment before the archive's start. Retention keeps the segments that a
// connector needs, so this one may have been deleted by mistake.
type deletedError string

func (e deletedError) Error() string {
	return "segment " + string(e) + ", which has expired or is missing"
}

func (deletedError) Problem() problem.Kind {
	return problem.Kind{Code: "archive.expired"}
}

// continues reports whether r has the transactions that directly follow p.
func (c *Catalog) continues(r *run, p point) bool {
	if !p.covers(r.first.start) || p.covers(r.last.end) {
		return false
	}
	// A reader that has moved to the new server must not read the old one's extra transactions.
	hasMoved := !r.last.end.covers(p) || (p.history == c.head.history && p.covers(c.head.last.end))
	return !r.abandoned || !hasMoved
}

func (c *Catalog) contains(r *run, p point) bool { return c.continues(r, p) || p.equals(r.last.end) }

// findNewest returns the newest run that matches, or nil.
func (c *Catalog) findNewest(match func(*run) bool) *run {
	for _, r := range slices.Backward(c.runs) {
		if match(r) {
			return r
		}
	}
	return nil
}

// findScopes returns p once for each scope that it may belong to. A stored position names no
// timeline, so after a reset only the archived events can exclude a scope.
func (c *Catalog) findScopes(ctx context.Context, p point) ([]point, error) {
	var scopes []scope // newest first
	for _, r := range slices.Backward(c.runs) {
		if s, ok := r.scopeOf(p); ok && !slices.Contains(scopes, s) {
			scopes = append(scopes, s)
		}
	}
	var inside, after []point
	for _, s := range scopes {
		p.scope = s
		if s.timeline == 0 {
			p.timeline = c.findTimeline(p)
		}
		if len(scopes) == 1 {
			return []point{p}, nil
		}
		r := c.findNewest(func(r *run) bool { return c.contains(r, p) })
		switch {
		case r != nil:
			if ok, err := c.matchesEvents(ctx, r, p); err != nil {
				return nil, err
			} else if ok {
				inside = append(inside, p)
			}
		case p.File == "" && p.covers(c.head.last.end):
			inside = append(inside, p) // nothing shows that it is not ahead of the archiver
		case after == nil && c.findNewest(func(r *run) bool { return p.covers(r.last.end) }) != nil:
			after = []point{p}
		}
	}
	if inside == nil {
		return after, nil
	}
	return inside, nil
}

// scopeOf returns the scope in which p is compared with r, if the two are comparable.
func (r *run) scopeOf(p point) (scope, bool) {
	if p.GTIDs != nil {
		return scope{history: r.history}, true
	}
	return r.scope, p.Server == r.first.Start.Server
}

// findTimeline returns the only timeline of p's server in p's history, or 0.
func (c *Catalog) findTimeline(p point) (timeline int) {
	for _, r := range c.runs {
		if r.history == p.history && r.first.Start.Server == p.Server {
			if conflicts(timeline, r.timeline) {
				return 0
			}
			timeline = r.timeline
		}
	}
	return timeline
}

// matchesEvents returns false if r's events contradict p's file and offset.
func (c *Catalog) matchesEvents(ctx context.Context, r *run, p point) (bool, error) {
	if !p.sharesFiles(r.last.end) {
		return true, nil
	}
	// A rotation changes the file and not the GTIDs, so such a position may be outside r's files.
	atEnd := p.equals(r.last.end) && p.CompareOffset(r.last.end.Point) >= 0
	atStart := p.equals(r.first.start) && p.CompareOffset(r.first.start.Point) <= 0
	if atStart || atEnd {
		return true, nil
	}
	e, consistent, err := c.archive.searchOffset(ctx, r, p)
	if !consistent || p.CompareOffset(e.start.Point) < 0 || p.CompareOffset(e.end.Point) > 0 {
		return false, err
	}
	return c.archive.hasOffset(ctx, e, p)
}

// searchOffset returns r's first segment that reaches p's file and offset, or its last. It reports
// whether p's transactions also place it in that segment.
func (a *Archive) searchOffset(ctx context.Context, r *run, p point) (e entry, consistent bool, err error) {
	e, err = a.search(ctx, r, func(e entry) bool { return e.end.CompareOffset(p.Point) >= 0 })
	return e, err == nil && p.covers(e.start) && e.end.covers(p), err
}

// hasOffset reports whether p is an event boundary of the segment. A restored server may repeat
// an offset in a later file, so the file must match too.
func (a *Archive) hasOffset(ctx context.Context, e entry, p point) (found bool, err error) {
	found = p.CompareOffset(e.start.Point) == 0 || p.CompareOffset(e.end.Point) == 0
	if !found {
		err = a.ScanEvents(ctx, e.Name, func(file string, v Event) {
			found = found || (file == p.File && (v.Start == p.Offset || v.End == p.Offset))
		})
	}
	return found, err
}

// scanSegment calls visit with each event of a segment, and the segment's header.
func (a *Archive) scanSegment(ctx context.Context, name Name, visit func(*Header, Event)) (err error) {
	defer func() { a.cache.recordFailure(name, err) }()
	s, err := a.OpenSegment(ctx, name)
	if err != nil {
		return err
	}
	defer s.Close()
	for {
		events, err := s.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		for _, e := range events {
			visit(&s.header, e)
		}
	}
}

// resolve returns p with its scope.
func (c *Catalog) resolve(ctx context.Context, p point) (point, error) {
	switch points, err := c.findScopes(ctx, p); {
	case err != nil:
		return p, err
	case len(points) > 1:
		return p, fmt.Errorf("%w: %s exists before and after a binlog reset or a change of server; choose another position, or take a new snapshot", ErrAmbiguous, p.Position)
	case len(points) == 1:
		return points[0], nil
	}
	p.history = -1 // conflicts with every run
	return p, nil
}

// search returns r's first segment that matches, or its last. All segments after a match must match.
func (a *Archive) search(ctx context.Context, r *run, match func(entry) bool) (entry, error) {
	found := r.last
	low := r.first.Name.Index
	// The first segment is tested first, because it is cached and follows a change of chain.
	for i := low; low < found.Name.Index; i = low + (found.Name.Index-low)/2 {
		e, err := a.loadEntry(ctx, Name{found.Name.Chain, i})
		if err != nil {
			return entry{}, err
		}
		if e = e.withRun(r); match(e) {
			found = e
		} else {
			low = i + 1
		}
	}
	return found, nil
}

// findStart returns the segment in which reading from p begins. If skip is set, it begins at that
// segment's End. The run must continue p.
func (c *Catalog) findStart(ctx context.Context, r *run, p point) (e entry, skip bool, err error) {
	e, err = c.archive.search(ctx, r, func(e entry) bool { return !p.covers(e.end) })
	if err != nil || !e.Continues {
		return e, false, err
	}
	for err == nil && e.Name != r.first.Name {
		if e, err = c.archive.loadEntry(ctx, Name{e.Name.Chain, e.Name.Index - 1}); e.hasBoundary() {
			break
		}
	}
	return e.withRun(r), e.Complete > 0, err
}

// chooseRun returns the newest run that continues p, or the reason why none does.
func (c *Catalog) chooseRun(p point) (*run, error) {
	if r := c.findNewest(func(r *run) bool { return c.continues(r, p) }); r != nil {
		return r, nil
	}
	var before, after *run
	for _, s := range slices.Backward(c.spans) {
		if p.covers(s.first.first.start) {
			before = s.last
			break
		}
		after = s.first
	}
	gap := c.describeGap(before, after)
	if before == nil {
		gap.From = p.Position
	}
	switch {
	case (before != nil && after != nil) || c.isListed(gap.Segment):
		return nil, gap
	case before != nil:
		return nil, fmt.Errorf("%w %s: it ends at %s", ErrNotArchived, p.Position, gap.From)
	case after == nil:
		return nil, fmt.Errorf("%w %s: it is empty", ErrNotArchived, p.Position)
	case gap.Segment != "" && !after.first.skipsFrom(p):
		return nil, fmt.Errorf("%w %s: it starts at %s, after %w", ErrNotArchived, p.Position, gap.To, deletedError(gap.Segment))
	}
	return nil, fmt.Errorf("%w %s: it starts at %s", ErrNotArchived, p.Position, gap.To)
}

// findMostComplete returns the run of best's timeline that continues p and lacks the fewest tables.
// Among equals it returns the newest.
func (c *Catalog) findMostComplete(best *run, p point, countMissing func(Origin) int) *run {
	fewest := countMissing(best.first.Origin)
	for _, r := range slices.Backward(c.runs) {
		if fewest == 0 || r.scope != best.scope || r.first.SameFilter(best.first.Origin) || !c.continues(r, p) {
			continue
		}
		if missing := countMissing(r.first.Origin); missing < fewest {
			best, fewest = r, missing
		}
	}
	return best
}

// Reach returns the last segment that is reachable from a position without a gap. It returns false
// if the archive does not contain the position, or if the position is ambiguous.
func (c *Catalog) Reach(ctx context.Context, from event.Position) (last Header, ok bool, err error) {
	p, err := parsePoint(from)
	if err != nil {
		return Header{}, false, err
	}
	err = c.archive.withCatalog(ctx, c, func(c *Catalog) error {
		points, err := c.findScopes(ctx, p)
		if len(points) == 1 {
			if r := c.follow(points[0]); r != nil {
				last, ok = r.last.Header, true
			}
		}
		return err
	})
	return last, ok, err
}

// follow returns the run in which a reader from p ends, or nil.
func (c *Catalog) follow(p point) *run {
	last := c.findNewest(func(r *run) bool { return c.contains(r, p) })
	read := map[*run]bool{}
	for count := -1; count != len(read); {
		count = len(read)
		for _, r := range c.runs {
			if !read[r] && (c.continues(r, p) || r.first.skipsFrom(p)) {
				p, last, read[r] = p.advance(r.last.end), r, true
			}
		}
	}
	if last != nil && p.covers(c.head.last.end) {
		return c.head
	}
	return last
}
