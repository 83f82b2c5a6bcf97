package binlog

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/gtid"
)

// A binlog file and offset are valid only on the server that wrote them, but MariaDB servers
// have no unique ID. All nodes of a Galera cluster share one server_id, as do all servers that
// use the default. cdcd therefore verifies a file and offset by querying the GTIDs that precede
// them.

// PlaceQuery returns a MariaDB query for the GTIDs that precede the file and offset of p. The
// result is NULL if the file does not exist or no event starts at the offset.
func PlaceQuery(p event.Position) string {
	return fmt.Sprintf("SELECT BINLOG_GTID_POS(%s, %d)", quoteFile(p.File), p.Offset)
}

// quoteFile returns a file name as a string literal.
func quoteFile(name string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(name) + "'"
}

// IsPlace reports whether p's file and offset denote the same point in a MariaDB binlog as p's
// GTIDs. Pass the result of the [PlaceQuery] statement, with valid=false if the result is NULL.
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
