package gtid

import (
	"cmp"
	"slices"
)

// Empty reports whether the set contains no GTID.
func (s *MySQLSet) Empty() bool { return len(s.sids) == 0 }

// Continues reports whether every GTID in s comes after those in the earlier set. For example,
// uuid:7-9 continues uuid:1-5. Each server UUID and tag of s is compared separately, and must
// also occur in the earlier set.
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

// flattenHot returns an equal set whose intervals contain all GTIDs. The intervals of s may be
// incomplete, because [MySQLSet.Add] records the newest GTIDs only in s.end.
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

// StartsBefore reports whether s starts at a lower transaction number than o for the given
// server UUID. For example, uuid:3-9 starts before uuid:5-6. With tagged GTIDs, it returns true
// if this holds for any tag that both sets contain.
func (s *MySQLSet) StartsBefore(o *MySQLSet, uuid string) bool {
	return slices.ContainsFunc(o.sids, func(e sidIntervals) bool {
		i, found := searchSID(s.sids, e.sid)
		return found && e.sid.serverUUID() == uuid && s.sids[i].intervals[0].first < e.intervals[0].first
	})
}

// Intersect returns the GTIDs that are in both sets.
func (s *MySQLSet) Intersect(o *MySQLSet) *MySQLSet { return s.Without(s.Without(o)) }
