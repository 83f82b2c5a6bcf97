package format

import (
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - source.row is 0 instead of the last change's row number, so that a replay writes the same
//     record.
//   - A statement that is entirely an executable comment includes its table change.
//   - With snapshot.locking.mode=none, the initial records have the order of the other modes, not
//     Java's hash order.
//   - The definitions are read and published even with
//     snapshot.mode.configuration.based.snapshot.schema=false, because rows cannot be decoded
//     without them.

// SchemaChange is the content of one record of the schema change topic.
type SchemaChange struct {
	Meta     *event.Meta // metadata of the DDL statement
	Database string      // databaseName: the database that the change applies to
	SourceDB string      // source.db: the database of the affected tables
	Tables   *string     // source.table: the names of the affected tables, or nil
	DDL      string
	Type     string        // CREATE, ALTER or DROP; "" leaves tableChanges empty
	ID       schema.ID     // the changed table
	Table    *schema.Table // the table definition after the change; nil for DROP
}

// SchemaChanges writes the records of the schema change topic. It is immutable.
// Source: EventDispatcher.SchemaChangeEventReceiver, ConnectTableChangeSerializer.
type SchemaChanges struct {
	*feed

	encoder *Encoder
	charset func(string) string
}

// SchemaChanges returns the writer of the schema change topic.
func (enc *Encoder) SchemaChanges() *SchemaChanges {
	return enc.SchemaChangesNaming(func(charset string) string { return charset })
}

// SchemaChangesNaming is like [Encoder.SchemaChanges], but calls the charset function to
// translate the character set names in table definitions to the names that the server uses.
func (enc *Encoder) SchemaChangesNaming(charset func(string) string) *SchemaChanges {
	text, long := shape.Plain(shape.String), shape.Plain(shape.Int64)
	name := func(kind string) string {
		return shape.AdjustSchemaName(string(enc.cfg.SchemaNames), "io.debezium.connector."+enc.cfg.Connector+".SchemaChange"+kind)
	}
	key := shape.StructOf(name("Key"), shape.Field{Name: "databaseName", Schema: text})
	value := shape.StructOf(name("Value"),
		shape.Field{Name: "source", Schema: enc.source.Schema},
		shape.Field{Name: "ts_ms", Schema: long},
		shape.Field{Name: "databaseName", Schema: text.Maybe()},
		shape.Field{Name: "schemaName", Schema: text.Maybe()},
		shape.Field{Name: "ddl", Schema: text.Maybe()},
		shape.Field{Name: "tableChanges", Schema: shape.ArrayOf(changeSchema())})
	return &SchemaChanges{encoder: enc, charset: charset, feed: enc.newFeed(enc.cfg.TopicPrefix, key, value, true, enc.context...)}
}

// changeSchema is the schema of an entry of tableChanges.
func changeSchema() *shape.Schema {
	text, number, flag := shape.Plain(shape.String), shape.Plain(shape.Int32), shape.Plain(shape.Boolean)
	column := shape.StructOf("io.debezium.connector.schema.Column",
		shape.Field{Name: "name", Schema: text},
		shape.Field{Name: "jdbcType", Schema: number},
		shape.Field{Name: "nativeType", Schema: number.Maybe()},
		shape.Field{Name: "typeName", Schema: text},
		shape.Field{Name: "typeExpression", Schema: text.Maybe()},
		shape.Field{Name: "charsetName", Schema: text.Maybe()},
		shape.Field{Name: "length", Schema: number.Maybe()},
		shape.Field{Name: "scale", Schema: number.Maybe()},
		shape.Field{Name: "position", Schema: number},
		shape.Field{Name: "optional", Schema: flag.Maybe()},
		shape.Field{Name: "autoIncremented", Schema: flag.Maybe()},
		shape.Field{Name: "generated", Schema: flag.Maybe()},
		shape.Field{Name: "comment", Schema: text.Maybe()},
		shape.Field{Name: "defaultValueExpression", Schema: text.Maybe()},
		shape.Field{Name: "enumValues", Schema: shape.ArrayOf(text).Maybe()})
	table := shape.StructOf("io.debezium.connector.schema.Table",
		shape.Field{Name: "defaultCharsetName", Schema: text.Maybe()},
		shape.Field{Name: "primaryKeyColumnNames", Schema: shape.ArrayOf(text).Maybe()},
		shape.Field{Name: "columns", Schema: shape.ArrayOf(column)},
		shape.Field{Name: "comment", Schema: text.Maybe()})
	return shape.StructOf("io.debezium.connector.schema.Change",
		shape.Field{Name: "type", Schema: text},
		shape.Field{Name: "id", Schema: text},
		shape.Field{Name: "table", Schema: table.Maybe()})
}

// Append adds the record for c to b, in partition 0. One DDL statement can produce several
// records; the number argument is this record's index among them.
func (s *SchemaChanges) Append(b *Batch, c *SchemaChange, number int) error {
	source, err := s.sourceValue(c)
	if err != nil {
		return err
	}
	database, changes := shape.Text(c.Database), shape.List()
	if c.Type != "" {
		changes = shape.List(s.changeValue(c))
	}
	value := shape.Fields(source, shape.Integer(shape.Int64, event.FloorDiv(s.encoder.cfg.Clock(), 1e6)),
		database, shape.Value{}, shape.Text(c.DDL), changes)
	return s.appendRecord(b, new(shape.Fields(database)), &value, number)
}

// sourceValue returns the source block, with the time truncated to milliseconds.
func (s *SchemaChanges) sourceValue(c *SchemaChange) (shape.Value, error) {
	var tables shape.Value
	if c.Tables != nil {
		tables = shape.Text(*c.Tables)
	}
	meta := *c.Meta
	meta.Query = ""
	meta.Micros = event.FloorDiv(eventMicros(&meta), 1000) * 1000
	if meta.Txn != nil {
		txn := *meta.Txn
		txn.CommitMicros = 0
		meta.Txn = &txn
	}
	return s.encoder.newSource(c.SourceDB, tables).Value(&shape.Row{Event: &shape.Event{Meta: &meta}, Room: new(shape.Arena)})
}

func (s *SchemaChanges) changeValue(c *SchemaChange) shape.Value {
	var table shape.Value
	if c.Table != nil {
		table = s.tableValue(c.Table)
	}
	return shape.Fields(shape.Text(c.Type), shape.Text(doubleQuoted(c.ID.Database)+"."+doubleQuoted(c.ID.Name)), table)
}

func doubleQuoted(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func (s *SchemaChanges) tableValue(t *schema.Table) shape.Value {
	key, columns := shape.List(), shape.List()
	for _, column := range t.Key {
		key.Items = append(key.Items, shape.Text(t.Columns[column].Name))
	}
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Implicit {
			columns.Items = append(columns.Items, s.columnValue(t.ID, c, len(columns.Items)+1))
		}
	}
	return shape.Fields(shape.TextOrNull(s.charset(t.Charset)), key, columns, s.commentValue(t.Comment, t.Comment != ""))
}

func (s *SchemaChanges) columnValue(id schema.ID, c *schema.Column, position int) shape.Value {
	code := jdbcType(c)
	if s.encoder.isJDBCTinyInt(id, c) {
		code = jdbcTinyInt
	}
	name := shape.Text(typeName(c))
	auto := shape.Flag(c.AutoIncrement || (c.OnUpdate && s.encoder.cfg.Connector == "mysql")) // Debezium's MySQL parser also sets this for ON UPDATE
	return shape.Fields(
		shape.Text(c.Name), shape.Integer(shape.Int32, int64(code)), shape.Value{}, name, name,
		shape.TextOrNull(s.charset(c.Charset)), int32OrNull(typeLength(c)), int32OrNull(typeScale(c)),
		shape.Integer(shape.Int32, int64(position)), shape.Flag(c.Nullable),
		// These are the autoIncremented and generated fields. A column's GENERATED ALWAYS
		// clause does not set either of them.
		auto, auto,
		s.commentValue(c.Comment, c.Commented()), defaultText(c), quoteLabels(c.Members),
	)
}

// quoteLabels returns the labels of an ENUM or SET, quoted as in SHOW CREATE TABLE.
func quoteLabels(members []string) shape.Value {
	if len(members) == 0 {
		return shape.Value{}
	}
	list := shape.List()
	for _, m := range members {
		list.Items = append(list.Items, shape.Text("'"+strings.NewReplacer("'", "''", `\`, `\\`).Replace(m)+"'"))
	}
	return list
}

// int32OrNull returns n as an Int32, or null if n is negative.
func int32OrNull(n int) shape.Value {
	if n < 0 {
		return shape.Value{}
	}
	return shape.Integer(shape.Int32, int64(n))
}

// commentValue returns the comment, or null if there is none or comments are disabled.
func (s *SchemaChanges) commentValue(comment string, present bool) shape.Value {
	if !present || !s.encoder.comments {
		return shape.Value{}
	}
	return shape.Text(comment)
}

// defaultText returns a column's default as Debezium's parser stores it.
func defaultText(c *schema.Column) shape.Value {
	d := c.Default
	if d.Kind == schema.DefaultNow {
		return shape.Text("1970-01-01 00:00:00")
	}
	if d.Kind != schema.DefaultLiteral {
		return shape.Value{}
	}
	text := d.Text
	if c.Type == schema.TypeBit && strings.HasPrefix(text, "b'") {
		text = strings.TrimSuffix(text[len("b'"):], "'")
	}
	return shape.Text(text)
}

// The type codes of java.sql.Types.
const (
	jdbcBit       = -7
	jdbcTinyInt   = -6
	jdbcBigInt    = -5
	jdbcVarbinary = -3
	jdbcBinary    = -2
	jdbcChar      = 1
	jdbcNumeric   = 2
	jdbcDecimal   = 3
	jdbcInteger   = 4
	jdbcSmallInt  = 5
	jdbcFloat     = 6
	jdbcReal      = 7
	jdbcDouble    = 8
	jdbcVarchar   = 12
	jdbcBoolean   = 16
	jdbcDate      = 91
	jdbcTime      = 92
	jdbcTimestamp = 93
	jdbcOther     = 1111
	jdbcBlob      = 2004
	jdbcZoned     = 2014
	jdbcNChar     = -15
	jdbcNVarchar  = -9
)

// jdbcType returns the java.sql.Types code of a column's type.
// Source: MySqlAntlrDdlParser.
func jdbcType(c *schema.Column) int {
	switch c.TypeText {
	case "NCHAR", "NATIONAL CHAR", "NATIONAL CHARACTER":
		return jdbcNChar
	case "NVARCHAR", "NATIONAL VARCHAR", "NCHAR VARCHAR", "NCHAR VARYING", "NATIONAL CHAR VARYING":
		return jdbcNVarchar
	case "NUMERIC":
		return jdbcNumeric
	}
	switch c.Type {
	case schema.TypeBool:
		return jdbcBoolean
	case schema.TypeTinyInt, schema.TypeSmallInt:
		return jdbcSmallInt
	case schema.TypeMediumInt, schema.TypeInt, schema.TypeYear:
		return jdbcInteger
	case schema.TypeBigInt:
		return jdbcBigInt
	case schema.TypeFloat:
		return jdbcFloat
	case schema.TypeDouble:
		return jdbcDouble
	case schema.TypeReal:
		return jdbcReal
	case schema.TypeDecimal:
		return jdbcDecimal
	case schema.TypeBit:
		return jdbcBit
	case schema.TypeDate:
		return jdbcDate
	case schema.TypeTime:
		return jdbcTime
	case schema.TypeDatetime:
		return jdbcTimestamp
	case schema.TypeTimestamp:
		return jdbcZoned
	case schema.TypeChar, schema.TypeEnum, schema.TypeSet:
		return jdbcChar
	case schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText:
		return jdbcVarchar
	case schema.TypeBinary:
		return jdbcBinary
	case schema.TypeVarbinary:
		return jdbcVarbinary
	case schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob:
		return jdbcBlob
	}
	return jdbcOther
}
