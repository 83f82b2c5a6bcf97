package archiver

import (
	"context"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
)

// point is a position at which a chain may start.
type point struct {
	event.Position

	segment *archive.Header // the segment that ends there, or nil
}

func endOf(h *archive.Header) point { return point{h.End, h} }

// view relates one listing of the archive to the connector's state.
type view struct {
	needed     event.Position  // zero if no position is stored
	frontier   point           // the needed position itself if the archive does not contain it
	head       *archive.Header // nil if the archive is empty
	latest     *archive.Header // the end of the newest chain, which is behind the head while it rereads
	sameFilter *archive.Header // the end of the newest chain that has the current filter, or nil
	intact     event.Position  // no stored segment of the current chain is missing after it
	nextNumber uint64
}

// findIntact returns the start of the consecutive segments that lead to a chain's stored end. If the
// last of them is missing, it returns that end.
func findIntact(ranges []archive.Range, chain archive.ChainID, end event.Position) event.Position {
	for _, r := range ranges {
		if r.Last.Name.Chain == chain && reached(r.Last.End, end) {
			return r.First.Start
		}
	}
	return end
}

// findFrontier returns the end of the archived range that contains needed, or else needed itself.
func findFrontier(ctx context.Context, catalog *archive.Catalog, needed event.Position) (point, error) {
	last, ok, err := catalog.Reach(ctx, needed)
	if !ok {
		return point{Position: needed}, err
	}
	return endOf(&last), err
}

// candidates returns the points at which the next chain should start, best first. If the server
// has none of them, the chain starts at its oldest position. If there are none, it starts at the
// server's end.
func (v view) candidates(filter archive.Origin) []point {
	needed := point{Position: v.needed}
	switch {
	case v.head == nil && needed.IsZero():
		return nil
	case v.head == nil:
		return []point{needed}
	case needed.IsZero():
		return []point{endOf(v.head)}
	}
	var points []point
	if !v.head.SameFilter(filter) && !reached(v.needed, v.head.End) {
		if v.latest.SameFilter(filter) {
			points = append(points, endOf(v.latest))
		}
		points = append(points, needed)
		// An edit that was reverted leaves chains that lack some tables.
		if h := v.sameFilter; h != nil && h != v.latest && !reached(v.needed, h.End) {
			points = append(points, endOf(h))
		}
	}
	if !reached(v.frontier.Position, v.head.End) {
		points = append(points, v.frontier)
	}
	return append(points, endOf(v.head))
}

// reached reports whether every transaction before target is known to precede p too.
func reached(p, target event.Position) bool {
	covers, err := position.Covers(p, target)
	return covers && err == nil
}

// neededPositions returns the positions that retention must keep readable. The connector resumes
// from the first. The result is empty if no position is stored.
func neededPositions(state event.State) ([]event.Position, error) {
	stored := []event.Position{state.Position}
	if state.Snapshot != nil {
		for _, v := range state.Snapshot.Views {
			stored = append(stored, v.Low)
		}
	}
	var all []event.Position
	for _, p := range stored {
		if p.IsZero() {
			continue
		}
		needed, err := position.Needed(p)
		if err != nil {
			return nil, err
		}
		all = append(all, needed)
	}
	return all, nil
}

// needed returns the needed position according to this node, or zero. [Archiver.list] reports a
// malformed position.
func (a *Archiver) needed() event.Position {
	if all, _ := neededPositions(a.connector.Stored().State); len(all) > 0 {
		return all[0]
	}
	return event.Position{}
}
