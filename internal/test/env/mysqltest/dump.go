package mysqltest

import (
	"context"
	"database/sql"
	"strings"
)

// Dumps returns the IDs of the server's binlog dump threads, one per replica.
func Dumps(ctx context.Context, db *sql.DB) (ids []string, err error) {
	// Use SHOW PROCESSLIST, because performance_schema is disabled on test servers, and
	// information_schema.PROCESSLIST is empty while any running statement contains a character
	// outside utf8mb3.
	rows, err := Query(ctx, db, "SHOW PROCESSLIST")
	for _, row := range rows {
		const id, command = 0, 4
		if strings.HasPrefix(row[command].String, "Binlog Dump") {
			ids = append(ids, row[id].String)
		}
	}
	return ids, err
}

// KillDumps kills all binlog dump threads and returns their count. The count may be 0 while a
// replica is waiting to reconnect.
func (s *Server) KillDumps(ctx context.Context, db *sql.DB) (int, error) {
	ids, err := Dumps(ctx, db)
	for _, id := range ids {
		_, _ = db.ExecContext(ctx, "KILL "+id) // the thread may already have exited
	}
	return len(ids), err
}
