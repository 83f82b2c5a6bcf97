package connector

import (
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
	"cdcd/schema"
	"cdcd/source"
)

// consistent opens the view for what is left to copy, between two readings of where the
// binlog ends.
func (o *viewOpener) consistent(ctx context.Context, srv *source.Server, v *view, left *event.Progress) error {
	var err error
	if v.low, err = srv.Inspect(ctx); err != nil {
		return err
	}
	switch mode := o.cfg.Snapshot.LockingFor(v.low); {
	case mode != config.LockingNone:
		return o.locked(ctx, srv, v, mode, left)
	case v.low.Flavor == event.MariaDB:
		return v.exact(ctx, srv)
	}
	if v.low.Position.GTIDs == nil {
		return fmt.Errorf("%w: without GTIDs a view belongs to no place in the binlog unless writers are kept out for a moment: "+
			"set snapshot.locking.mode=minimal, or gtid_mode=ON", source.ErrNoView)
	}
	if err := v.begin(ctx); err != nil {
		return err
	}
	return v.settle(ctx, srv)
}

// settle asks where the binlog ends after the view. That is asked last: a branch that
// was prepared before the view is prepared still, or its commit lies before this end.
func (v *view) settle(ctx context.Context, srv *source.Server) (err error) {
	if err := source.CheckNonePrepared(ctx, srv); err != nil {
		return err
	}
	if v.high, err = srv.Inspect(ctx); err == nil {
		v.end = v.high.Position
	}
	return err
}

// exact opens views whose places in the binlog MariaDB tells.
// Source: MariaDB Knowledge Base, "START TRANSACTION WITH CONSISTENT SNAPSHOT".
func (v *view) exact(ctx context.Context, srv *source.Server) (err error) {
	if err := v.begin(ctx); err != nil {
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
	if err := errors.Join(source.InspectGTIDSets(ctx, srv, &v.low), v.settle(ctx, srv)); err != nil {
		return err
	}
	v.high = high // of the views, and so exact
	return nil
}

// locked opens the view while nobody writes to what is left to copy.
func (o *viewOpener) locked(ctx context.Context, srv *source.Server, v *view, mode config.Locking, left *event.Progress) error {
	lock, err := source.Dial(ctx, o.cfg.Source())
	if err != nil {
		return err
	}
	if err := o.takeLock(ctx, lock, mode, left); err != nil {
		return errors.Join(err, lock.Close())
	}
	if v.low, err = srv.Inspect(ctx); err == nil {
		err = v.begin(ctx)
	}
	if err == nil {
		err = v.settle(ctx, srv)
	}
	if err == nil && mode == config.LockingExtended {
		v.lock = lock
		return nil
	}
	if _, unlock := lock.Query(ctx, "UNLOCK TABLES"); unlock != nil && err == nil {
		err = unlock
	}
	return errors.Join(err, lock.Close())
}

// takeLock waits for the lock as long as it may. Managed servers give nobody the one of
// all tables: there those are locked that are left to copy.
// Source: BinlogSnapshotChangeEventSource.lockTablesForSchemaSnapshot, tableLock.
func (o *viewOpener) takeLock(ctx context.Context, lock *source.Server, mode config.Locking, left *event.Progress) error {
	seconds := max(1, int(o.cfg.Snapshot.LockTimeout.Seconds()))
	if _, err := lock.Query(ctx, "SET SESSION lock_wait_timeout = "+strconv.Itoa(seconds)); err != nil {
		return err
	}
	statement, percona := "FLUSH TABLES WITH READ LOCK", mode == config.LockingPercona || mode == config.LockingPerconaNoTableLocks
	if percona {
		statement = "LOCK TABLES FOR BACKUP"
	}
	_, err := lock.Query(ctx, statement)
	if !percona && forbidden(err) {
		o.log.Info("the server gives this account no lock of all tables; those that are copied are locked", zap.Error(err))
		statement = "FLUSH TABLES … WITH READ LOCK"
		err = lockTables(ctx, lock, left)
	}
	switch {
	case err == nil:
		return nil
	case forbidden(err):
		return fmt.Errorf("%w: the account may not run %s; grant it RELOAD, and LOCK TABLES where the server is a managed one, or set snapshot.locking.mode=none where GTIDs are on: %w", source.ErrNoView, statement, err)
	case source.HasCode(err, mysql.ER_PARSE_ERROR):
		return fmt.Errorf("%w: this server does not know %s, which is Percona's: set snapshot.locking.mode=minimal", source.ErrNoView, statement)
	}
	o.log.Info("the lock for a consistent view was not had", zap.String("statement", statement), zap.Error(err))
	return fmt.Errorf("wait for %s: %w", statement, err)
}

// forbidden tells that the account lacks a privilege for a statement.
func forbidden(err error) bool {
	return source.HasCode(err, mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR, mysql.ER_ACCESS_DENIED_ERROR, mysql.ER_DBACCESS_DENIED_ERROR, mysql.ER_TABLEACCESS_DENIED_ERROR)
}

// lockTables locks the tables that are left to copy, as far as they are there still.
func lockTables(ctx context.Context, lock *source.Server, left *event.Progress) error {
	rows, err := lock.Query(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES")
	if err != nil {
		return err
	}
	there := make(map[schema.ID]bool, len(rows))
	for _, row := range rows {
		there[schema.ID{Database: row[0].String, Name: row[1].String}] = true
	}
	var names []string
	for _, t := range left.Tables {
		if !t.Copied() && there[t.ID] {
			names = append(names, schema.Backquoted(t.ID))
		}
	}
	if len(names) == 0 { // without a name all tables would be meant
		return nil
	}
	_, err = lock.Query(ctx, "FLUSH TABLES "+strings.Join(names, ", ")+" WITH READ LOCK")
	return err
}
