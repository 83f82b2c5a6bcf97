package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/source"
)

// beginConsistent starts the snapshot's consistent read view, under a lock if
// snapshot.locking.mode requires one. It sets v.low and v.high, the lower and upper bounds of
// the view's binlog position.
func (o *viewOpener) beginConsistent(ctx context.Context, srv *source.Server, v *view, progress *event.Progress) error {
	var err error
	if v.low, err = srv.Inspect(ctx); err != nil {
		return err
	}
	switch mode := o.cfg.Snapshot.LockingFor(v.low); {
	case mode != config.LockingNone:
		return o.beginUnderLock(ctx, srv, v, mode, progress)
	case v.low.Flavor == event.MariaDB:
		return v.beginMariaDB(ctx, srv)
	}
	if v.low.Position.GTIDs == nil {
		return problem.Errorf("snapshot.no-view", "%w: without GTIDs, a snapshot must block writes briefly to determine its binlog position; "+
			"set snapshot.locking.mode=minimal, or gtid_mode=ON", source.ErrNoView)
	}
	if err := v.beginTransactions(ctx); err != nil {
		return err
	}
	return v.readEndPosition(ctx, srv)
}

// readEndPosition queries the end position of the binlog after the read view has started. It
// first checks that no XA transaction is prepared. If the check passes, every XA transaction
// that was prepared before the view has finished before the end position.
func (v *view) readEndPosition(ctx context.Context, srv *source.Server) (err error) {
	if err := source.CheckNonePrepared(ctx, srv); err != nil {
		return err
	}
	if v.high, err = srv.Inspect(ctx); err == nil {
		v.end = v.high.Position
	}
	return err
}

// beginMariaDB starts the view and reads the exact binlog position that MariaDB reports for
// each connection.
// Source: MariaDB Knowledge Base, "START TRANSACTION WITH CONSISTENT SNAPSHOT".
func (v *view) beginMariaDB(ctx context.Context, srv *source.Server) (err error) {
	if err := v.beginTransactions(ctx); err != nil {
		return err
	}
	v.high = v.low
	for i, s := range v.sessions {
		at, err := s.SnapshotPosition(ctx)
		if err != nil {
			return err
		}
		if i == 0 || binlog.Reached(v.low.Position.File, v.low.Position.Offset, at) {
			v.low.Position.File, v.low.Position.Offset = at.File, at.Offset
		}
		if i == 0 || binlog.Reached(at.File, at.Offset, v.high.Position) {
			v.high.Position.File, v.high.Position.Offset = at.File, at.Offset
		}
	}
	high := v.high
	if err := errors.Join(source.InspectGTIDSets(ctx, srv, &v.low), v.readEndPosition(ctx, srv)); err != nil {
		return err
	}
	v.high = high // restore the position that readEndPosition overwrote
	return nil
}

// beginUnderLock starts the consistent read view while a lock blocks writes to the tables that
// the snapshot has yet to read.
func (o *viewOpener) beginUnderLock(ctx context.Context, srv *source.Server, v *view, mode config.Locking, progress *event.Progress) error {
	lock, err := source.Dial(ctx, o.cfg.Source())
	if err != nil {
		return err
	}
	if err := o.acquireLock(ctx, lock, mode, progress); err != nil {
		return errors.Join(err, lock.Close())
	}
	if v.low, err = srv.Inspect(ctx); err == nil {
		err = v.beginTransactions(ctx)
	}
	if err == nil {
		err = v.readEndPosition(ctx, srv)
	}
	if err == nil && mode == config.LockingExtended {
		v.lock = lock
		return nil
	}
	_, unlockErr := lock.Query(ctx, "UNLOCK TABLES")
	return errors.Join(cmp.Or(err, unlockErr), lock.Close())
}

// acquireLock acquires the snapshot lock within the lock timeout. Managed servers do not allow
// the global read lock, so it falls back to locking the unfinished tables.
// Source: BinlogSnapshotChangeEventSource.lockTablesForSchemaSnapshot, tableLock.
func (o *viewOpener) acquireLock(ctx context.Context, lock *source.Server, mode config.Locking, progress *event.Progress) error {
	seconds := max(1, int(o.cfg.Snapshot.LockTimeout.Seconds()))
	if _, err := lock.Query(ctx, "SET SESSION lock_wait_timeout = "+strconv.Itoa(seconds)); err != nil {
		return err
	}
	statement, percona := "FLUSH TABLES WITH READ LOCK", mode == config.LockingPercona || mode == config.LockingPerconaNoTableLocks
	if percona {
		statement = "LOCK TABLES FOR BACKUP"
	}
	_, err := lock.Query(ctx, statement)
	if !percona && isPrivilegeError(err) {
		o.log.Info("the account cannot take the global read lock; locking the snapshot's tables instead", zap.Error(err))
		statement = "FLUSH TABLES … WITH READ LOCK"
		err = lockTables(ctx, lock, progress)
	}
	switch {
	case err == nil:
		return nil
	case isPrivilegeError(err):
		return problem.Errorf("snapshot.no-view", "%w: the account is not allowed to run %s; grant it RELOAD (and LOCK TABLES on a managed server), or set snapshot.locking.mode=none if GTIDs are enabled: %w", source.ErrNoView, statement, err)
	case source.HasCode(err, mysql.ER_PARSE_ERROR):
		return fmt.Errorf("%w: %s requires Percona Server; set snapshot.locking.mode=minimal", source.ErrNoView, statement)
	}
	o.log.Info("cannot acquire the snapshot lock", zap.String("statement", statement), zap.Error(err))
	return fmt.Errorf("wait for %s: %w", statement, err)
}

// isPrivilegeError reports whether the account lacks a privilege for a statement.
func isPrivilegeError(err error) bool {
	return source.HasCode(err, mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR, mysql.ER_ACCESS_DENIED_ERROR, mysql.ER_DBACCESS_DENIED_ERROR, mysql.ER_TABLEACCESS_DENIED_ERROR)
}

// lockTables read-locks the tables that the snapshot has yet to read, skipping dropped ones.
func lockTables(ctx context.Context, lock *source.Server, progress *event.Progress) error {
	rows, err := lock.Query(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES")
	if err != nil {
		return err
	}
	exists := make(map[schema.ID]bool, len(rows))
	for _, row := range rows {
		exists[schema.ID{Database: row[0].String, Name: row[1].String}] = true
	}
	var names []string
	for _, t := range progress.Tables {
		if !t.IsComplete() && exists[t.ID] {
			names = append(names, schema.Backquoted(t.ID))
		}
	}
	if len(names) == 0 { // FLUSH TABLES without names would lock all tables
		return nil
	}
	_, err = lock.Query(ctx, "FLUSH TABLES "+strings.Join(names, ", ")+" WITH READ LOCK")
	return err
}
