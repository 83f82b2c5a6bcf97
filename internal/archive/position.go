package archive

import (
	"cdcd/event"
	"cdcd/internal/position"
)

// scope limits the positions that are comparable. A zero field is unknown, and matches any value.
type scope struct {
	history  int // GTIDs are unique within a history, which ends at a binlog reset
	timeline int // files and offsets are unique within a timeline
}

func conflicts(a, b int) bool { return a != 0 && b != 0 && a != b }

// point is a parsed position with its scope.
type point struct {
	position.Point
	scope
}

func parsePoint(pos event.Position) (point, error) {
	p, err := position.Parse(pos)
	return point{Point: p}, err
}

// covers reports whether every transaction before q also precedes p. This is a partial order.
func (p point) covers(q point) bool {
	switch {
	case conflicts(p.history, q.history):
		return false
	case !p.SharesGTIDs(q.Point):
		return p.sharesFiles(q) && p.Covers(q.Point)
	case p.timeline != 0 && p.timeline == q.timeline && p.sharesFiles(q):
		return p.CoversInBinlog(q.Point)
	}
	return p.Covers(q.Point)
}

func (p point) equals(q point) bool { return p.covers(q) && q.covers(p) }

func (p point) sharesFiles(q point) bool {
	return p.SharesFiles(q.Point) && !conflicts(p.timeline, q.timeline)
}

// advance returns the position of a reader that started at p and has read a chain up to end. It
// differs from end if the two come from servers with different commit orders.
func (p point) advance(end point) point {
	switch {
	case end.covers(p):
		return end
	case p.covers(end):
		return p
	}
	end.Point = end.Join(p.Point)
	return end
}
