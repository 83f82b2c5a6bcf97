package rows

import (
	"context"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/source"
)

// LoggedGTIDs returns a set that has each source of the transactions in the server's binlog.
func (db *DB) LoggedGTIDs(ctx context.Context) (logged position.Set, _ error) {
	query := "SELECT @@GLOBAL.gtid_executed"
	if db.info.Flavor == event.MariaDB {
		query = "SELECT @@GLOBAL.gtid_binlog_state"
	}
	err := db.retryQuery(ctx, func(conn *source.Server) error {
		rows, err := conn.Query(ctx, query)
		if err == nil && len(rows) > 0 {
			logged, err = position.ParseSet(db.info.Flavor, rows[0][0].String)
		}
		return err
	})
	return logged, err
}
