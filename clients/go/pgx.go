package cdcd

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
)

// pgxTx, pgxTag and pgxRows describe pgx.Tx without importing pgx.
type (
	pgxTx[T pgxTag, R pgxRows] interface {
		Exec(ctx context.Context, sql string, args ...any) (T, error)
		Query(ctx context.Context, sql string, args ...any) (R, error)
		// Commit is never called. It is listed so that only a transaction, not a pgx pool or
		// connection, satisfies the interface.
		Commit(ctx context.Context) error
	}
	pgxTag  interface{ RowsAffected() int64 }
	pgxRows interface {
		Next() bool
		Values() ([]any, error)
		Err() error
		Close()
	}
)

// WithPgx adapts tx, a pgx.Tx of pgx version 5, to a [sql.Tx] and calls f with it. Pass the
// sql.Tx to the methods of [Table] and [Ledger]; it is valid until f returns. The caller still
// commits or rolls back tx.
func WithPgx[T pgxTag, R pgxRows](ctx context.Context, tx pgxTx[T, R], f func(*sql.Tx) error) error {
	db := sql.OpenDB(pgxConn[T, R]{tx})
	defer db.Close()
	wrapped, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer wrapped.Rollback()
	return f(wrapped)
}

var errPgx = errors.New("WithPgx supports only Exec and Query: use the pgx transaction to prepare statements or commit")

// pgxConn adapts a pgx transaction to database/sql. It implements driver.Connector,
// driver.Driver, driver.Conn and driver.Tx.
type pgxConn[T pgxTag, R pgxRows] struct{ tx pgxTx[T, R] }

func (c pgxConn[T, R]) Connect(context.Context) (driver.Conn, error) { return c, nil }
func (c pgxConn[T, R]) Driver() driver.Driver                        { return c }
func (c pgxConn[T, R]) Open(string) (driver.Conn, error)             { return c, nil }
func (c pgxConn[T, R]) Begin() (driver.Tx, error)                    { return c, nil }
func (pgxConn[T, R]) Prepare(string) (driver.Stmt, error)            { return nil, errPgx }
func (pgxConn[T, R]) Commit() error                                  { return errPgx }
func (pgxConn[T, R]) Rollback() error                                { return nil }
func (pgxConn[T, R]) Close() error                                   { return nil }

// CheckNamedValue leaves the encoding of all values to pgx.
func (pgxConn[T, R]) CheckNamedValue(*driver.NamedValue) error { return nil }

func (c pgxConn[T, R]) ExecContext(ctx context.Context, statement string, args []driver.NamedValue) (driver.Result, error) {
	tag, err := c.tx.Exec(ctx, statement, argumentValues(args)...)
	if err != nil {
		return nil, err
	}
	return driver.RowsAffected(tag.RowsAffected()), nil
}

func (c pgxConn[T, R]) QueryContext(ctx context.Context, statement string, args []driver.NamedValue) (driver.Rows, error) {
	rows, err := c.tx.Query(ctx, statement, argumentValues(args)...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	result := &bufferedRows{}
	for rows.Next() {
		values, err := rows.Values()
		if err != nil {
			return nil, err
		}
		result.rows, result.width = append(result.rows, values), len(values)
	}
	return result, rows.Err()
}

func argumentValues(args []driver.NamedValue) []any {
	values := make([]any, len(args))
	for i, arg := range args {
		values[i] = arg.Value
	}
	return values
}

// bufferedRows is a complete query result with unnamed columns.
type bufferedRows struct {
	rows  [][]any
	width int
}

func (b *bufferedRows) Columns() []string { return make([]string, b.width) }
func (*bufferedRows) Close() error        { return nil }

func (b *bufferedRows) Next(dest []driver.Value) error {
	if len(b.rows) == 0 {
		return io.EOF
	}
	for i, value := range b.rows[0] {
		dest[i] = value
	}
	b.rows = b.rows[1:]
	return nil
}
