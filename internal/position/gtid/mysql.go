package gtid

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
)

// SID names the origin of MySQL transactions: server uuid and optional tag.
type SID struct {
	UUID [16]byte
	Tag  string
}

func (s SID) compare(o SID) int {
	if c := slices.Compare(s.UUID[:], o.UUID[:]); c != 0 {
		return c
	}
	return cmp.Compare(s.Tag, o.Tag)
}

// MySQL is a MySQL GTID, written as uuid:gno or uuid:tag:gno.
type MySQL struct {
	SID SID
	GNO uint64
}

// String formats the GTID as uuid:number or uuid:tag:number.
func (g *MySQL) String() string {
	return string(strconv.AppendUint(g.SID.appendPrefix(make([]byte, 0, 64)), g.GNO, 10))
}

// appendPrefix appends "uuid:" or "uuid:tag:".
func (s SID) appendPrefix(b []byte) []byte {
	b = append(appendUUID(b, s.UUID), ':')
	if s.Tag != "" {
		b = append(append(b, s.Tag...), ':')
	}
	return b
}

// Source returns the server uuid.
func (g *MySQL) Source() string { return g.SID.serverUUID() }

// serverUUID returns the UUID without the tag.
func (s SID) serverUUID() string { return string(appendUUID(nil, s.UUID)) }

func appendUUID(b []byte, u [16]byte) []byte {
	b = append(hex.AppendEncode(b, u[:4]), '-')
	b = append(hex.AppendEncode(b, u[4:6]), '-')
	b = append(hex.AppendEncode(b, u[6:8]), '-')
	b = append(hex.AppendEncode(b, u[8:10]), '-')
	return hex.AppendEncode(b, u[10:])
}

// interval is an inclusive range of transaction numbers.
type interval struct{ first, last uint64 }

// sidIntervals holds the transaction numbers of one server UUID and tag. The intervals are
// sorted, disjoint and not adjacent.
type sidIntervals struct {
	sid       SID
	intervals []interval
}

// MySQLSet is an immutable set of MySQL GTIDs. Most additions extend the same interval by one,
// so the end of that "hot" interval is stored in a separate field. [MySQLSet.Add] can then
// share all intervals with the old set instead of copying them. It also preallocates the sets
// for the next few transaction numbers.
type MySQLSet struct {
	sids []sidIntervals // sorted by sid; never changed once shared
	hot  int            // index in sids of the entry that Add extended last
	end  uint64         // if nonzero, overrides the end of sids[hot]'s last interval
	next *MySQLSet      // preallocated result of adding transaction end+1, or nil
}

var _ Set = (*MySQLSet)(nil)

// Add implements [Set].
func (s *MySQLSet) Add(g ID) Set {
	m := g.(*MySQL)
	switch {
	case s.end == 0 || s.end+1 != m.GNO || s.sids[s.hot].sid != m.SID:
		return s.rebuildWith(*m)
	case s.next != nil:
		return s.next
	}
	sets, next := new([allocBatch]MySQLSet), (*MySQLSet)(nil)
	for i := len(sets) - 1; i >= 0; i-- {
		set := &sets[i]
		set.sids, set.hot, set.end, set.next = s.sids, s.hot, m.GNO+uint64(i), next
		next = set
	}
	return next
}

// rebuildWith is the slow path of Add. It returns a copy of s that contains g, set up so that
// the next GTID from the same server can be added without copying.
func (s *MySQLSet) rebuildWith(g MySQL) *MySQLSet {
	sids := slices.Clone(s.sids)
	if s.end != 0 {
		iv := slices.Clone(sids[s.hot].intervals)
		iv[len(iv)-1].last = s.end
		sids[s.hot].intervals = iv
	}
	i, found := searchSID(sids, g.SID)
	if !found {
		sids = slices.Insert(sids, i, sidIntervals{sid: g.SID})
	}
	iv := insertInterval(sids[i].intervals, interval{g.GNO, g.GNO})
	sids[i].intervals = iv
	return &MySQLSet{sids: sids, hot: i, end: iv[len(iv)-1].last}
}

// insertInterval returns the union of sorted intervals and n as a new slice.
func insertInterval(in []interval, n interval) []interval {
	out := make([]interval, 0, len(in)+1)
	for i, v := range in {
		switch {
		case v.last+1 < n.first:
			out = append(out, v)
		case n.last+1 < v.first:
			return append(append(out, n), in[i:]...)
		default:
			n = interval{min(v.first, n.first), max(v.last, n.last)}
		}
	}
	return append(out, n)
}

// String formats the set like gtid_executed: sorted by server UUID, with each tag listed after
// its UUID.
func (s *MySQLSet) String() string {
	var b []byte
	for i, e := range s.sids {
		switch {
		case i > 0 && s.sids[i-1].sid.UUID == e.sid.UUID:
		case i > 0:
			b = appendUUID(append(b, ','), e.sid.UUID)
		default:
			b = appendUUID(b, e.sid.UUID)
		}
		if e.sid.Tag != "" {
			b = append(append(b, ':'), e.sid.Tag...)
		}
		for j, v := range e.intervals {
			if s.end != 0 && i == s.hot && j == len(e.intervals)-1 {
				v.last = s.end
			}
			b = appendInterval(append(b, ':'), v)
		}
	}
	return string(b)
}

