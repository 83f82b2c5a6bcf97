package binlog

import (
	"errors"
	"slices"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// Reached reports whether a file and offset are at or after end.
func Reached(file string, offset uint64, end event.Position) bool {
	return ComparePlaces(file, offset, end.File, end.Offset) >= 0
}

// MissingMariaDB returns the GTIDs of read whose domain is unknown at end, or has not got
// as far there. Without gtid_strict_mode only the sequence numbers of one server are in order.
func MissingMariaDB(read, end string) (string, error) {
	wanted, err1 := gtid.ParseMariaDBSet(read)
	there, err2 := gtid.ParseMariaDBSet(end)
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	return slices.DeleteFunc(wanted, func(g gtid.MariaDB) bool {
		return slices.ContainsFunc(there, func(t gtid.MariaDB) bool {
			return t.Domain == g.Domain && (t.Server != g.Server || t.Seq >= g.Seq)
		})
	}).String(), nil
}
