package gtid

import (
	"cmp"
	"slices"
)

// Empty reports whether the set contains no GTID.
func (s *MySQLSet) Empty() bool { return len(s.sids) == 0 }

// Continues reports whether earlier contains every source of s, and its numbers for that source
// all precede those in s.
func (s *MySQLSet) Continues(earlier *MySQLSet) bool {
	for _, e := range s.sids {
		i := slices.IndexFunc(earlier.sids, func(o sidIntervals) bool { return o.sid == e.sid })
		if i < 0 {
			return false
		}
		if before := earlier.sids[i].intervals; before[len(before)-1].last > e.intervals[0].first {
			return false
		}
	}
	return true
}

// Includes reports whether the set contains every GTID of o, which must not be a result of Add.
func (s *MySQLSet) Includes(o *MySQLSet) bool { return len(o.Without(s.flattenHot()).sids) == 0 }

// flattenHot returns an equal set that has no hot interval.
func (s *MySQLSet) flattenHot() *MySQLSet {
	if s.end == 0 {
		return s
	}
	return s.Without(&MySQLSet{})
}

// Contains reports whether g is in the set, which must not be a result of Add.
func (s *MySQLSet) Contains(g *MySQL) bool {
	i, found := searchSID(s.sids, g.SID)
	if !found {
		return false
	}
	intervals := s.sids[i].intervals
	j, _ := slices.BinarySearchFunc(intervals, g.GNO, func(v interval, n uint64) int { return cmp.Compare(v.last, n) })
	return j < len(intervals) && intervals[j].first <= g.GNO
}

// HasSource reports whether the set contains a GTID of a server.
func (s *MySQLSet) HasSource(uuid string) bool {
	return slices.ContainsFunc(s.sids, func(e sidIntervals) bool { return e.sid.serverUUID() == uuid })
}

// StartsBefore reports whether the GTIDs of a server start at a lower number in s than in o.
// It compares only the tags that both sets contain.
func (s *MySQLSet) StartsBefore(o *MySQLSet, uuid string) bool {
	return slices.ContainsFunc(o.sids, func(e sidIntervals) bool {
		i, found := searchSID(s.sids, e.sid)
		return found && e.sid.serverUUID() == uuid && s.sids[i].intervals[0].first < e.intervals[0].first
	})
}
