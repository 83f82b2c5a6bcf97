package binlog

import (
	"errors"
	"fmt"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// SchemaError means that schema tracking failed in a transaction: a DDL statement could not be
// applied, or rows have no matching table definition. It is returned inside another error that
// adds the binlog position.
type SchemaError struct {
	Group  string           // the transaction's Txn.ID
	Before event.Position   // the position at which the transaction begins; it may lack GTIDs
	Table  schema.ID        // the table that the rows belong to
	Map    *schema.TableMap // the table map of the rows; nil for DDL
	Err    error
}

// Error returns the message of the underlying error.
func (e *SchemaError) Error() string { return e.Err.Error() }

// Problem implements [problem.Typed].
func (e *SchemaError) Problem() problem.Kind {
	if mysqlpacket.IsNoSuchTable(e.Err) { // the binlog's table will not return
		return problem.Kind{Retry: problem.Never, Link: problem.BinlogLink}
	}
	return problem.Kind{Link: problem.BinlogLink}
}

// Unwrap returns the underlying error.
func (e *SchemaError) Unwrap() error { return e.Err }

// wrapSchemaError wraps a schema tracker error in a [SchemaError]. It records where the current
// transaction starts, because a replacement table definition must be valid at that position.
func (r *reader) wrapSchemaError(id schema.ID, m *schema.TableMap, err error) error {
	e := &SchemaError{Table: id, Map: m, Err: err}
	if r.txn == nil {
		return e
	}
	e.Group = r.txn.ID()
	e.Before = r.beforeTransaction()
	if r.action == actionReread { // the GTIDs are those of the resume position, which follows the branch
		e.Before.File, e.Before.Offset, e.Before.GTIDs = r.txn.File, r.txn.Pos, nil
	}
	return e
}

// beforeTransaction returns the position before the current transaction. Its GTID set changes when
// the reader continues.
func (r *reader) beforeTransaction() event.Position {
	p := event.Position{Flavor: r.cfg.flavor, Server: r.cfg.server, File: r.txn.File, Offset: r.txn.Pos}
	if r.gtids != nil {
		p.GTIDs = r.gtids
	}
	if r.isForeign() {
		p.File, p.Offset = "", 0
	}
	return p
}

// classifyError classifies a row decoding error. An ENUM or SET value without a label, or NULL in
// a NOT NULL column, becomes a [SchemaError]: DDL that is not in the binlog has made the
// definition outdated. Any other error is reported as [event.ErrDamaged].
func (r *rowsReader) classifyError(err error) error {
	if r.txn == nil || (!errors.Is(err, column.ErrMember) && !errors.Is(err, errNull)) {
		return fmt.Errorf("%w: %w", event.ErrDamaged, err)
	}
	e := r.plan.mismatch
	e.Group, e.Before.File, e.Before.Offset = r.txn.ID(), r.txn.File, r.txn.Pos
	e.Err = fmt.Errorf("%w: %w", schema.ErrMismatch, err)
	return &e
}

// adoptDefinition applies any replacement table definition that takes effect at the current
// transaction, and emits the change as an event.DDL. Replacements come from outside the binlog,
// for example from "cdcd schema set".
func (r *reader) adoptDefinition(id schema.ID) {
	if r.txn == nil {
		return
	}
	if changes := r.cfg.tables.Adopt(r.txn, id); len(changes) > 0 {
		r.yield(event.DDL{Meta: event.Meta{Txn: r.txn, File: r.txn.File, Pos: r.txn.Pos}, Changes: changes})
	}
}
