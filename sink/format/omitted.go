package format

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/shape"
)

// substitutes holds the replacements for a value that a row image omits: the server's default
// if an INSERT did not set the column, and a placeholder if the value is unknown.
type substitutes struct{ serverDefault, placeholder *shape.Value }

// keySubstitutes returns the values to use if the row image omits a key column. Only the server's
// default is allowed, because a row with an unknown key cannot be published.
func (col *column) keySubstitutes(c *schema.Column) substitutes {
	return substitutes{serverDefault: col.serverDefault(c)}
}

// afterSubstitutes returns the values to use if the after image omits the column. If a nullable
// column's type cannot hold unavailable.value.placeholder, an unknown value becomes NULL; see
// also [writer.markUnavailable].
func (col *column) afterSubstitutes(c *schema.Column) substitutes {
	o := substitutes{serverDefault: col.serverDefault(c), placeholder: col.placeholder}
	if o.placeholder == nil && c.Nullable {
		o.placeholder = new(shape.Value)
	}
	return o
}

// beforeSubstitutes returns the values to use if the before image omits the column. If a NOT NULL
// column's type cannot hold unavailable.value.placeholder, an unknown value becomes the type's
// zero value. This is not an error, because only the key of the old row is essential.
// Source: JdbcValueConverters.convertValue.
func (col *column) beforeSubstitutes(c *schema.Column) substitutes {
	o := col.afterSubstitutes(c)
	if o.placeholder == nil {
		o.placeholder = cmp.Or(col.unknownBefore, new(col.zero))
	}
	return o
}

// serverDefault returns the value that the server stores if an INSERT omits the column. It
// returns nil if the value is computed, as for a generated column or DEFAULT NOW(). MySQL logs
// computed values in the binlog, so no default is needed. MariaDB does not log virtual columns.
func (col *column) serverDefault(c *schema.Column) *shape.Value {
	d := c.Default
	switch {
	case c.Generated || d.Kind == schema.DefaultNow || d.Kind == schema.DefaultExpression:
		return nil
	case d.Kind == schema.DefaultLiteral:
		return col.literalDefault(c)
	case c.Nullable:
		return new(shape.Value)
	default:
		return col.implicitDefault(c)
	}
}

// literalDefault converts a column's literal DEFAULT as if the value came from the binlog. It
// returns nil if the literal is invalid, or if cdcd cannot determine the exact value that the
// server stores.
func (col *column) literalDefault(c *schema.Column) *shape.Value {
	literal := col.literal
	if col.exactLiteral != nil {
		literal = col.exactLiteral
	}
	d, ok := storedLiteral(c)
	if literal == nil || !ok {
		return nil
	}
	v, ok := literal(d)
	if !ok {
		return nil
	}
	switch value := readValue(col.streamed, v); {
	case !value.Null():
		return &value
	case col.errInvalid != nil:
		return nil
	}
	return new(col.null)
}

// implicitDefault returns the value that a server in non-strict mode stores in a NOT NULL
// column without a DEFAULT clause.
func (col *column) implicitDefault(c *schema.Column) *shape.Value {
	switch c.Type {
	case schema.TypeEnum:
		return new(readValue(col.streamed, event.Value{Kind: event.Enum, Num: 1}))
	case schema.TypeYear:
		return new(readValue(col.streamed, event.Value{Kind: event.Year}))
	case schema.TypeBinary:
		return new(readValue(col.streamed, event.Value{Kind: event.Binary}))
	case schema.TypeJSON, schema.TypeUUID, schema.TypeInet4, schema.TypeInet6, schema.TypeVector:
		return nil
	default:
		return new(col.zero)
	}
}

// afterColumn is the part of a column that markUnavailable needs. Its node would retain the table's
// schemas and conversions.
type afterColumn struct {
	name       string
	index      int32
	hasDefault bool
}

func listAfterColumns(after *shape.Node) []afterColumn {
	columns := make([]afterColumn, 0, len(after.Parts))
	for _, field := range after.Parts {
		if c, ok := field.Source.(*shape.Column); ok {
			columns = append(columns, afterColumn{c.Name, int32(c.Index), c.Given != nil})
		}
	}
	return columns
}

