package transform

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"

	"go.uber.org/zap"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - In an object where field.name.adjustment.mode renames a payload field, the value is kept;
//     Debezium writes null. If two keys get one name, the payload stays a string, with a warning.
//   - If the items of an array differ below their own fields, the nested fields are merged;
//     Debezium keeps those of an arbitrary item. Conflicting types leave the payload a string.
//   - table.json.payload.empty.array.behavior also applies with debezium.version=3.6.

// expansion converts the JSON payload of an outbox row to a struct (table.expand.json.payload).
// The schema is inferred from each payload, so a record template is compiled for each distinct
// schema.
// Source: io.debezium.transforms.outbox.JsonSchemaData.
type expansion struct {
	nullAsBytes    bool   // keep a JSON null as optional BYTES instead of omitting it
	emptyAsStrings bool   // keep an empty array as a string array instead of omitting it
	objectsOnly    bool   // a payload that is an array stays a string
	adjustNames    string // field.name.adjustment.mode
}

func newExpansion(o *Options) *expansion {
	e := &expansion{
		nullAsBytes:    o.readEnum("table.json.payload.null.behavior", "ignore", "optional_bytes") != "ignore",
		emptyAsStrings: o.readEnum("table.json.payload.empty.array.behavior", "ignore", "optional_string") != "ignore",
		objectsOnly:    o.debezium37(), // Debezium 3.7 leaves an array payload as a string; 3.6 fails
		adjustNames:    o.readEnum("field.name.adjustment.mode", "none", "avro", "avro_unicode"),
	}
	if !o.readBool("table.expand.json.payload", false) {
		return nil
	}
	return e
}

// expandColumn returns the column with its JSON expanded. The column stays a string if it is not a
// JSON object or array, has values that fit no schema, or exceeds a limit.
func (e *expansion) expandColumn(c *Context, name string, column *shape.Node) (*shape.Node, error) {
	answer, err := c.Ask(func(r *shape.Row) (shape.Value, error) {
		v, err := column.Value(r)
		if err != nil || v.Kind != shape.String {
			return shape.Value{}, err
		}
		return e.classifyPayload(name, v.Bytes), nil
	})
	if answer.Kind == shape.String {
		c.log.Warn("an outbox payload exceeds a limit and is published as a string",
			zap.String("column", name), zap.ByteString("limit", answer.Bytes))
		return column, nil
	}
	s := decodeSchema(&answer)
	if err != nil || s == nil {
		return column, err
	}
	c.SchemaFromRow = true
	expanded := &shape.Node{Schema: s, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := column.Value(r)
		if err != nil {
			return v, err
		}
		doc, err := parseJSONDocument(v.Bytes)
		if err != nil {
			return shape.Value{}, errNotExpandable // unreachable: classifyPayload has parsed this text
		}
		x := expander{expansion: e, doc: doc}
		return x.convertValue(0, s), nil
	})}
	return expanded.Cached(), nil
}

// classifyPayload infers the schema of a JSON payload and returns it encoded as a value. If the
// payload exceeds a limit, it returns a String that names the limit. If no schema can be
// inferred, it returns null.
func (e *expansion) classifyPayload(name string, text []byte) shape.Value {
	encoded, err := e.inferEncodedSchema(name, text)
	if limit, ok := errors.AsType[payloadLimitError](err); ok {
		return shape.Text(string(limit))
	}
	if err != nil {
		return shape.Value{}
	}
	return encoded
}

func (e *expansion) inferEncodedSchema(name string, text []byte) (shape.Value, error) {
	if e.objectsOnly && len(text) > 0 && text[0] != '{' {
		return shape.Value{}, errNotExpandable
	}
	doc, err := parseJSONDocument(text)
	if err != nil {
		return shape.Value{}, err
	}
	x := expander{expansion: e, doc: doc}
	s, err := x.inferSchema(0)
	if err != nil || s == nil {
		return shape.Value{}, err
	}
	if err := x.fitValue(0, s); err != nil {
		return shape.Value{}, err
	}
	if err := x.checkRecordSize(0, s); err != nil {
		return shape.Value{}, err
	}
	return new(schemaEncoder).encode(name, s)
}

