package position

import (
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/position/gtid"
)

// Set is an immutable set of transactions of either flavor. The zero value is empty.
type Set struct {
	mysql gtid.MySQLSet
	maria []gtid.MariaDB // the last GTID of each domain and server
}

// ParseSet parses the format of gtid_executed, or of MariaDB's gtid_binlog_state.
func ParseSet(flavor event.Flavor, text string) (s Set, _ error) {
	if flavor != event.MariaDB {
		parsed, err := gtid.ParseMySQLSet(text)
		return MySQLSet(parsed), err
	}
	for part := range strings.SplitSeq(text, ",") {
		one, err := gtid.ParseMariaDBSet(part)
		if err != nil {
			return Set{}, err
		}
		s = s.Union(Set{maria: one})
	}
	return s, nil
}

// MySQLSet converts a set that is nil, or does not come from [gtid.MySQLSet.Add].
func MySQLSet(s *gtid.MySQLSet) Set {
	if s == nil {
		return Set{}
	}
	return Set{mysql: *s}
}

// MySQL returns the MySQL GTIDs of s. They must not be modified.
func (s Set) MySQL() *gtid.MySQLSet { return &s.mysql }

// String formats s as the server does.
func (s Set) String() string { return s.mysql.String() + gtid.MariaDBSet(s.maria).String() }

// Empty reports whether s contains no transaction.
func (s Set) Empty() bool { return s.mysql.Empty() && len(s.maria) == 0 }

// Without returns the GTIDs of s that are not in o.
func (s Set) Without(o Set) Set {
	return Set{*s.mysql.Without(&o.mysql), omit(s.maria, func(g gtid.MariaDB) bool { return g.Seq <= o.last(g) })}
}

// Union returns the GTIDs that are in either set.
func (s Set) Union(o Set) Set {
	union := s.Without(o)
	union.mysql.Merge(&o.mysql)
	union.maria = append(union.maria, o.Without(union).maria...)
	return union
}

// Select returns the GTIDs whose source matches. A nil function matches all; see [gtid.ID].
func (s Set) Select(match func(source string) bool) Set {
	if match == nil {
		return s
	}
	selected, _ := s.mysql.Divide(match)
	return Set{*selected, omit(s.maria, func(g gtid.MariaDB) bool { return !match(g.Source()) })}
}

// HasOther reports whether Select would omit a GTID.
func (s Set) HasOther(match func(source string) bool) bool {
	return match != nil && !s.Select(func(source string) bool { return !match(source) }).Empty()
}

// AfterFailover adapts the GTIDs that were read to a server, which need not have the sources that are
// not required. binlog.GTIDsAfterFailover describes the result.
func (s Set) AfterFailover(executed, purged Set, required func(source string) bool) Set {
	excluded := func(source string) bool { return required != nil && !required(source) }
	absent := s.Without(executed).Select(excluded)
	absent.maria = omit(absent.maria, executed.hasDomain)
	return s.Without(absent).Union(Set{mysql: purged.Select(excluded).mysql})
}

// last returns the last sequence number of g's domain and server, or 0.
func (s Set) last(g gtid.MariaDB) uint64 {
	for _, own := range s.maria {
		if own.Domain == g.Domain && own.Server == g.Server {
			return own.Seq
		}
	}
	return 0
}

func (s Set) hasDomain(g gtid.MariaDB) bool {
	return slices.ContainsFunc(s.maria, func(own gtid.MariaDB) bool { return own.Domain == g.Domain })
}

func omit[T any](all []T, match func(T) bool) []T { return slices.DeleteFunc(slices.Clone(all), match) }

func (s Set) hasSource(source string) bool {
	return !s.Select(func(other string) bool { return other == source }).Empty()
}
