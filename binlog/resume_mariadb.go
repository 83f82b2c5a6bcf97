package binlog

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// A MariaDB server is identified only by its server_id, which is the same on all nodes of a
// Galera cluster and on all servers that use the default. A file and offset are therefore
// verified by querying the GTIDs that precede them.

// PlaceQuery returns a MariaDB query for the GTIDs that precede the file and offset of p. The
// result is NULL if the file does not exist or no event starts at the offset.
func PlaceQuery(p event.Position) string {
	return fmt.Sprintf("SELECT BINLOG_GTID_POS(%s, %d)", quoteFile(p.File), p.Offset)
}

// quoteFile returns a file name as a string literal.
func quoteFile(name string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(name) + "'"
}

// IsPlace reports whether the file and offset of a MariaDB position match its GTIDs on the
// server. The caller passes the value that the [PlaceQuery] statement returned, with
// valid=false for NULL.
func IsPlace(p event.Position, result string, valid bool) (bool, error) {
	if !valid {
		return false, nil
	}
	logged, err := gtid.ParseMariaDBSet(result)
	if err != nil {
		return false, err
	}
	read, err := gtid.ParseMariaDBSet(p.GTIDs.String())
	return err == nil && slices.Equal(logged, read), err
}
