package gtid

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// MariaDB is a MariaDB GTID, written as domain-server-sequence.
type MariaDB struct {
	Domain, Server uint32
	Seq            uint64
}

// String prints the GTID as MariaDB does.
func (g MariaDB) String() string {
	b := append(strconv.AppendUint(make([]byte, 0, 48), uint64(g.Domain), 10), '-')
	b = append(strconv.AppendUint(b, uint64(g.Server), 10), '-')
	return string(strconv.AppendUint(b, g.Seq, 10))
}

// Source returns the GTID's domain id and server id, such as "0-1".
func (g MariaDB) Source() string { return fmt.Sprintf("%d-%d", g.Domain, g.Server) }

// MariaDBSet is the last GTID of each domain, sorted by domain.
type MariaDBSet []MariaDB

var _ Set = MariaDBSet(nil)

// Add implements [Set].
func (s MariaDBSet) Add(g ID) Set { return s.withGTID(g.(MariaDB)) }

func (s MariaDBSet) withGTID(g MariaDB) MariaDBSet {
	i, found := slices.BinarySearchFunc(s, g.Domain, func(e MariaDB, d uint32) int { return cmp.Compare(e.Domain, d) })
	if found {
		out := slices.Clone(s)
		out[i] = g
		return out
	}
	return slices.Insert(slices.Clone(s), i, g)
}

// String prints the set as gtid_binlog_pos does.
func (s MariaDBSet) String() string {
	parts := make([]string, len(s))
	for i, g := range s {
		parts[i] = g.String()
	}
	return strings.Join(parts, ",")
}

// ParseMariaDBSet parses a set in the format of gtid_binlog_pos.
func ParseMariaDBSet(text string) (MariaDBSet, error) {
	s := MariaDBSet{}
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		g, ok := ParseMariaDB(part)
		if !ok {
			return nil, Malformed(part, "is not in the form domain-server-sequence")
		}
		s = s.withGTID(g)
	}
	return s, nil
}

// ParseMariaDB parses one GTID and reports whether it is valid.
func ParseMariaDB(text string) (MariaDB, bool) {
	f := strings.Split(text, "-")
	if len(f) != 3 {
		return MariaDB{}, false
	}
	domain, err1 := strconv.ParseUint(f[0], 10, 32)
	server, err2 := strconv.ParseUint(f[1], 10, 32)
	seq, err3 := strconv.ParseUint(f[2], 10, 64)
	return MariaDB{uint32(domain), uint32(server), seq}, err1 == nil && err2 == nil && err3 == nil
}

// Contains reports whether the set has reached g: it has a GTID in the same domain with an
// equal or higher sequence number.
func (s MariaDBSet) Contains(g MariaDB) bool {
	for _, last := range s {
		if last.Domain == g.Domain {
			return g.Seq <= last.Seq
		}
	}
	return false
}
