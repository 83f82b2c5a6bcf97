package binlog

import (
	"errors"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/gtid"
)

// Reached reports whether a binlog file and offset are at or after the given end position.
func Reached(file string, offset uint64, end event.Position) bool {
	return ComparePlaces(file, offset, end.File, end.Offset) >= 0
}

// MissingMariaDB compares two MariaDB GTID sets and returns the GTIDs of the first that are
// missing from the second. A GTID is missing if the second set lacks its domain, or has a lower
// sequence number for the same domain and server. Sequence numbers from different servers are
// not compared, because only gtid_strict_mode orders them.
func MissingMariaDB(read, end string) (string, error) {
	wanted, err1 := gtid.ParseMariaDBSet(read)
	available, err2 := gtid.ParseMariaDBSet(end)
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	return slices.DeleteFunc(wanted, func(g gtid.MariaDB) bool {
		return slices.ContainsFunc(available, func(t gtid.MariaDB) bool {
			return t.Domain == g.Domain && (t.Server != g.Server || t.Seq >= g.Seq)
		})
	}).String(), nil
}

// Subtract returns the GTIDs of set that are not in other. If included is not nil, it omits the
// GTID sources for which that function returns false.
//
// On MariaDB, other may have several GTIDs per domain, as gtid_binlog_state does. Each stands for
// the earlier GTIDs of its own domain and server only, so a server that has diverged does not
// appear to contain a GTID.
func Subtract(flavor event.Flavor, set, other string, included func(source string) bool) (string, error) {
	if included == nil {
		included = func(string) bool { return true }
	}
	if flavor == event.MariaDB {
		return subtractMariaDB(set, other, included)
	}
	a, err1 := gtid.ParseMySQLSet(set)
	b, err2 := gtid.ParseMySQLSet(other)
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	rest, _ := a.Without(b).Divide(included)
	return rest.String(), nil
}

func subtractMariaDB(set, other string, included func(source string) bool) (string, error) {
	rest, err := gtid.ParseMariaDBSet(set)
	if err != nil {
		return "", err
	}
	last := map[string]uint64{}
	for text := range strings.SplitSeq(other, ",") {
		one, err := gtid.ParseMariaDBSet(text)
		if err != nil {
			return "", err
		}
		for _, g := range one {
			last[g.Source()] = g.Seq
		}
	}
	return slices.DeleteFunc(rest, func(g gtid.MariaDB) bool { return g.Seq <= last[g.Source()] || !included(g.Source()) }).String(), nil
}