// expander converts one JSON outbox payload to a Kafka Connect value. Its methods identify a
// JSON value by its index in doc.tokens.
type expander struct {
	*expansion

	doc     jsonDocument
	scalars [shape.Bytes + 1]*shape.Schema   // one shared schema per scalar type
	indexes map[*shape.Schema]map[string]int // field index by name, for structs with many fields

	values, nameBytes int // the record's value count and total field name length
}

// fieldName returns a JSON object key, adjusted according to field.name.adjustment.mode.
func (x *expander) fieldName(key int32) string {
	return shape.AdjustFieldName(x.adjustNames, string(x.doc.unquote(key)))
}

// findField returns the position of a field in s, or -1. Fields may be appended between calls.
func (x *expander) findField(s *shape.Schema, name string) int {
	const maxScanned = 16
	if len(s.Fields) <= maxScanned {
		return slices.IndexFunc(s.Fields, func(f shape.Field) bool { return f.Name == name })
	}
	if x.indexes == nil {
		x.indexes = map[*shape.Schema]map[string]int{}
	}
	index := x.indexes[s]
	if index == nil {
		index = make(map[string]int, len(s.Fields))
		x.indexes[s] = index
	}
	for i := len(index); i < len(s.Fields); i++ {
		index[s.Fields[i].Name] = i
	}
	if i, ok := index[name]; ok {
		return i
	}
	return -1
}

func (x *expander) scalarSchema(kind shape.Kind) *shape.Schema {
	if x.scalars[kind] == nil {
		x.scalars[kind] = &shape.Schema{Kind: kind, Optional: true}
	}
	return x.scalars[kind]
}

// kindOf returns the kind of a value, or 0 for null and for an integer of more than 64 bits.
func (x *expander) kindOf(i int32) shape.Kind {
	switch x.doc.firstByte(i) {
	case '{':
		return shape.Struct
	case '[':
		return shape.Array
	case '"':
		return shape.String
	case 't', 'f':
		return shape.Boolean
	case 'n':
		return 0
	}
	number := x.doc.rawText(i)
	if slices.ContainsFunc(number, func(c byte) bool { return c == '.' || c == 'e' || c == 'E' }) {
		return shape.Float64
	}
	switch n, err := strconv.ParseInt(string(number), 10, 64); {
	case err != nil:
		return 0
	case n >= math.MinInt32 && n <= math.MaxInt32:
		return shape.Int32
	}
	return shape.Int64
}

func (x *expander) isNull(i int32) bool { return x.doc.firstByte(i) == 'n' }

// inferSchema returns the schema of JSON value i, without struct names. It returns nil for a
// null or an empty array that is omitted from the record. It does not check that all items of
// an array match the schema; [expander.fitValue] does.
func (x *expander) inferSchema(i int32) (*shape.Schema, error) {
	switch kind := x.kindOf(i); {
	case kind == shape.Struct:
		return x.inferStruct(i)
	case kind == shape.Array:
		return x.inferArray(i)
	case kind != 0:
		return x.scalarSchema(kind), nil
	case !x.isNull(i):
		return nil, errNotExpandable
	case x.nullAsBytes:
		return x.scalarSchema(shape.Bytes), nil
	}
	return nil, nil
}

