package format

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// omitted is what stands for a value that a row image leaves out; see [shape.Column].
type omitted struct{ given, lost *shape.Value }

// inKey is for a column of a key: a row whose key is not known has no place.
func (col *column) inKey(c *schema.Column) omitted { return omitted{given: col.given(c)} }

// inAfter is for a row as it is now. The placeholder says that the value is not
// known. In a column that cannot hold it, that is NULL, if the column can be
// NULL; see also [writer.markUnavailable].
func (col *column) inAfter(c *schema.Column) omitted {
	o := omitted{given: col.given(c), lost: col.absent}
	if o.lost == nil && c.Nullable {
		o.lost = new(shape.Value)
	}
	return o
}

// inBefore is for a row as it was. A column that cannot be NULL has its type's
// zero, as NULL has: of what is gone, the key is what matters.
// Source: JdbcValueConverters.convertValue.
func (col *column) inBefore(c *schema.Column) omitted {
	o := col.inAfter(c)
	if o.lost == nil {
		o.lost = new(col.zero)
	}
	return o
}

// given is what the server stores in a column that an INSERT does not name,
// nil where that cannot be told from the definition: MySQL logs such columns,
// MariaDB leaves out virtual ones.
func (col *column) given(c *schema.Column) *shape.Value {
	d := c.Default
	switch {
	case c.Generated || d.Kind == schema.DefaultNow || d.Kind == schema.DefaultExpression:
		return nil
	case d.Kind == schema.DefaultLiteral:
		return col.givenLiteral(c)
	case c.Nullable:
		return new(shape.Value)
	default:
		return col.implicit(c)
	}
}

// givenLiteral is a literal as a streamed value.
func (col *column) givenLiteral(c *schema.Column) *shape.Value {
	literal := col.literal
	if col.exact != nil {
		literal = col.exact
	}
	d, ok := storedLiteral(c)
	if literal == nil || !ok {
		return nil
	}
	v, ok := literal(d)
	if !ok {
		return nil
	}
	switch given := read(col.streamed, v); {
	case !given.Null():
		return &given
	case col.misfit != nil:
		return nil
	}
	return new(col.null)
}

// implicit is what a server that is not strict gives a NOT NULL column without a
// DEFAULT clause.
func (col *column) implicit(c *schema.Column) *shape.Value {
	switch c.Type {
	case schema.TypeEnum:
		return new(read(col.streamed, event.Value{Kind: event.Enum, Num: 1}))
	case schema.TypeYear:
		return new(read(col.streamed, event.Value{Kind: event.Year}))
	case schema.TypeBinary:
		return new(read(col.streamed, event.Value{Kind: event.Binary}))
	case schema.TypeJSON, schema.TypeUUID, schema.TypeInet4, schema.TypeInet6, schema.TypeVector:
		return nil
	default:
		return new(col.zero)
	}
}

// markUnavailable prepends the header cdcd.unavailable to the last record if its after image
// omits values. The header lists the fields, so that consumers can tell them from NULL.
func (w *writer) markUnavailable(after []event.Value) {
	s := &w.scratch
	names := s.header[:0]
	for _, field := range w.after {
		if c, ok := field.Source.(*shape.Column); ok && c.Omits(&after[c.Index]) {
			names = append(append(names, ','), c.Name...)
		}
	}
	if s.header = names; len(names) == 0 {
		return
	}
	r := &w.Records[len(w.Records)-1]
	r.Headers = s.keepHeaders(prependHeader(s.headers, "cdcd.unavailable", names[1:], r.Headers))
	if r.late != nil {
		r.late.prepended = 1
	}
}

// unsure tells that an update may have changed a column that its images leave out:
// MariaDB from 11.8 on logs generated columns for inserts only.
func (w *writer) unsure(after []event.Value) bool {
	return w.partial && slices.ContainsFunc(w.unlogged, func(i int) bool { return after[i].Kind == event.Absent })
}

// advised adds to an error about a missing column what to do.
func (p *plan) advised(err error) error {
	e, ok := errors.AsType[*shape.MissingError](err)
	switch {
	case !ok:
		return err
	case p.json.cfg.Connector == "mariadb" && p.table.Columns[e.Column].Generated:
		return fmt.Errorf("%w: MariaDB from 11.8 on logs generated columns for inserts only: choose others in message.key.columns; an older one logs them under binlog_row_image=FULL", err)
	}
	return fmt.Errorf("%w: set binlog_row_image=FULL for all sessions", err)
}
