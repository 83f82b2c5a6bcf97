package binlog

import (
	"errors"
	"slices"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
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
