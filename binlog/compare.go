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

// MissingMariaDB returns the GTIDs of the first MariaDB set that the second set has not
// reached: the second set lacks their domain, or has a lower sequence number in it. Sequence
// numbers are compared only if the same server wrote both, because without gtid_strict_mode
// those of different servers are not ordered.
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
