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

// MissingMariaDB returns the GTIDs in read whose domain is absent from end or has a lower
// sequence number there. It compares only sequence numbers from the same server, because no
// others are ordered without gtid_strict_mode.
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
