package snapshot

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/problem"
	"cdcd/schema"
)

// TableError is an error in the snapshot of one table.
type TableError struct {
	ID  schema.ID
	Err error
}

// Error returns the message, prefixed with the table's name.
func (e *TableError) Error() string { return fmt.Sprintf("snapshot table %s: %v", e.ID, e.Err) }

// Unwrap returns the underlying error.
func (e *TableError) Unwrap() error { return e.Err }

// DefinitionError is an [ErrChanged] for a table whose definition on the server differs from the
// connector's.
type DefinitionError struct {
	Version    schema.Version // the connector's definition
	Difference string         // see [schema.Table.Difference]
}

// Error returns a message that describes the difference.
func (e *DefinitionError) Error() string {
	return "the table's definition differs from the connector's: " + e.Difference
}

// Problem implements [problem.Typed].
func (*DefinitionError) Problem() problem.Kind {
	return problem.Kind{Code: "snapshot.definition", Retry: problem.Always, Class: problem.Snapshot}
}

// Is reports whether target is [ErrChanged].
func (e *DefinitionError) Is(target error) bool { return target == ErrChanged }

// Unexplained returns the error to report if the connector has since caught up without reading DDL
// for the table. It is not an [ErrChanged], because a retry cannot help.
func (e *DefinitionError) Unexplained() error {
	return problem.New(e.Problem().Code, e.Error()+"; the binlog has no DDL that explains this, so check for DDL with sql_log_bin=0")
}

// CompareDefinition returns a [DefinitionError] unless the server's definition reads as the connector's.
func CompareDefinition(server, tracked *schema.Table) error {
	if d := server.Difference(tracked); d != "" {
		return &DefinitionError{tracked.Version, d}
	}
	return nil
}

// redactError removes the server's message, which may quote key values or a user-defined
// condition. It keeps the error code, the SQL state and the code's generic message. Call it on
// the error of every statement that contains literals, so that row data is never logged.
func redactError(err error) error {
	my, ok := errors.AsType[*mysql.MyError](err)
	if !ok {
		return err
	}
	redacted := &mysql.MyError{Code: my.Code, State: my.State, Message: "server message omitted because it may contain row values"}
	if generic := mysql.MySQLErrName[my.Code]; my.Code < firstVendorCode && generic != "" {
		redacted.Message = formatVerbs.ReplaceAllString(generic, "…")
	}
	if errors.Is(err, ErrChanged) {
		return fmt.Errorf("%w: query the server: %w", ErrChanged, redacted)
	}
	return fmt.Errorf("query the server: %w", redacted)
}

// firstVendorCode is the first error code whose meaning differs between MySQL and MariaDB.
const firstVendorCode = 1900

// formatVerbs matches the printf verbs in MySQL's error message templates.
var formatVerbs = regexp.MustCompile(`%[-.*0-9]*l*[a-z]`)

// Probe runs each table's snapshot query with LIMIT 0, to detect errors early. It returns the
// first error as a [TableError]. Do not call Probe inside a MySQL transaction, because that
// would block DDL on the tables.
func Probe(ctx context.Context, s Session, tables []Table) error {
	for len(tables) > 0 {
		n, ok := probeTogether(ctx, s, tables)
		for i := 0; i < n && !ok; i++ {
			if err := tables[i].probe(ctx, s); err != nil {
				return &TableError{tables[i].Table.ID, err}
			}
		}
		tables = tables[n:]
	}
	return nil
}

// probeTogether probes the first n tables in one round trip; n is at least 1. If ok is false,
// the caller must probe these tables separately.
func probeTogether(ctx context.Context, s Session, tables []Table) (n int, ok bool) {
	var queries []string
	size := 0
	for _, t := range tables {
		d, err := newDecoder(t.Table, t.Table.Key)
		if err != nil || t.Query != "" {
			break
		}
		query := d.probeQuery(t.fromClause())
		if size += len(query) + 1; size > groupQueryBytes {
			break
		}
		queries = append(queries, query)
	}
	if len(queries) < 2 {
		return 1, false
	}
	_, err := s.Query(ctx, strings.Join(queries, ";"))
	return len(queries), err == nil
}

func (d *decoder) probeQuery(from string) string {
	return "SELECT " + d.selectList() + " FROM " + from + " LIMIT 0"
}

// probe runs t's snapshot query with LIMIT 0. It queries the plain table first, so that a
// problem with the table is not blamed on the user's snapshot select override.
func (t *Table) probe(ctx context.Context, s Session) error {
	d, err := newDecoder(t.Table, t.Table.Key)
	if err != nil {
		return err
	}
	if _, err := s.Query(ctx, d.probeQuery(schema.Backquoted(t.Table.ID))); err != nil || t.Query == "" {
		return err
	}
	_, err = s.Query(ctx, d.probeQuery(t.fromClause()))
	if reason := t.explainSelectError(err); reason != "" {
		return fmt.Errorf("%w: %s", &SelectError{redactError(err)}, reason)
	}
	return t.wrapSelectError(redactError(err))
}

// errorLine matches the line number at the end of a MySQL syntax error.
var errorLine = regexp.MustCompile(`at line (\d+)$`)

// explainSelectError explains why a snapshot select override failed, without revealing row
// values: it reports only the line of a syntax error or the name of a missing column. It
// returns "" for other errors.
func (t *Table) explainSelectError(err error) string {
	my, ok := errors.AsType[*mysql.MyError](err)
	if !ok {
		return ""
	}
	if line := errorLine.FindStringSubmatch(my.Message); my.Code == mysql.ER_PARSE_ERROR && line != nil {
		return "syntax error in line " + line[1] + "; the statement must be a single SELECT that is valid as a subquery"
	}
	for i := range t.Table.Columns {
		if name := t.Table.Columns[i].Name; strings.HasPrefix(my.Message, "Unknown column '"+name+"' in ") {
			return "the statement does not return column " + name + ", which is required because it is captured or is part of a key"
		}
	}
	return ""
}

// fromClause returns the table name or the subquery to select from.
func (t *Table) fromClause() string {
	if t.Query == "" {
		return schema.Backquoted(t.Table.ID)
	}
	return "(" + t.Query + ") AS " + schema.QuoteName(t.Table.ID.Name)
}

// wrapSelectError wraps a server error in a SelectError if the table is read with a
// user-defined SELECT. Call redactError on err first, because the result includes the server's
// message.
func (t *Table) wrapSelectError(err error) error {
	if my, ok := errors.AsType[*mysql.MyError](err); ok && t.Query != "" {
		return fmt.Errorf("%w: %s", &SelectError{err}, my.Message)
	}
	return err
}
