package position

import (
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
)

// Scope selects the facts to read from a server. Listing its files is costly: the server opens each
// one, and cannot rotate the binlog meanwhile.
type Scope uint8

// Each scope includes the previous ones.
const (
	Executed Scope = iota // the executed GTIDs
	Retained              // the GTIDs of Facts.Oldest, and Facts.Galera
	Files                 // the files and offsets
)

// Facts describes a server's binlog at one moment.
type Facts struct {
	ID       string // server_uuid, or MariaDB's server_id
	HasGTIDs bool   // false on MySQL unless gtid_mode is ON
	Galera   bool

	Logged Set // gtid_executed, or MariaDB's gtid_binlog_state
	// Applied has transactions that Logged may omit. MySQL sends those of gtid_owned before they
	// commit. A MariaDB replica may have those of its backup only in gtid_slave_pos.
	Applied Set

	Oldest, End Point    // the range in which a dump can start
	Files       []string // without those that were deleted
}

// Originated reports whether a GTID source, a UUID or MariaDB's domain and server ID, is s.
func (s *Facts) Originated(source string) bool {
	return source == s.ID || strings.HasSuffix(source, "-"+s.ID)
}

// Own returns the GTIDs of a set that s itself assigned.
func (s *Facts) Own(set Set) Set { return set.Select(s.Originated) }

// Has reports whether s has executed a transaction, which it may have purged.
func (s *Facts) Has(id gtid.ID) bool {
	if g, ok := id.(*gtid.MySQL); ok {
		return s.Logged.mysql.Contains(g) || s.Applied.mysql.Contains(g)
	}
	g := id.(gtid.MariaDB)
	if last := max(s.Logged.last(g), s.Applied.last(g)); last > 0 {
		return g.Seq <= last
	}
	// A backup names only the last server of each domain.
	if s.Logged.hasDomain(g) {
		return s.End.Before.overtakes(g, bySequence)
	}
	return s.Applied.overtakes(g, bySequence)
}

// Lacks returns the GTIDs of a set for which [Facts.Has] is false.
func (s *Facts) Lacks(set Set) Set {
	return Set{set.Without(s.Logged).Without(s.Applied).mysql, omit(set.maria, func(g gtid.MariaDB) bool { return s.Has(g) })}
}

// Retains reports whether s has purged nothing after pos.
func (s *Facts) Retains(pos event.Position) (bool, error) {
	p, err := Parse(pos)
	if err == nil && p.SharesGTIDs(s.Oldest) {
		return p.UnreadBefore(s.Oldest, s.Logged).Empty(), nil
	}
	return err == nil && p.Covers(s.Oldest), err
}

// HasPurgedFile reports whether a file name precedes the server's first file.
func (s *Facts) HasPurgedFile(name string) bool {
	return CompareOffsets(name, 0, s.Oldest.File, 0) < 0
}

// Reuses reports whether s may assign a GTID again that was read in or before a file, given that s no
// longer has that file. After a reset, a server reuses those of its own GTIDs that are not purged.
func (s *Facts) Reuses(read Set, file string) bool {
	// Without gtid_strict_mode, another server may have continued with a lower number.
	own := s.Oldest.unread(s.Own(read), func(last, g gtid.MariaDB) bool { return last.Seq >= g.Seq || s.HasPurgedFile(file) })
	// Continue decides whether a missing domain matters, because gtid.source.* may exclude it.
	return !own.mysql.Empty() || slices.ContainsFunc(own.maria, s.Logged.hasDomain)
}

// Common reduces the GTIDs of a position to the server's own history. A MariaDB GTID moves back to
// the last one from its source, or else to the oldest position. If neither exists, it is left for
// the server to accept or reject.
func (s *Facts) Common(read Set) Set {
	common, oldest := Set{*read.mysql.Intersect(&s.Logged.mysql), slices.Clone(read.maria)}, s.Oldest.Before.maria
	for i, g := range read.maria {
		if last := s.Logged.last(g); last > 0 {
			common.maria[i].Seq = min(g.Seq, last)
		} else if j := slices.IndexFunc(oldest, func(o gtid.MariaDB) bool { return o.Domain == g.Domain && o.Seq < g.Seq }); j >= 0 {
			common.maria[i] = oldest[j]
		}
	}
	return common
}

// ErrReassigned means that a server has another transaction under a GTID that was read.
var ErrReassigned = problem.New("position.reassigned", "now identifies another transaction")
