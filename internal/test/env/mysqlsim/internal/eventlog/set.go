package eventlog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/google/uuid"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Set is an immutable MySQL GTID set. Its intervals are sorted and not adjacent.
type Set []interval

type interval struct {
	source     uuid.UUID
	start, end int64 // end is exclusive
}

// ParseSet parses the text form of a set.
func ParseSet(text string) Set {
	var s Set
	for part := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		fields := strings.Split(part, ":")
		source, err := uuid.Parse(fields[0])
		valid := err == nil
		for _, field := range fields[1:] {
			low, high, _ := strings.Cut(field, "-")
			first, _ := strconv.ParseInt(low, 10, 64)
			last, _ := strconv.ParseInt(cmp.Or(high, low), 10, 64)
			valid = valid && 0 < first && first <= last
			s = append(s, interval{source, first, last + 1})
		}
		if !valid {
			sqlerr.Raise(mysql.ER_MALFORMED_GTID_SET_SPECIFICATION, text)
		}
	}
	return s.Union(nil)
}

// DecodeSet parses the binary form of a set.
func DecodeSet(data []byte) Set {
	var s Set
	b := bytes.NewBuffer(data)
	number := func() int64 { return int64(binary.LittleEndian.Uint64(b.Next(8))) }
	for range number() {
		source := uuid.UUID(b.Next(16))
		for range number() {
			s = append(s, interval{source, number(), number()})
		}
	}
	return s.Union(nil)
}

// Union returns the GTIDs that are in either set.
func (s Set) Union(other Set) Set {
	all := slices.Concat(s, other)
	slices.SortFunc(all, func(a, b interval) int {
		return cmp.Or(bytes.Compare(a.source[:], b.source[:]), cmp.Compare(a.start, b.start))
	})
	merged := all[:0]
	for _, v := range all {
		if i := len(merged) - 1; i >= 0 && merged[i].source == v.source && v.start <= merged[i].end {
			merged[i].end = max(merged[i].end, v.end)
		} else {
			merged = append(merged, v)
		}
	}
	return merged
}

// Subtract returns the GTIDs of s that are not in other.
func (s Set) Subtract(other Set) (rest Set) {
	for _, v := range s {
		for _, cut := range other {
			if cut.source != v.source || cut.end <= v.start || cut.start >= v.end {
				continue
			}
			if cut.start > v.start {
				rest = append(rest, interval{v.source, v.start, cut.start})
			}
			v.start = cut.end
		}
		if v.start < v.end {
			rest = append(rest, v)
		}
	}
	return rest
}

// Contains reports whether other is a subset of s.
func (s Set) Contains(other Set) bool { return len(other.Subtract(s)) == 0 }

func (s Set) bySource() (sets []Set) {
	for i, v := range s {
		if i == 0 || s[i-1].source != v.source {
			sets = append(sets, nil)
		}
		sets[len(sets)-1] = append(sets[len(sets)-1], v)
	}
	return sets
}

func (s Set) String() string {
	var parts []string
	for _, set := range s.bySource() {
		b := []byte(set[0].source.String())
		for _, v := range set {
			b = strconv.AppendInt(append(b, ':'), v.start, 10)
			if v.end > v.start+1 {
				b = strconv.AppendInt(append(b, '-'), v.end-1, 10)
			}
		}
		parts = append(parts, string(b))
	}
	return strings.Join(parts, ",\n")
}

func (s Set) encode() []byte {
	sets := s.bySource()
	b := appendInt(nil, len(sets), 8)
	for _, set := range sets {
		b = appendInt(append(b, set[0].source[:]...), len(set), 8)
		for _, v := range set {
			b = appendInt(appendInt(b, v.start, 8), v.end, 8)
		}
	}
	return b
}
