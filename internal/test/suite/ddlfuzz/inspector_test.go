package ddlfuzz_test

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"testing"

	"cdcd/internal/test/env/mysqltest"

	"cdcd/internal/test/env/sqlgen"
)

// inspector asks a server over a connection of its own.
type inspector struct {
	conn  *sql.Conn
	maria bool
	// skipsGenerated marks generated columns as unlogged, as they are on MariaDB 11.8.
	skipsGenerated bool
	names          []string // the databases that state reads
	versioned      bool     // state includes system-versioned tables
}

// Ask makes inspector a schema.Querier.
func (in *inspector) Ask(ctx context.Context, statements ...string) ([][]sql.NullString, error) {
	return mysqltest.Ask(ctx, in.conn, statements...)
}

func (in *inspector) rows(t testing.TB, query string) [][]sql.NullString {
	t.Helper()
	rows, err := in.Ask(t.Context(), query)
	if err != nil {
		panic(serverError{query, err})
	}
	return rows
}

// serverError is an error that no statement of a sequence may have. It is thrown
// to play.
type serverError struct {
	text string
	err  error
}

func (e serverError) Error() string { return fmt.Sprintf("%s: %v", e.text, e.err) }

func (e serverError) Unwrap() error { return e.err }

func (in *inspector) state(t testing.TB) *sqlgen.State {
	t.Helper()
	st, err := sqlgen.Inspect(t.Context(), in.conn, in.names...)
	if err != nil {
		panic(serverError{"read information_schema", err})
	}
	st.Tables = slices.DeleteFunc(st.Tables, func(tb *sqlgen.Table) bool { return tb.Versioned && !in.versioned })
	for _, tb := range st.Tables {
		for i := range tb.Columns {
			tb.Columns[i].Unlogged = in.skipsGenerated && tb.Generated(i)
		}
	}
	return st
}
