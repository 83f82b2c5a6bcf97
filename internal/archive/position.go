package archive

import (
	"cmp"
	"errors"
	"slices"

	"cdcd/event"
	"cdcd/internal/position/gtid"
)

// ComparePlaces compares two positions in one server's binlog by file and offset. A longer file
// name sorts later: binlog.1000000 follows binlog.999999.
func ComparePlaces(file string, offset uint64, otherFile string, otherOffset uint64) int {
	if file == otherFile {
		return cmp.Compare(offset, otherOffset)
	}
	return cmp.Or(cmp.Compare(len(file), len(otherFile)), cmp.Compare(file, otherFile))
}

// Covers reports whether every transaction before q also precedes p. It compares GTIDs if both
// have them, and otherwise the files and offsets of one server.
func Covers(p, q event.Position) (bool, error) {
	a, err1 := parsePoint(p)
	b, err2 := parsePoint(q)
	err := errors.Join(err1, err2)
	return err == nil && a.covers(b), err
}

// Needed returns pos moved back before its earliest prepared XA branch that has rows.
func Needed(pos event.Position) (event.Position, error) {
	branches := slices.DeleteFunc(slices.Clone(pos.Prepared), func(b event.Branch) bool { return b.File == "" })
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
	set, err := gtid.ParseMySQLSet(pos.GTIDs.String())
	if err != nil {
		return event.Position{}, err
	}
	for _, b := range branches {
		prepare, err := gtid.ParseMySQLSet(b.GTID)
		if err != nil {
			return event.Position{}, err
		}
		set = set.Without(prepare)
	}
	pos.GTIDs = set
	return pos, nil
}

// scope limits the positions that are comparable. A zero field is unknown, and matches any value.
type scope struct {
	history  int // GTIDs are unique within a history, which ends at a binlog reset
	timeline int // files and offsets are unique within a timeline
}

func conflicts(a, b int) bool { return a != 0 && b != 0 && a != b }

// point is a parsed position.
type point struct {
	event.Position
	scope
	mysql *gtid.MySQLSet
	maria gtid.MariaDBSet
}

func parsePoint(pos event.Position) (p point, err error) {
	p.Position = pos
	switch {
	case pos.GTIDs == nil:
	case pos.Flavor == event.MariaDB:
		p.maria, err = gtid.ParseMariaDBSet(pos.GTIDs.String())
	default:
		p.mysql, err = gtid.ParseMySQLSet(pos.GTIDs.String())
	}
	return p, err
}

// covers reports whether every transaction before q also precedes p. This is a partial order.
func (p point) covers(q point) bool {
	switch {
	case conflicts(p.history, q.history):
		return false
	case p.mysql != nil && q.mysql != nil:
		return p.mysql.Includes(q.mysql)
	case p.maria != nil && q.maria != nil:
		return !slices.ContainsFunc(q.maria, func(g gtid.MariaDB) bool { return !p.passed(g, q) })
	}
	return p.sharesFiles(q) && p.compareOffset(q) >= 0
}

// passed reports whether p is at or after g, which is one of q's GTIDs.
func (p point) passed(g gtid.MariaDB, q point) bool {
	i := slices.IndexFunc(p.maria, func(own gtid.MariaDB) bool { return own.Domain == g.Domain })
	switch {
	case i < 0:
		return false
	case p.maria[i].Server == g.Server:
		return p.maria[i].Seq >= g.Seq
	case p.timeline != 0 && p.timeline == q.timeline && p.sharesFiles(q):
		// Only gtid_strict_mode orders the sequence numbers of different servers.
		return p.compareOffset(q) >= 0
	}
	return p.maria[i].Seq > g.Seq
}

func (p point) equals(q point) bool { return p.covers(q) && q.covers(p) }

func (p point) sharesFiles(q point) bool {
	return p.File != "" && q.File != "" && p.Server == q.Server && !conflicts(p.timeline, q.timeline)
}

func (p point) compareOffset(q point) int { return ComparePlaces(p.File, p.Offset, q.File, q.Offset) }

// advance returns the position of a reader that started at p and has read a chain up to end. It
// differs from end if the two come from servers with different commit orders.
func (p point) advance(end point) point {
	switch {
	case end.covers(p):
		return end
	case p.covers(end):
		return p
	case p.mysql != nil && end.mysql != nil:
		union := p.mysql.Without(end.mysql)
		union.Merge(end.mysql)
		end.mysql, end.GTIDs = union, union
	case p.maria != nil && end.maria != nil:
		for _, g := range p.maria {
			if !end.maria.Contains(g) {
				end.maria = end.maria.Add(g).(gtid.MariaDBSet)
			}
		}
		end.GTIDs = end.maria
	}
	end.File, end.Offset = "", 0
	return end
}
