package gtid

import (
	"cmp"
	"slices"
)

// Empty reports whether the set contains no GTID.
func (s *MySQLSet) Empty() bool { return len(s.sids) == 0 }

// Continues reports whether s comes entirely after the given set: for each server UUID and tag
// in s, the given set has transaction numbers too, and all of them precede those in s.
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

// Includes reports whether s contains every GTID of o. The set o must not come from
// [MySQLSet.Add].
func (s *MySQLSet) Includes(o *MySQLSet) bool { return len(o.Without(s.flattenHot()).sids) == 0 }

// flattenHot returns an equal set with s.end folded into the intervals, so that they can be
// read directly.
func (s *MySQLSet) flattenHot() *MySQLSet {
	if s.end == 0 {
		return s
	}
	return s.Without(&MySQLSet{})
}

// Contains reports whether g is in the set. The set must not come from [MySQLSet.Add], which
// stores the newest GTIDs in a field that Contains ignores.
func (s *MySQLSet) Contains(g *MySQL) bool {
	i, found := searchSID(s.sids, g.SID)
	if !found {
		return false
	}
	intervals := s.sids[i].intervals
	j, _ := slices.BinarySearchFunc(intervals, g.GNO, func(v interval, n uint64) int { return cmp.Compare(v.last, n) })
	return j < len(intervals) && intervals[j].first <= g.GNO
}

// HasSource reports whether the set contains a GTID with the given server UUID.
func (s *MySQLSet) HasSource(uuid string) bool {
	return slices.ContainsFunc(s.sids, func(e sidIntervals) bool { return e.sid.serverUUID() == uuid })
}

// StartsBefore reports whether the lowest transaction number for the given server UUID is lower
// in s than in o. Each GTID tag is compared separately, and only if both sets contain it.
func (s *MySQLSet) StartsBefore(o *MySQLSet, uuid string) bool {
	return slices.ContainsFunc(o.sids, func(e sidIntervals) bool {
		i, found := searchSID(s.sids, e.sid)
		return found && e.sid.serverUUID() == uuid && s.sids[i].intervals[0].first < e.intervals[0].first
	})
}
