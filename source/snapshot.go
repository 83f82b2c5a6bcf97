package source

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/snapshot"
)

// SnapshotSession is a connection that reports an altered or dropped table as
// [snapshot.ErrChanged].
type SnapshotSession struct{ *Server }

// Stream implements [snapshot.Session].
func (s SnapshotSession) Stream(ctx context.Context, query string, f func(row []byte) error) error {
	return wrapTableChanged(s.Server.Stream(ctx, query, f))
}

// StreamAll is like [SnapshotSession.Stream] for several statements.
func (s SnapshotSession) StreamAll(ctx context.Context, statements string, row func([]byte) error, end func(warnings int)) error {
	return wrapTableChanged(s.Server.StreamAll(ctx, statements, row, end))
}

// wrapTableChanged wraps err in [snapshot.ErrChanged] if it means that a table was altered or
// dropped during the snapshot.
func wrapTableChanged(err error) error {
	if IsNoSuchTable(err) || HasCode(err, mysql.ER_TABLE_DEF_CHANGED, mysql.ER_BAD_FIELD_ERROR, mysql.ER_KEY_DOES_NOT_EXITS) {
		return fmt.Errorf("%w: %w", snapshot.ErrChanged, err)
	}
	return err
}

// Query implements [snapshot.Session].
func (s SnapshotSession) Query(ctx context.Context, statements string) ([][]sql.NullString, error) {
	rows, err := s.Server.Query(ctx, statements)
	return rows, wrapTableChanged(err)
}

// CheckNonePrepared returns [snapshot.ErrWindow] if any XA transaction is prepared. The rows of
// such a transaction would be lost: a snapshot cannot see them, and they precede the binlog
// position at which streaming starts. The check is skipped if the account may not run XA
// RECOVER.
func CheckNonePrepared(ctx context.Context, srv *Server) error {
	rows, err := srv.Query(ctx, "XA RECOVER")
	if mysqlpacket.IsRejection(err) {
		return nil
	}
	if err != nil || len(rows) == 0 {
		return err
	}
	return fmt.Errorf("%w: prepared XA transactions await commit or rollback (XA RECOVER lists %d)", snapshot.ErrWindow, len(rows))
}

// ErrNoView means that an attempt to start a consistent snapshot transaction at a known binlog
// position has failed. It applies only to the method that was tried.
var ErrNoView = problem.New("snapshot.no-view", "no consistent view can be opened")

// SnapshotPosition returns the binlog position of the current transaction's read view.
func (s *Server) SnapshotPosition(ctx context.Context) (event.Position, error) {
	rows, err := s.Query(ctx, "SHOW STATUS WHERE Variable_name IN ('binlog_snapshot_file', 'binlog_snapshot_position')")
	if err != nil {
		return event.Position{}, err
	}
	var p event.Position
	for _, row := range rows {
		if n, err := strconv.ParseUint(row[1].String, 10, 64); err == nil {
			p.Offset = n
		} else {
			p.File = row[1].String
		}
	}
	if p.File == "" {
		return p, fmt.Errorf("%w: the server does not report the binlog position of a snapshot (binlog_snapshot_file)", ErrNoView)
	}
	return p, nil
}

// Commit commits the current transaction.
func (s *Server) Commit(ctx context.Context) error {
	_, err := s.Query(ctx, "COMMIT")
	return err
}

// EstimateRows returns the server's estimate of a table's row count, or 0 if it has none.
func EstimateRows(ctx context.Context, s *Server, id schema.ID) (int64, error) {
	rows, err := s.Query(ctx, fmt.Sprintf("SELECT TABLE_ROWS FROM information_schema.TABLES"+
		" WHERE TABLE_SCHEMA = CONVERT(x'%x' USING utf8mb3) AND TABLE_NAME = CONVERT(x'%x' USING utf8mb3)", id.Database, id.Name))
	if err != nil || len(rows) != 1 {
		return 0, err
	}
	return int64(parseNumber(rows[0][0].String)), nil
}