func appendInterval(b []byte, v interval) []byte {
	b = strconv.AppendUint(b, v.first, 10)
	if v.last > v.first {
		b = strconv.AppendUint(append(b, '-'), v.last, 10)
	}
	return b
}

// ParseMySQLSet parses a set in the format of gtid_executed.
func ParseMySQLSet(text string) (*MySQLSet, error) {
	s := &MySQLSet{}
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		if err := s.parseOrigin(part); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// parseOrigin parses uuid[:tag][:interval]... and adds it to s in place, so s must not be
// shared yet.
func (s *MySQLSet) parseOrigin(part string) error {
	head, rest, _ := strings.Cut(part, ":")
	key := SID{}
	if !parseUUID(head, &key.UUID) {
		return Malformed(part, "does not begin with a server uuid")
	}
	n := 0
	for field := range strings.SplitSeq(rest, ":") {
		field = strings.ToLower(strings.TrimSpace(field))
		if isTag(field) {
			key.Tag = field
			continue
		}
		v, ok := parseInterval(field)
		if !ok {
			return Malformed(part, "contains an interval that is not a number or a range")
		}
		s.insert(key, v)
		n++
	}
	if n == 0 {
		return Malformed(part, "has no transaction number or range after the server uuid")
	}
	return nil
}

func (s *MySQLSet) insert(key SID, v interval) {
	i, found := searchSID(s.sids, key)
	if !found {
		s.sids = slices.Insert(s.sids, i, sidIntervals{sid: key})
	}
	s.sids[i].intervals = insertInterval(s.sids[i].intervals, v)
}

// searchSID returns the index of key in sids, or the index at which to insert it.
func searchSID(sids []sidIntervals, key SID) (i int, found bool) {
	return slices.BinarySearchFunc(sids, key, func(e sidIntervals, k SID) int { return e.sid.compare(k) })
}

// Without returns the GTIDs of s that are not in o.
func (s *MySQLSet) Without(o *MySQLSet) *MySQLSet {
	out := &MySQLSet{}
	for i, e := range s.sids {
		left := slices.Clone(e.intervals)
		if s.end != 0 && i == s.hot {
			left[len(left)-1].last = s.end
		}
		for _, f := range o.sids {
			for _, cut := range f.intervals {
				if f.sid == e.sid {
					left = cutInterval(left, cut)
				}
			}
		}
		if len(left) > 0 {
			out.sids = append(out.sids, sidIntervals{e.sid, left})
		}
	}
	return out
}

// cutInterval returns the sorted intervals with the range n removed.
func cutInterval(in []interval, n interval) []interval {
	var out []interval
	for _, v := range in {
		if v.last < n.first || v.first > n.last {
			out = append(out, v)
			continue
		}
		if v.first < n.first {
			out = append(out, interval{v.first, n.first - 1})
		}
		if v.last > n.last {
			out = append(out, interval{n.last + 1, v.last})
		}
	}
	return out
}

// isTag reports whether the field is a tag: it begins with a letter or an
// underscore (MySQL manual, "GTID format and storage").
func isTag(s string) bool {
	return s != "" && (s[0] == '_' || (s[0] >= 'a' && s[0] <= 'z'))
}

func parseInterval(s string) (interval, bool) {
	a, b, ranged := strings.Cut(s, "-")
	first, err := strconv.ParseUint(a, 10, 63)
	if err != nil || first == 0 {
		return interval{}, false
	}
	if !ranged {
		return interval{first, first}, true
	}
	last, err := strconv.ParseUint(b, 10, 63)
	return interval{first, last}, err == nil && last >= first
}

func parseUUID(s string, u *[16]byte) bool {
	s = strings.ReplaceAll(strings.TrimSpace(s), "-", "")
	b, err := hex.DecodeString(s)
	return err == nil && copy(u[:], b) == 16 && len(b) == 16
}

// Divide splits the set in two by server UUID. The first result holds the GTIDs for which
// match(uuid) is true, and the second holds the rest. The results share no memory with s.
func (s *MySQLSet) Divide(match func(source string) bool) (yes, no *MySQLSet) {
	yes, no = &MySQLSet{}, &MySQLSet{}
	for _, e := range s.Without(yes).sids {
		if match(e.sid.serverUUID()) {
			yes.sids = append(yes.sids, e)
		} else {
			no.sids = append(no.sids, e)
		}
	}
	return yes, no
}

// Merge adds the GTIDs of o to s in place, so s must not be shared. Neither set may come from
// [MySQLSet.Add], which stores the newest GTIDs in a field that Merge ignores.
func (s *MySQLSet) Merge(o *MySQLSet) {
	for _, e := range o.sids {
		for _, v := range e.intervals {
			s.insert(e.sid, v)
		}
	}
}
