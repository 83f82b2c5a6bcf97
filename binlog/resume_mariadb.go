package binlog

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// Servers of MariaDB have no identity but their server_id, which all nodes of a
// Galera cluster, and all servers with the default, have in common. What tells
// whether a file and offset are those of a position is the server's own answer: which
// GTIDs lie before that place.

// PlaceQuery asks a server of MariaDB which GTIDs lie before the file and offset of a
// position. The answer is NULL where no event begins there, or there is no such file.
func PlaceQuery(p event.Position) string {
	return fmt.Sprintf("SELECT BINLOG_GTID_POS(%s, %d)", quoteFile(p.File), p.Offset)
}

// quoteFile returns a file name as a string literal.
func quoteFile(name string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(name) + "'"
}

// IsPlace tells whether the file and offset of a position of MariaDB are its place,
// given what the server has answered to [PlaceQuery], and whether that was not NULL.
func IsPlace(p event.Position, answer string, known bool) (bool, error) {
	if !known {
		return false, nil
	}
	there, err := gtid.ParseMariaDBSet(answer)
	if err != nil {
		return false, err
	}
	read, err := gtid.ParseMariaDBSet(p.GTIDs.String())
	return err == nil && slices.Equal(there, read), err
}
