package position

import (
	"errors"
	"strings"

	"cdcd/event"
	"cdcd/internal/position/gtid"
)

// Need describes a reader that continues by GTIDs. Only From is required.
type Need struct {
	From event.Position // includes the prepared XA branches, which are read again
	Seen []string       // the GTID sets of later transactions whose changes were published

	// Required and Published apply gtid.source.*. They select the sources that the server must have,
	// and those that it must not have purged. nil selects all.
	Required, Published func(source string) bool

	Harmless Set  // errant transactions, which their own server may purge and others may lack
	MayLag   bool // From may have been read from another server
	Verified bool // the server has confirmed the GTIDs at the offset of From
	NoDump   bool // no dump starts at From, so none can disprove it
}

// Outcome summarizes a [Verdict].
type Outcome uint8

// With Lagging, Reloading and Reset, Verdict.Missing is not empty.
const (
	FromServer Outcome = iota // the server has all that the reader needs
	ViaArchive                // the archive has what the server has purged
	Purged                    // neither has Verdict.Lost
	Lagging                   // the server may still receive the missing transactions
	Reloading                 // a replica's binlog was reset, and a restore has not set gtid_purged yet
	Reset                     // the server has lost transactions that were read from it
)

// Verdict is the result of [Continue].
type Verdict struct {
	Outcome Outcome
	Start   Set // the GTIDs of Need.From, adapted to the server's excluded sources

	// Unlogged has the transactions that were read, but that the server's binlog does not list. Missing
	// omits those that a MariaDB server may have from a backup, which only a dump can disprove.
	Unlogged, Missing Set
	Diverged          bool // other MariaDB servers have used the sequence numbers of all missing GTIDs
	// Forked means that the server has only part of the position's history, and has continued it with
	// transactions of its own.
	Forked bool
	// Committing means that MySQL has logged the missing transactions, but not committed them yet.
	Committing bool

	// The unread transactions that the server has purged, and that the archive lacks, are divided into
	// those that the reader needs, those of unpublished sources, and the harmless ones.
	Lost, Excluded, Harmless Set
}

// Continue decides whether a reader can continue on a server. archived is the position up to which the
// archive continues n.From, or zero. Continue fails only for a malformed GTID set.
func Continue(n Need, s *Facts, archived event.Position) (v Verdict, _ error) {
	n.From.Flavor = s.End.Flavor
	read, err1 := Parse(n.From)
	seen, err2 := ParseSet(n.From.Flavor, strings.Join(n.Seen, ","))
	from, err3 := parseNeeded(n.From)
	archiveEnd, err4 := parseNeeded(archived)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return v, err
	}
	v.findMissing(n, s, read.Before, seen)
	v.findLost(n, s, from)
	if !v.Lost.Empty() && archived.GTIDs != nil {
		v.Outcome = ViaArchive
		v.findLost(n, s, archiveEnd)
	}
	v.Committing = !v.Missing.Empty() && v.Missing.Without(Set{mysql: s.Applied.mysql}).Empty()
	isBlankReplica := n.From.Flavor == event.MySQL && s.Logged.Empty() && s.Own(v.Missing).Empty()
	switch {
	case v.Missing.Empty() && v.Lost.Empty():
	case v.Missing.Empty():
		v.Outcome = Purged
	case n.MayLag, v.Committing:
		v.Outcome = Lagging
	case isBlankReplica:
		v.Outcome = Reloading
	default:
		v.Outcome = Reset
	}
	return v, nil
}

// parseNeeded ignores a branch without a GTID, because the dump verifies its file and offset.
func parseNeeded(pos event.Position) (Point, error) {
	pos.Prepared = omit(pos.Prepared, func(b event.Branch) bool { return b.GTID == "" })
	needed, err1 := Needed(pos)
	p, err2 := Parse(needed)
	return p, errors.Join(err1, err2)
}

// findMissing determines whether the server has executed what was read.
func (v *Verdict) findMissing(n Need, s *Facts, read, seen Set) {
	purged := s.Oldest.Before
	executed := s.Logged.Union(Set{mysql: s.Applied.mysql})
	v.Start = read.AfterFailover(executed, purged.Without(purged.Select(n.Published)), n.Required)
	foreignHarmless := n.Harmless.Without(s.Own(n.Harmless))
	v.Unlogged = v.Start.Union(seen.Select(n.Required)).Without(s.Logged).Without(foreignHarmless)
	// Having applied a transaction is not enough: the binlog must have reached it, or a dump would skip
	// its successors. An excluded source needs only that, because MariaDB requires its domain.
	v.Missing = s.End.Unreached(v.Unlogged)
	if n.Verified {
		return // a replayed GTID may have lowered its source in s.Logged
	}
	required := v.Unlogged.Select(n.Required)
	excluded := s.End.unread(v.Unlogged.Without(required), bySequence)
	v.Missing = v.Missing.Union(s.Lacks(required.Union(excluded)))
	if n.NoDump {
		backup := Point{Before: s.Applied.Without(s.Logged).Union(s.Oldest.Before)}
		v.Missing = v.Missing.Union(backup.unread(required, bySequence))
	}
	common := read
	if !s.Own(read).Empty() { // the source of a replica lacks all of its errant transactions, and has lost none
		common = v.Missing
	}
	hasContinued := !s.Own(s.Logged).Without(read).Without(seen).Without(n.Harmless).Empty()
	v.Forked = !v.Missing.Empty() && hasContinued && !s.Logged.Select(common.hasSource).Empty()
	v.Diverged = !v.Missing.Empty() && s.End.unread(v.Missing, func(last, g gtid.MariaDB) bool { return last.Seq >= g.Seq }).Empty()
}

// findLost determines whether the server retains what follows a point.
func (v *Verdict) findLost(n Need, s *Facts, from Point) {
	purged := from.UnreadBefore(s.Oldest, s.Logged)
	harmful := purged.Without(s.Own(n.Harmless))
	// A MariaDB GTID of an excluded source may follow transactions of any other.
	v.Lost = Set{harmful.Select(n.Published).mysql, harmful.maria}
	v.Excluded, v.Harmless = harmful.Without(v.Lost), purged.Without(harmful)
}
