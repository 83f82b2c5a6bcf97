package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
)

// seam is a position at which a Tailer leaves the archived binlog of one timeline for another
// timeline, or for the server. If a primary was restored in between, the two sides have different
// transactions under the same GTIDs. Only the old side has the transactions before the seam, so the
// first ones after it are compared.
type seam struct {
	start event.Position
	next  *archive.Range // nil for the server
}

// maxSeamSegments limits the segments that are searched for the first transactions after a seam.
const maxSeamSegments = 16

// checkSeams returns an [ErrReplaced] if the chosen chain leads to a seam between two histories. It
// runs before the chain is read, so the connector stops at the same position after a restart.
func (t *Tailer) checkSeams(ctx context.Context) error {
	d := t.detour
	if d.from.GTIDs == nil {
		return nil
	}
	seams := d.findSeams()
	for _, s := range seams {
		isEarlier := func(other seam) bool { return isAhead(s.start, other.start) && !isAhead(other.start, s.start) }
		key := fmt.Sprint(d.chain.Timeline, s.start.GTIDs, s.next == nil)
		if slices.ContainsFunc(seams, isEarlier) || slices.Contains(d.checkedSeams, key) {
			continue
		}
		if err := t.checkSeam(ctx, s.start, s.next); err != nil {
			return err
		}
		d.checkedSeams = append(d.checkedSeams, key)
	}
	return nil
}

// findSeams returns the seams of the open chain's timeline that follow the position.
func (d *detour) findSeams() (seams []seam) {
	seen := map[string]bool{d.chain.Timeline: true}
	for _, r := range d.catalog.Ranges() {
		if !seen[r.First.Timeline] && r.First.Name.Chain.Number > d.chain.Name.Chain.Number {
			seams, seen[r.First.Timeline] = append(seams, seam{r.First.Start, &r}), true
		}
	}
	if d.chain.Timeline != d.timeline {
		seams = append(seams, seam{start: d.server.Oldest.Position})
	}
	return slices.DeleteFunc(seams, func(s seam) bool { return s.start.GTIDs == nil || !isAhead(s.start, d.from) })
}

// isAhead reports whether p follows a transaction that other does not. Both are well-formed.
func isAhead(p, other event.Position) bool {
	passed, _ := position.Covers(other, p)
	return !passed
}

// checkSeam compares the open timeline after a seam with next, or with the server if next is nil.
func (t *Tailer) checkSeam(ctx context.Context, start event.Position, next *archive.Range) error {
	txns, origin, err := t.readAfterSeam(ctx, start)
	if err != nil {
		return err
	}
	if len(txns) == 0 {
		t.doubtSeam()
		return nil
	}
	server, err := inspectHistory(ctx, t.cfg)
	if err != nil {
		return fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err)) // refreshServer reports a permanent cause
	}
	// A primary's first file after a restore begins where the histories part, unless the backup followed another restore.
	primary := (position.Facts{ID: start.Server})
	isOwn := func(w witness.Txn) bool { return primary.Originated(w.Source()) }
	restored := strings.HasSuffix(start.File, ".000001") && !server.Galera && slices.ContainsFunc(txns, isOwn)
	if restored {
		txns = slices.DeleteFunc(txns, isOwn)
	}
	var results []witnessSearch
	if next == nil {
		results, err = server.compare(ctx, txns...)
	}
	for i := 0; next != nil && i < len(txns) && err == nil; i++ {
		found := witnessSearch{want: txns[i], tolerance: server.tolerance}
		if !next.First.SameFilter(origin) {
			found.want.Kind = min(found.want.Kind, witness.Uncaptured)
		}
		err = t.searchArchive(ctx, *next, &found)
		results = append(results, found)
	}
	for _, found := range results {
		if found.differs {
			return fmt.Errorf("GTID %s identifies another transaction in the archive of an earlier binlog: %w", found.want.GTID, binlogResetError(t.last))
		}
	}
	if err == nil && (restored || !allMatch(results)) {
		t.doubtSeam()
	}
	return err
}

// allMatch reports whether some witness matches, and so does each one that can be compared.
func allMatch(results []witnessSearch) bool {
	return slices.ContainsFunc(results, func(w witnessSearch) bool { return w.matches }) && !slices.ContainsFunc(results, failsToMatch)
}

func failsToMatch(w witnessSearch) bool { return !w.matches && w.want.IsComparable() }

// doubtSeam leaves all outputs unverified.
func (t *Tailer) doubtSeam() {
	t.detour.uncompared = true
	t.cfg.Marks.Add(mark.OfAll(loss.MarkOf(problem.Uncompared)), "the binlog archive changes to a history that cdcd cannot compare, so a restore would go unnoticed")
}

