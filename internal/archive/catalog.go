package archive

import (
	"errors"
	"slices"

	"cdcd/internal/cloud/objectstore"
)

// Catalog is the content of an archive at the time of a listing. It is immutable.
type Catalog struct {
	archive *Archive
	objects []object // in the order of their names
	uploads []objectstore.Object
	runs    []*run // in the order of their names
	head    *run   // nil without runs
	spans   []Span
	gaps    []*GapError
}

// run is a sequence of consecutive segments of one chain, from its first transaction boundary to
// its last.
type run struct {
	scope
	first, last entry
	bytes       int64
	// abandoned is set if the head's server lacks some of the run's transactions, or was reset.
	abandoned bool
}

// Range describes consecutive segments of one chain, without an unfinished tail. First.Start is the
// first position that can be read, even if First begins inside a transaction.
type Range struct {
	First, Last Header
	Segments    int
	Bytes       int64
}

func newCatalog(objects []object, runs []*run) *Catalog {
	c := &Catalog{objects: objects, runs: runs}
	assignScopes(runs)
	c.head = chooseHead(runs)
	for _, r := range runs {
		r.abandoned = r.timeline != c.head.timeline && !c.head.last.end.covers(r.last.end)
	}
	c.mergeRuns()
	return c
}

// assignScopes numbers the timelines and histories.
func assignScopes(runs []*run) {
	scopes := map[string]scope{}
	latest := map[[2]string]*run{} // each server's last run in the current history
	history := 1
	for _, r := range runs {
		server := [2]string{r.first.Start.Server, r.first.Instance}
		s, known := scopes[r.first.Timeline]
		switch earlier := latest[server]; {
		case known:
		case earlier != nil && earlier.first.Name.Chain.Number == r.first.Name.Chain.Number:
			s = earlier.scope // overlapping archivers gave one timeline two names
		case earlier != nil && r.followsReset(earlier):
			history++
			clear(latest)
			fallthrough
		default:
			s = scope{history, len(scopes) + 1}
		}
		scopes[r.first.Timeline], latest[server] = s, r
		r.scope, r.first, r.last = s, r.first.withScope(s), r.last.withScope(s)
	}
}

// followsReset reports whether r, which begins a timeline, may reuse the GTIDs of an earlier run
// of the same server.
func (r *run) followsReset(earlier *run) bool {
	if r.first.Name.Index == 0 {
		return r.first.Previous == ""
	}
	return !r.first.start.covers(earlier.last.end)
}

// chooseHead returns the run that reaches furthest in the newest run's timeline, or nil.
func chooseHead(runs []*run) (head *run) {
	for _, r := range slices.Backward(runs) {
		if head == nil || (r.timeline == head.timeline && !head.last.end.covers(r.last.end) && r.last.end.covers(head.last.end)) {
			head = r
		}
	}
	return head
}

func (r *run) describe() Range {
	return Range{r.first.Header, r.last.Header, int(r.last.Name.Index-r.first.Name.Index) + 1, r.bytes}
}

// Ranges returns the readable ranges, oldest chain first. They may overlap.
func (c *Catalog) Ranges() []Range {
	ranges := make([]Range, len(c.runs))
	for i, r := range c.runs {
		ranges[i] = r.describe()
	}
	return ranges
}

// CheckSupported returns an error if Ranges omits a segment that another key or release can read.
func (c *Catalog) CheckSupported() error {
	for _, o := range c.objects {
		if errors.Is(o.err, ErrUnknownKey) || errors.Is(o.err, ErrVersion) {
			return o.err
		}
	}
	return nil
}

// Segments returns the number of segments, including unreadable ones.
func (c *Catalog) Segments() int { return len(c.objects) }

// Has reports whether a segment was listed.
func (c *Catalog) Has(name Name) bool {
	_, found := searchObjects(c.objects, name)
	return found
}

// LastName returns the name of the newest chain's last segment, even if it is unreadable. It is
// zero if the archive is empty.
func (c *Catalog) LastName() Name {
	if len(c.objects) == 0 {
		return Name{}
	}
	return c.objects[len(c.objects)-1].name
}

// Bytes returns the size of all segments, including unreadable ones.
func (c *Catalog) Bytes() (total int64) {
	for _, o := range c.objects {
		total += o.size
	}
	return total
}

// IsTrimmed reports whether the archive's first segment has been deleted.
func (c *Catalog) IsTrimmed() bool {
	return len(c.objects) > 0 && (c.objects[0].name.Chain.Number > 1 || c.objects[0].name.Index > 0)
}

// NextNumber returns the number for a new chain.
func (c *Catalog) NextNumber() uint64 {
	if len(c.objects) == 0 {
		return 1
	}
	return c.objects[len(c.objects)-1].name.Chain.Number + 1
}

// Head returns the segment from whose End the archiver resumes.
func (c *Catalog) Head() (Header, bool) {
	if c.head == nil {
		return Header{}, false
	}
	return c.head.last.Header, true
}

// HasServer reports whether a run was read from a server, which has the given ID and instance.
func (c *Catalog) HasServer(id, instance string) bool {
	return slices.ContainsFunc(c.runs, func(r *run) bool { return r.last.End.Server == id && r.last.Instance == instance })
}

// Oldest returns the first segment from whose Start the head is reachable without a gap.
func (c *Catalog) Oldest() (Header, bool) {
	if c.head == nil {
		return Header{}, false
	}
	return c.spans[len(c.spans)-1].First, true
}

// Spans returns the parts of the archive that have no gap, oldest first.
func (c *Catalog) Spans() []Span { return c.spans }

// Gaps returns the gaps between the spans, and unreadable segments before or after all of them.
func (c *Catalog) Gaps() []*GapError { return c.gaps }
