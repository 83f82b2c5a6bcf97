package transform

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/sink/shape"
)

// readToInsert changes the operation of snapshot rows from r to c.
// Source: io.debezium.connector.mysql.transforms.ReadToInsertEvent.
type readToInsert struct{}

func newReadToInsert(*Options) Transform { return readToInsert{} }

func (readToInsert) Apply(_ *Context, r *Record) (bool, error) {
	if r.IsTombstone() || !r.IsEnvelope() {
		return true, nil
	}
	change, err := copyFields(r.Value, false)
	if err != nil {
		return false, err
	}
	op, err := requireField(r.Value, "op")
	if err != nil {
		return false, err
	}
	if knownText(op) == "r" {
		change.parts[slices.Index(change.names, "op")] = constantNode(op.Schema, shape.Text("c"))
		r.Value = &shape.Node{Schema: r.Value.Schema, Parts: change.parts}
	}
	return true, nil
}

// schemaChangeFilter drops records of the schema change topic by their type.
// Source: io.debezium.transforms.SchemaChangeEventFilter.
type schemaChangeFilter struct{ dropped []string }

func newSchemaChangeFilter(o *Options) Transform {
	t := &schemaChangeFilter{dropped: o.debeziumList("schema.change.event.exclude.list")}
	if len(t.dropped) == 0 {
		o.addError("schema.change.event.exclude.list", "is required")
	}
	for _, kind := range t.dropped {
		if !slices.Contains([]string{"CREATE", "ALTER", "DROP", "TRUNCATE", "DATABASE"}, kind) {
			o.addError("schema.change.event.exclude.list", "%q: want CREATE, ALTER, DROP, TRUNCATE or DATABASE", kind)
		}
	}
	return t
}

func (t *schemaChangeFilter) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() || !strings.HasSuffix(r.Value.Schema.Name, ".SchemaChangeValue") {
		return true, nil
	}
	changes, err := requireField(r.Value, "tableChanges")
	if err != nil {
		return false, err
	}
	if s := changes.Schema; s.Kind != shape.Array || s.Items.Field("type") == nil {
		return false, fmt.Errorf("the field tableChanges must be a list of table changes, not %s", s)
	}
	kind, err := c.Ask(func(row *shape.Row) (shape.Value, error) {
		v, err := changes.Value(row)
		if err != nil || len(v.Items) == 0 {
			return shape.Text("DATABASE"), err
		}
		return v.Items[0].Items[0], nil
	})
	return !slices.Contains(t.dropped, string(kind.Bytes)), err
}

// sourceSchema adds the SQL types of the columns to an envelope.
// Source: io.debezium.transforms.ExtractSchemaToNewRecord.
type sourceSchema struct{ adjust string }

func newSourceSchema(o *Options) Transform {
	return &sourceSchema{adjust: o.readEnum("schema.name.adjustment.mode", "none", "avro", "avro_unicode")}
}

func (t *sourceSchema) Apply(_ *Context, r *Record) (bool, error) {
	if r.IsTombstone() || !r.IsEnvelope() {
		return true, nil
	}
	after, err := requireField(r.Value, envelopeAfter)
	if err != nil {
		return false, err
	}
	if after.IsNull() {
		if before, err := requireField(r.Value, envelopeBefore); err != nil || before.IsNull() {
			return true, err
		}
	}
	source, err := requireField(r.Value, "source", "table")
	if err != nil {
		return false, err
	}
	change, err := copyFields(r.Value, true)
	if err != nil {
		return false, err
	}
	columns := shape.List()
	for _, f := range after.Schema.Fields {
		column, err := describeColumn(f)
		if err != nil {
			return false, err
		}
		columns.Items = append(columns.Items, column)
	}
	s := t.buildSchema()
	change.add("sourceSchema", &shape.Node{Schema: s, Parts: []*shape.Node{
		withSchema(source, s.Fields[0].Schema), constantNode(s.Fields[1].Schema, shape.Fields(columns)),
	}})
	r.Value = change.rebuildStruct()
	return true, nil
}

// describeColumn returns the parameters that column.propagate.source.type adds to a field.
func describeColumn(f shape.Field) (shape.Value, error) {
	params := map[string]shape.Value{}
	for _, p := range f.Schema.Params {
		name, ok := strings.CutPrefix(p.Key, "__debezium.source.column.")
		if !ok {
			continue
		}
		params[name] = shape.Text(p.Value)
		if name == "length" || name == "scale" {
			n, _ := strconv.Atoi(p.Value)
			params[name] = shape.Integer(shape.Int32, int64(n))
		}
	}
	if params["name"].Kind == 0 || params["type"].Kind == 0 {
		return shape.Value{}, fmt.Errorf("field %s has no source type; set column.propagate.source.type=.* or datatype.propagate.source.type=.*", f.Name)
	}
	return shape.Fields(params["name"], params["type"], params["length"], params["scale"], params["comment"]), nil
}

func (t *sourceSchema) buildSchema() *shape.Schema {
	const prefix = "io.debezium.connector.source.schema."
	text, number := shape.Plain(shape.String), shape.Plain(shape.Int32).Maybe()
	column := shape.StructOf(shape.AdjustSchemaName(t.adjust, prefix+"Column"),
		shape.Field{Name: "name", Schema: text}, shape.Field{Name: "typeName", Schema: text},
		shape.Field{Name: "length", Schema: number}, shape.Field{Name: "scale", Schema: number}, shape.Field{Name: "comment", Schema: text.Maybe()})
	table := shape.StructOf(shape.AdjustSchemaName(t.adjust, prefix+"Table"), shape.Field{Name: "columns", Schema: shape.ArrayOf(column)})
	return shape.StructOf(shape.AdjustSchemaName(t.adjust, "io.debezium.connector.source.Schema"),
		shape.Field{Name: "id", Schema: text}, shape.Field{Name: "table", Schema: table})
}
