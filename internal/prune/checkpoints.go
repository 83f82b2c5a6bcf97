package prune

import (
	"encoding/json"
	"slices"

	"cdcd/internal/mark/note"
	"cdcd/internal/position"
	"cdcd/schema"
)

const (
	maxCheckpoints = 32
	maxNoteBytes   = 32 << 10 // two checkpoints with large GTID sets may exceed it
)

// progress holds the checkpoints. The history itself contains no positions.
type progress note.Checkpoints

// size returns the bytes of the stored note.
func (p *progress) size() int {
	data, _ := json.Marshal(p) //nolint:errchkjson // cannot fail for these types
	return len(data)
}

func (p *progress) store(w note.Writer) { note.SchemaCheckpoints.Set(w, note.Checkpoints(*p)) }

// add records a checkpoint, unless the previous one is close.
func (p *progress) add(c note.Checkpoint) {
	// The connector reuses version numbers after it has returned to an older state.
	p.Checkpoints = slices.DeleteFunc(p.Checkpoints, func(old note.Checkpoint) bool { return old.Version > c.Version })
	if p.Expired > c.Version {
		p.Expired = 0
	}
	last := p.Expired
	if n := len(p.Checkpoints); n > 0 {
		last = p.Checkpoints[n-1].Version
	}
	if c.Version >= last+minVersions {
		p.Checkpoints = append(p.Checkpoints, c)
	}
	for len(p.Checkpoints) > maxCheckpoints || (len(p.Checkpoints) > 2 && p.size() > maxNoteBytes) {
		p.removeDensest()
	}
}

// removeDensest removes the checkpoint with the closest neighbors. The oldest one stays until it expires.
func (p *progress) removeDensest() {
	gap := func(i int) schema.Version { return p.Checkpoints[i+1].Version - p.Checkpoints[i-1].Version }
	densest := 1
	for i := 2; i < len(p.Checkpoints)-1; i++ {
		if gap(i) < gap(densest) {
			densest = i
		}
	}
	p.Checkpoints = slices.Delete(p.Checkpoints, densest, densest+1)
}

// expire removes the checkpoints up to the newest one that no rewind can precede, and reports whether
// there is one.
func (p *progress) expire(retained []span) bool {
	for i, c := range slices.Backward(p.Checkpoints) {
		at, err := position.Parse(c.Position)
		if err == nil && !slices.ContainsFunc(retained, func(s span) bool { return s.startsBefore(at) }) {
			p.Expired, p.Checkpoints = c.Version, p.Checkpoints[i+1:]
			return true
		}
	}
	return false
}

// span is a readable part of a binlog or of the archive.
type span struct{ start, end position.Point }

// startsBefore reports whether s has, or may still receive, a transaction before p. A purged errant
// transaction makes start and p incomparable, so that only the end shows their common history.
func (s span) startsBefore(p position.Point) bool {
	return !s.start.Covers(p) && (p.Covers(s.start) || s.end.Covers(p) || s.start.IsBehind(p, s.end.Before))
}