func (x *expander) inferStruct(i int32) (*shape.Schema, error) {
	s := &shape.Schema{Kind: shape.Struct, Optional: true, Fields: make([]shape.Field, 0, min(x.doc.countItems(i)/2, maxPayloadFields))}
	for key, value := range x.doc.entries(i) {
		if err := x.addField(s, x.fieldName(key), value); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// addField adds a field to s, with the schema inferred from a JSON value. It adds none for a
// null or an empty array that is omitted from the record.
func (x *expander) addField(s *shape.Schema, name string, value int32) error {
	switch field, err := x.inferSchema(value); {
	case err != nil || field == nil:
		return err
	case name == "":
		return errNotExpandable
	case x.adjustNames != "none" && x.findField(s, name) >= 0:
		return errPayloadKeys
	case len(s.Fields) >= maxPayloadFields:
		return errPayloadFields
	default:
		s.Fields = append(s.Fields, shape.Field{Name: name, Schema: field})
		return nil
	}
}

// inferArray infers the schema of a JSON array from its first non-null item. If the items are
// objects with different schemas, it merges the schemas into one required struct.
func (x *expander) inferArray(i int32) (*shape.Schema, error) {
	var sample int32
	for sample = range x.doc.items(i) {
		if !x.isNull(sample) {
			break
		}
	}
	if sample == 0 {
		if x.emptyAsStrings {
			return shape.ArrayOf(x.scalarSchema(shape.String)).Maybe(), nil
		}
		return nil, nil
	}
	items, err := x.inferSchema(sample)
	if err != nil || items == nil {
		return nil, cmp.Or(err, errNotExpandable)
	}
	for item := range x.doc.items(i) {
		if items.Kind != shape.Struct || item == sample || x.doc.firstByte(item) != '{' {
			continue
		}
		other, err := x.inferStruct(item)
		if err != nil {
			return nil, err
		}
		if !items.Optional || !equalInferred(items, other) {
			items.Optional = false
			x.mergeFields(items, other)
		}
		delete(x.indexes, other)
		if len(items.Fields) > maxPayloadFields {
			return nil, errPayloadFields
		}
	}
	return shape.ArrayOf(items).Maybe(), nil
}

// equalInferred reports whether two inferred schemas are equal, including the order of fields.
func equalInferred(a, b *shape.Schema) bool {
	return a.Kind == b.Kind && a.Optional == b.Optional && (a.Kind != shape.Array || equalInferred(a.Items, b.Items)) &&
		slices.EqualFunc(a.Fields, b.Fields, func(f, g shape.Field) bool { return f.Name == g.Name && equalInferred(f.Schema, g.Schema) })
}

// mergeFields merges the second struct schema into the first. It adds the missing fields. It
// also replaces fields of type BYTES, which is only a placeholder type for a JSON null.
func (x *expander) mergeFields(into, from *shape.Schema) {
	for _, f := range from.Fields {
		switch i := x.findField(into, f.Name); {
		case i < 0:
			into.Fields = append(into.Fields, f)
		case into.Fields[i].Schema.Kind == shape.Bytes:
			into.Fields[i] = f
		}
	}
}

// fitValue returns an error if JSON value i does not match schema s. If a later item of an
// array has a new nested field, fitValue adds the field to s. Debezium drops such fields.
func (x *expander) fitValue(i int32, s *shape.Schema) error {
	switch {
	case x.isNull(i) && s.Optional:
		return nil
	case x.kindOf(i) != s.Kind:
		return errNotExpandable
	case s.Kind == shape.Struct:
		return x.fitStruct(i, s)
	case s.Kind == shape.Array:
		for item := range x.doc.items(i) {
			if err := x.fitValue(item, s.Items); err != nil {
				return err
			}
		}
	}
	return nil
}

func (x *expander) fitStruct(i int32, s *shape.Schema) error {
	if x.adjustNames != "none" && x.hasCollidingKeys(i) {
		return errPayloadKeys
	}
	for key, value := range x.doc.entries(i) {
		name := x.fieldName(key)
		if x.findField(s, name) < 0 && !x.isNull(value) {
			if err := x.addField(s, name, value); err != nil {
				return err
			}
		}
		if field := x.findField(s, name); field >= 0 {
			if err := x.fitValue(value, s.Fields[field].Schema); err != nil {
				return err
			}
		}
	}
	return nil
}

// hasCollidingKeys reports whether field.name.adjustment.mode gives two keys of an object the
// same name. Expanding the object would lose one of their values.
func (x *expander) hasCollidingKeys(i int32) bool {
	seen := map[string]bool{}
	for key := range x.doc.entries(i) {
		name := x.fieldName(key)
		if seen[name] {
			return true
		}
		seen[name] = true
	}
	return false
}

// memberTokens returns the token index of each value in JSON array or object i. For an object,
// the indexes follow the field order of s, and 0 marks a missing field.
func (x *expander) memberTokens(i int32, s *shape.Schema) []int32 {
	if s.Kind == shape.Array {
		return slices.AppendSeq(make([]int32, 0, x.doc.countItems(i)), x.doc.items(i))
	}
	tokens := make([]int32, len(s.Fields))
	for key, value := range x.doc.entries(i) {
		if field := x.findField(s, x.fieldName(key)); field >= 0 {
			tokens[field] = value
		}
	}
	return tokens
}

// memberSchema returns the schema of member k of an array or a struct.
func memberSchema(s *shape.Schema, k int) *shape.Schema {
	if s.Kind == shape.Array {
		return s.Items
	}
	return s.Fields[k].Schema
}

// checkRecordSize returns an error if the expanded payload would have too many values or too
// many bytes of field names. Each object in an array gets the fields of all the others, so the
// record can grow quadratically with the size of the JSON.
func (x *expander) checkRecordSize(i int32, s *shape.Schema) error {
	if first := x.doc.firstByte(i); first != '{' && first != '[' {
		return nil
	}
	members := x.memberTokens(i, s)
	for _, f := range s.Fields {
		x.nameBytes += len(f.Name)
	}
	switch x.values += len(members); {
	case x.values >= maxPayloadValues: // >= because the payload itself also counts as a value
		return errPayloadValues
	case x.nameBytes > maxPayloadNameBytes:
		return errPayloadNames
	}
	for k, member := range members {
		if member == 0 {
			continue
		}
		if err := x.checkRecordSize(member, memberSchema(s, k)); err != nil {
			return err
		}
	}
	return nil
}

// convertValue converts a value to schema s.
func (x *expander) convertValue(i int32, s *shape.Schema) shape.Value {
	switch first := x.doc.firstByte(i); first {
	case '{', '[':
		return x.compositeValue(i, s)
	case '"':
		return shape.Value{Kind: shape.String, Bytes: x.doc.unquote(i)}
	case 't', 'f':
		return shape.Flag(first == 't')
	case 'n':
		return shape.Value{}
	}
	if s.Kind == shape.Float64 {
		f, _ := strconv.ParseFloat(string(x.doc.rawText(i)), 64)
		return shape.Real(shape.Float64, f)
	}
	n, _ := strconv.ParseInt(string(x.doc.rawText(i)), 10, 64)
	return shape.Integer(s.Kind, n)
}

func (x *expander) compositeValue(i int32, s *shape.Schema) shape.Value {
	members := x.memberTokens(i, s)
	items := make([]shape.Value, len(members))
	for k, member := range members {
		if member != 0 {
			items[k] = x.convertValue(member, memberSchema(s, k))
		}
	}
	if s.Kind == shape.Array {
		return shape.List(items...)
	}
	return shape.Fields(items...)
}

// schemaEncoder converts the schema of a JSON payload to a [shape.Value]. [Context.Ask] uses
// that value as a cache key, so payloads with equal schemas share a compiled record template.
type schemaEncoder struct{ fields, pathBytes int }

// encode converts s to a value, naming each struct by its dotted path. It limits the total
// length of all field paths, because a later Flatten transform would turn them into field
// names.
func (e *schemaEncoder) encode(path string, s *shape.Schema) (shape.Value, error) {
	v := shape.Value{Kind: s.Kind}
	if s.Optional {
		v.Num = 1
	}
	if s.Kind == shape.Array {
		if s.Items.Kind != shape.Struct {
			path = ""
		}
		items, err := e.encode(path, s.Items)
		v.Items = []shape.Value{items}
		return v, err
	}
	if s.Kind != shape.Struct {
		return v, nil
	}
	v.Bytes, v.Items = []byte(path), make([]shape.Value, 0, 2*len(s.Fields))
	prefix := ""
	if java.Trim(path) != "" {
		prefix = path + "."
	}
	for _, f := range s.Fields {
		if e.fields++; e.fields > maxPayloadFields {
			return v, errPayloadFields
		}
		if e.pathBytes += len(prefix) + len(f.Name); e.pathBytes > maxPayloadNameBytes {
			return v, errPayloadNames
		}
		field, err := e.encode(prefix+f.Name, f.Schema)
		if err != nil {
			return v, err
		}
		v.Items = append(v.Items, shape.Text(f.Name), field)
	}
	return v, nil
}

// decodeSchema is the inverse of [schemaEncoder.encode]. It returns nil for null.
func decodeSchema(v *shape.Value) *shape.Schema {
	if v.Null() {
		return nil
	}
	s := &shape.Schema{Kind: v.Kind, Name: string(v.Bytes), Optional: v.Num != 0}
	if v.Kind == shape.Array {
		s.Items = decodeSchema(&v.Items[0])
		return s
	}
	for i := 0; i < len(v.Items); i += 2 {
		s.Fields = append(s.Fields, shape.Field{Name: string(v.Items[i].Bytes), Schema: decodeSchema(&v.Items[i+1])})
	}
	return s
}