// searchArchive looks for a witness in a range, from the segment in which its transaction begins.
func (t *Tailer) searchArchive(ctx context.Context, r archive.Range, w *witnessSearch) error {
	target := event.Position{Flavor: t.cfg.Flavor, GTIDs: event.GTIDText(w.want.GTID)}
	if isAhead(target, r.Last.End) {
		return nil
	}
	last, err := searchRange(ctx, t.cfg.Archive, r, func(h *archive.Header) (bool, error) { return position.Covers(h.End, target) })
	if err != nil {
		return err
	}
	first := last
	for ; first != r.First.Name; first.Index-- {
		h, err := t.cfg.Archive.ReadHeader(ctx, first)
		if err != nil {
			return err
		}
		if !h.Continues || (first != last && h.Complete > 0) {
			break
		}
	}
	return t.scanArchive(ctx, first, last, &txnScanner{visit: w.visit})
}

// readAfterSeam returns the first transactions of the open timeline after a seam, one per source.
func (t *Tailer) readAfterSeam(ctx context.Context, start event.Position) (txns []witness.Txn, _ archive.Origin, _ error) {
	d := t.detour
	ranges := d.catalog.Ranges()
	i := slices.IndexFunc(ranges, func(r archive.Range) bool {
		startsInTime := !isAhead(r.First.Start, start) || r.First.Name.Chain == d.chain.Name.Chain
		return r.First.Timeline == d.chain.Timeline && startsInTime && isAhead(r.Last.End, start)
	})
	if i < 0 {
		return nil, archive.Origin{}, nil
	}
	r := ranges[i]
	start.Flavor = t.cfg.Flavor
	before, err1 := NewCover(start)
	read, err2 := NewCover(d.from)
	first, err3 := searchRange(ctx, t.cfg.Archive, r, func(h *archive.Header) (bool, error) {
		passed, err := position.Covers(start, h.End)
		return !passed, err
	})
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, r.First.Origin, err
	}
	const lookahead = 1000 // transactions after the first witness in which other sources are sought
	remaining := lookahead
	hasSource := func(x *witness.Txn) bool {
		return slices.ContainsFunc(txns, func(w witness.Txn) bool { return w.Kind != witness.Empty && w.Source() == x.Source() })
	}
	last := archive.Name{Chain: first.Chain, Index: min(r.Last.Name.Index, first.Index+maxSeamSegments-1)}
	err := t.scanArchive(ctx, first, last, &txnScanner{capture: t.cfg.Capture, visit: func(s *txnScanner) bool {
		switch id := s.reader.lastGTID.gtid; {
		case id == nil || before.containsGTID(id) || read.containsGTID(id) || !t.cfg.isCompared(&s.txn):
			s.skip()
		case hasSource(&s.txn):
			s.skip()
			remaining--
		case s.txn.Kind != witness.Empty:
			s.skip()
			txns = append(txns, s.txn)
		}
		return remaining == 0
	}})
	// The archive may have dropped the rows of a source, or its transactions follow the lookahead.
	for _, w := range witness.Parse(r.Last.End.Fingerprint).Txns {
		if t.cfg.isCompared(&w) && !hasSource(&w) && isAhead(event.Position{Flavor: start.Flavor, GTIDs: event.GTIDText(w.GTID)}, start) {
			txns = append(txns, w)
		}
	}
	return txns, r.First.Origin, err
}

// scanArchive scans consecutive segments of one chain.
func (t *Tailer) scanArchive(ctx context.Context, name, last archive.Name, s *txnScanner) (err error) {
	for ; name.Index <= last.Index && err == nil && !s.done; name.Index++ {
		readErr := t.cfg.Archive.ScanEvents(ctx, name, func(_ string, e archive.Event) {
			if err != nil || s.done {
				return
			}
			if err = s.reader.header.parse(e.Data); err == nil {
				err = s.scanEvent(&s.reader.header, e.Start, e.Data[headerSize:])
			}
		})
		err = cmp.Or(err, readErr)
	}
	return err
}

// searchRange returns the first segment of r that matches, or its last. All segments after a match
// must match.
func searchRange(ctx context.Context, a *archive.Archive, r archive.Range, match func(*archive.Header) (bool, error)) (archive.Name, error) {
	name := r.First.Name
	for high := r.Last.Name.Index; name.Index < high; {
		middle := archive.Name{Chain: name.Chain, Index: name.Index + (high-name.Index)/2}
		h, err := a.ReadHeader(ctx, middle)
		if err != nil {
			return name, err
		}
		switch matches, err := match(&h); {
		case err != nil:
			return name, err
		case matches:
			high = middle.Index
		default:
			name.Index = middle.Index + 1
		}
	}
	return name, nil
}
