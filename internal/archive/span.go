package archive

import (
	"fmt"
	"io/fs"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/problem"
)

// Span is the union of ranges that overlap or adjoin.
type Span struct {
	Range
	// Earliest and Latest are the first and last commit time. A segment without a transaction
	// contributes the time of its upload.
	Earliest, Latest time.Time
	KeyIDs           []string

	first, last *run
}

// GapError describes a part of the binlog that the archive lacks.
type GapError struct {
	Segment  string         // the first missing or unreadable segment; "" if none was written
	From, To event.Position // zero if unknown
	Err      error          // the reason why Segment cannot be read
}

// Error returns the missing range, its cause and the fix.
func (e *GapError) Error() string {
	from, to := "its start", "its end"
	if !e.From.IsZero() {
		from = e.From.String()
	}
	if !e.To.IsZero() {
		to = e.To.String()
	}
	if e.Err == nil {
		return fmt.Sprintf("the binlog archive has a gap from %s to %s: the binlog was purged or reset, or the server changed, before it was archived", from, to)
	}
	return fmt.Sprintf("the binlog archive has a gap from %s to %s: %v", from, to, e.Err)
}

// Problem implements [problem.Typed].
func (*GapError) Problem() problem.Kind {
	return problem.Kind{Code: "archive.gap"}
}

// Unwrap returns Err.
func (e *GapError) Unwrap() error { return e.Err }

// mergeRuns computes the spans and gaps, from the head backwards.
func (c *Catalog) mergeRuns() {
	for rest := slices.Clone(c.runs); len(rest) > 0; {
		var s Span
		s, rest = extractSpan(rest)
		c.spans = append(c.spans, s)
	}
	slices.Reverse(c.spans)
	var before *run
	for _, s := range c.spans {
		if gap := c.describeGap(before, s.first); before != nil || c.isListed(gap.Segment) {
			c.gaps = append(c.gaps, gap)
		}
		before = s.last
	}
	gap := c.describeGap(before, nil)
	if gap.Err != nil {
		c.gaps = append(c.gaps, gap)
	}
}

// extractSpan removes the newest span's runs from the slice.
func extractSpan(runs []*run) (s Span, rest []*run) {
	s.last = chooseHead(runs)
	s.first = s.last
	for count := -1; count != len(runs); {
		count = len(runs)
		for i, r := range slices.Backward(runs) {
			if r == s.last || r.last.end.covers(s.first.first.required()) {
				s.add(r)
				runs = slices.Delete(runs, i, i+1)
			}
		}
	}
	s.First, s.Last = s.first.first.Header, s.last.last.Header
	s.Earliest, _ = s.First.timeRange()
	_, s.Latest = s.Last.timeRange()
	slices.Reverse(s.KeyIDs)
	return s, runs
}

func (s *Span) add(r *run) {
	// Neither start covers the other if a new server lacks some of the old one's GTIDs.
	first := s.first.first
	notAfter, lacksSome := first.start.covers(r.first.start), !r.first.start.covers(first.required())
	if (notAfter && lacksSome) || ((notAfter || lacksSome) && r.first.Name.compare(first.Name) < 0) {
		s.first = r
	}
	s.Segments += r.describe().Segments
	s.Bytes += r.bytes
	if !slices.Contains(s.KeyIDs, r.first.KeyID) {
		s.KeyIDs = append(s.KeyIDs, r.first.KeyID)
	}
}

// Times returns the span's range for display. No transaction before the span was committed after
// oldest, and newest does not precede it.
func (s *Span) Times() (oldest, newest time.Time) {
	oldest = s.Earliest
	if s.First.Continues { // Earliest belongs to a transaction that is not in the span
		oldest = s.First.Written
	}
	switch {
	case !s.Latest.Before(oldest):
		return oldest, s.Latest
	case s.First.Name == s.Last.Name:
		return oldest, oldest
	}
	return s.Latest, s.Latest // the first upload was later than the last commit
}

func (h Header) timeRange() (earliest, latest time.Time) {
	if h.Latest.IsZero() {
		return h.Written, h.Written
	}
	return h.Earliest, h.Latest
}

func (c *Catalog) isListed(segment string) bool {
	name, ok := parseName(segment)
	return ok && c.Has(name)
}

// describeGap explains why one run does not continue the other. Either may be nil.
func (c *Catalog) describeGap(before, after *run) *GapError {
	gap := &GapError{}
	low, high := 0, len(c.objects)
	if before != nil {
		gap.From = before.last.End
		low, _ = searchObjects(c.objects, before.last.Name.successor())
	}
	if after != nil {
		gap.To = after.first.Start
		high, _ = searchObjects(c.objects, after.first.Name)
	}
	for i := low; i < high; i++ {
		if o := c.objects[i]; o.err != nil {
			gap.Segment, gap.Err = o.name.String(), o.err
			return gap
		}
	}
	if after == nil {
		return gap
	}
	name, ok := parseName(after.first.Previous)
	if !ok {
		return gap
	}
	i, found := searchObjects(c.objects, name)
	for found && name.Chain == after.first.Name.Chain && name.Index > 0 { // parts of one transaction
		name.Index--
		i, found = searchObjects(c.objects, name)
	}
	if found {
		return gap
	}
	gap.Segment, gap.Err = name.String(), missingError{name, name}
	if i > 0 && c.objects[i-1].name.Chain == name.Chain {
		first := c.objects[i-1].name.successor()
		gap.Segment, gap.Err = first.String(), missingError{first, name}
	}
	return gap
}

// missingError names consecutive segments that are not in the store.
type missingError struct{ first, last Name }

func (e missingError) Error() string {
	if e.first == e.last {
		return fmt.Sprintf("segment %s is missing; restore it from a backup", e.first)
	}
	return fmt.Sprintf("segments %s to %s are missing; restore them from a backup", e.first, e.last)
}

func (missingError) Problem() problem.Kind {
	return problem.Kind{Code: "archive.damaged"}
}

func (missingError) Unwrap() error { return fs.ErrNotExist }