// markUnavailable prepends the header cdcd.unavailable to the last record if its after image
// omits values. The header lists the fields, so that consumers can tell them from NULL.
func (w *writer) markUnavailable(after []event.Value) {
	s := &w.scratch
	names := s.header[:0]
	withDefault, withoutDefault := &shape.Column{Given: &shape.Value{}}, &shape.Column{}
	for _, c := range w.after {
		if v := &after[c.index]; (c.hasDefault && withDefault.Omits(v)) || (!c.hasDefault && withoutDefault.Omits(v)) {
			names = append(append(names, ','), c.name...)
		}
	}
	s.header = names
	if len(names) == 0 {
		return
	}
	r := &w.Records[len(w.Records)-1]
	r.Headers = s.keepHeaders(prependHeader(s.headers, "cdcd.unavailable", names[1:], r.Headers))
	if r.late != nil {
		r.late.prepended = 1
	}
}

// mayHaveUnloggedChange reports whether an update may have changed a column that its images
// omit. MariaDB 11.8 and later log generated columns only for inserts.
func (w *writer) mayHaveUnloggedChange(after []event.Value) bool {
	return w.partial && slices.ContainsFunc(w.unlogged, func(i int) bool { return after[i].Kind == event.Absent })
}

// addRowImageHint adds configuration advice to err if it reports a column that is missing from
// the row image.
func (p *plan) addRowImageHint(err error) error {
	e, ok := errors.AsType[*shape.MissingError](err)
	switch {
	case !ok:
		return err
	case p.encoder.cfg.Connector == "mariadb" && p.table.Columns[e.Column].Generated:
		return fmt.Errorf("%w: MariaDB 11.8 and later log generated columns only for inserts; "+
			"choose other columns in message.key.columns, or set binlog_row_image=FULL on an older server", err)
	}
	return fmt.Errorf("%w: set binlog_row_image=FULL for all sessions", err)
}

// ContractDeletePlan compiles a contract for deletes whose before image may contain only the contract's
// key. An absent field is null, or zero if it is required. The plan ignores the contract's
// where condition, and its event rules that have a condition.
func (enc *Encoder) ContractDeletePlan(t *schema.Table, topic string) (Plan, error) {
	c, err := enc.bindContract(t, topic)
	if err != nil {
		return nil, err
	}
	c.source = new(*c.source)
	c.source.Events = slices.DeleteFunc(slices.Clone(c.source.Events), func(e contract.Event) bool { return e.When != nil })
	c.reads, c.checks, c.whereBefore, c.whereAfter = c.key, nil, nil, nil
	for i, column := range c.columns {
		if column != nil && !slices.Contains(c.key, column) {
			column.Lost = new(unknownFieldValue(&c.source.Fields[i]))
		}
	}
	return &contractsPlan{plan: &plan{encoder: enc, table: t}, contracts: []*contractPlan{c}}, c.compile(enc)
}

func unknownFieldValue(f *contract.Field) shape.Value {
	switch {
	case f.Optional:
		return shape.Value{}
	case f.Type.Kind == contract.Decimal:
		return shape.Raw([]byte{0})
	case f.Type.Kind == contract.JSON:
		return shape.Text("null")
	}
	return shape.Value{Kind: f.Schema().Kind}
}

// AppendTombstone appends a tombstone without headers, to which no transform applies. The caller sets
// its key, whose schema is s, with [Batch.ReplaceKey].
func (enc *Encoder) AppendTombstone(b *Batch, topic string, s *shape.Schema) error {
	if labels, err := compileLabels(enc.key, topic, s); labels != nil || err != nil {
		return cmp.Or(err, errors.New("cannot write a tombstone for a key that has no row, because the key converter puts the schema id in a header"))
	}
	b.Records = append(b.Records, Record{Topic: enc.internTopic(topic), KeyLen: -1, ValueLen: -1, flags: flagTombstone})
	return nil
}
