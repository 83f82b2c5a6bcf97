package position

import (
	"cmp"
	"errors"
	"slices"

	"cdcd/event"
	"cdcd/internal/position/gtid"
)

// Point is a parsed position.
type Point struct {
	event.Position

	Before Set // the position's GTIDs; on MariaDB, one for each domain
	State  Set // the Gtid_list of the MariaDB file that starts here, if it was read
}

// Parse parses the GTIDs of a position, if it has any.
func Parse(pos event.Position) (p Point, err error) {
	p.Position = pos
	switch {
	case pos.GTIDs == nil:
	case pos.Flavor == event.MariaDB:
		p.Before.maria, err = gtid.ParseMariaDBSet(pos.GTIDs.String())
	default:
		p.Before, err = ParseSet(pos.Flavor, pos.GTIDs.String())
	}
	return p, err
}

// Covers is [Point.Covers] for positions that are not parsed yet.
func Covers(p, q event.Position) (bool, error) {
	a, err1 := Parse(p)
	b, err2 := Parse(q)
	err := errors.Join(err1, err2)
	return err == nil && a.Covers(b), err
}

// Covers reports whether every transaction before q also precedes p. It compares GTIDs if both
// have them, and otherwise the files and offsets of one server. This is a partial order.
func (p Point) Covers(q Point) bool {
	if p.SharesGTIDs(q) {
		return p.unread(q.Before, bySequence).Empty()
	}
	return p.SharesFiles(q) && p.CompareOffset(q) >= 0
}

// IsBehind reports whether p lacks a transaction before q in one of the domains or UUIDs of sources.
func (p Point) IsBehind(q Point, sources Set) bool {
	uuids := map[string]bool{}
	sources.mysql.Divide(func(uuid string) bool { uuids[uuid] = true; return true })
	missing := p.unread(q.Before, bySequence)
	shared, _ := missing.mysql.Divide(func(uuid string) bool { return uuids[uuid] })
	return !shared.Empty() || slices.ContainsFunc(missing.maria, sources.hasDomain)
}

// CoversInBinlog is like Covers for two offsets that are known to be in the same binlog. It is exact
// without gtid_strict_mode too.
func (p Point) CoversInBinlog(q Point) bool {
	byOffset := func(_, _ gtid.MariaDB) bool { return p.CompareOffset(q) >= 0 }
	return p.unread(q.Before, byOffset).Empty()
}

// UnreadBefore returns the GTIDs before the start of a file that do not precede p. Whatever its
// number, a MariaDB GTID follows that start if it is logged, but not in file.State yet.
func (p Point) UnreadBefore(file Point, logged Set) Set {
	return p.unread(file.Before, func(last, g gtid.MariaDB) bool {
		listed := file.State.last(last)
		mayBeInBackup := listed == 0 && last.Seq < g.Seq // a backup names only the last server
		return bySequence(last, g) || (file.State.hasDomain(g) && !mayBeInBackup && listed < last.Seq && last.Seq <= logged.last(last))
	})
}

// Unreached returns the GTIDs of s that cannot precede p, in whichever order servers have written.
func (p Point) Unreached(s Set) Set {
	return p.unread(s, func(_, _ gtid.MariaDB) bool { return true })
}

// order reports whether last follows g, which another server wrote in the same domain.
type order func(last, g gtid.MariaDB) bool

// bySequence is the order that gtid_strict_mode enforces. Equal numbers mean that the servers diverged.
func bySequence(last, g gtid.MariaDB) bool { return last.Seq > g.Seq }

// unread returns the GTIDs of s that do not precede p.
func (p Point) unread(s Set, follows order) Set {
	s = s.Without(p.Before)
	s.maria = slices.DeleteFunc(s.maria, func(g gtid.MariaDB) bool { return p.Before.overtakes(g, follows) })
	return s
}

// overtakes reports whether another server has continued g's domain after g.
func (s Set) overtakes(g gtid.MariaDB, follows order) bool {
	return slices.ContainsFunc(s.maria, func(last gtid.MariaDB) bool {
		return last.Domain == g.Domain && last.Server != g.Server && follows(last, g)
	})
}

// SharesGTIDs reports whether both points have GTIDs of the same flavor.
func (p Point) SharesGTIDs(q Point) bool {
	return p.GTIDs != nil && q.GTIDs != nil && p.Flavor.Dialect() == q.Flavor.Dialect()
}

// SharesFiles reports whether both points have a file of the same server.
func (p Point) SharesFiles(q Point) bool { return p.File != "" && q.File != "" && p.Server == q.Server }

// CompareOffset applies [CompareOffsets] to two points.
func (p Point) CompareOffset(q Point) int { return CompareOffsets(p.File, p.Offset, q.File, q.Offset) }

// CompareOffsets compares two positions in one server's binlog by file and offset. A longer file
// name sorts later: binlog.1000000 follows binlog.999999.
func CompareOffsets(file string, offset uint64, otherFile string, otherOffset uint64) int {
	if file == otherFile {
		return cmp.Compare(offset, otherOffset)
	}
	return cmp.Or(cmp.Compare(len(file), len(otherFile)), cmp.Compare(file, otherFile))
}

// Join returns the point after the transactions of both p and q. It has no file.
func (p Point) Join(q Point) Point {
	p.File, p.Offset = "", 0
	if !p.SharesGTIDs(q) {
		return p
	}
	domains := gtid.MariaDBSet(p.Before.maria)
	for _, g := range omit(q.Before.maria, domains.Contains) {
		domains = domains.Add(g).(gtid.MariaDBSet)
	}
	p.Before = Set{p.Before.Union(q.Before).mysql, domains}
	p.GTIDs = p.Before
	return p
}

// Needed returns pos moved back before its earliest prepared XA branch that has rows.
func Needed(pos event.Position) (event.Position, error) {
	branches := omit(pos.Prepared, func(b event.Branch) bool { return b.File == "" })
	pos.Prepared = nil
	if len(branches) == 0 {
		return pos, nil
	}
	first := branches[0]
	if pos.GTIDs == nil || first.GTID == "" {
		pos.File, pos.Offset, pos.GTIDs = first.File, first.Offset, nil
		return pos, nil
	}
	pos.File, pos.Offset = "", 0 // after a failover, the branch's file is another server's
	if pos.Flavor == event.MariaDB {
		pos.GTIDs = event.GTIDText(first.Before)
		return pos, nil
	}
	read, err := ParseSet(pos.Flavor, pos.GTIDs.String())
	for _, b := range branches {
		prepare, malformed := ParseSet(pos.Flavor, b.GTID)
		read, err = read.Without(prepare), cmp.Or(err, malformed)
	}
	pos.GTIDs = read.MySQL()
	return pos, err
}
