package transform

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If a target of renames in ReplaceField is also the name of another field or target, each
//     field keeps its own value; Java can read the wrong one, or fail.
//   - If SetSchemaMetadata gets a key or value that is not a struct, it sets the name and version.
//   - With an empty schema.name of SetSchemaMetadata, no name is written, because Avro forbids an
//     empty one.
//   - With an empty field name of InsertField, no field is added; Java fails.

// Transforms of Kafka Connect that rename, drop, add or move fields.
// Source: org.apache.kafka.connect.transforms.

// replaceField drops and renames fields.
type replaceField struct {
	side

	exclude, include []string
	renames          map[string]string
	replaceNull      bool
}

func newReplaceField(o *Options, s side) Transform {
	t := &replaceField{side: s, renames: map[string]string{}, replaceNull: o.replacesNull()}
	t.exclude, t.include = renamedList(o, "exclude", "blacklist"), renamedList(o, "include", "whitelist")
	for _, pair := range o.readList("renames") {
		from, to, ok := strings.Cut(pair, ":")
		if !ok || to == "" || strings.Contains(to, ":") {
			o.addError("renames", "%q: must have the form oldName:newName", pair)
		}
		t.renames[from] = to
	}
	return t
}

// renamedList reads a list option that was also accepted as oldName until Kafka 4. The new name
// takes precedence.
func renamedList(o *Options, name, oldName string) []string {
	list, old := o.readList(name), o.readList(oldName)
	if len(old) == 0 {
		return list
	}
	if !o.isSet(name) {
		return old
	}
	if slices.Equal(list, old) {
		return list
	}
	// cdcd 0.2 merged both lists. Keep doing so in 0.2 compatibility mode, so that an upgrade
	// does not expose excluded fields.
	o.affectsKey = true
	if o.changedSince02() {
		return append(list, old...)
	}
	o.warnings = append(o.warnings, OptionError{Name: oldName, Text: "has no effect if " + name + " is set, as in Kafka Connect"})
	return list
}

func (t *replaceField) Apply(_ *Context, r *Record) (bool, error) {
	n := t.nonNullNode(r)
	if n == nil {
		return true, nil
	}
	f, err := copyFields(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	kept := fields{schema: f.schema}
	for i, name := range f.names {
		if slices.Contains(t.exclude, name) || (len(t.include) > 0 && !slices.Contains(t.include, name)) {
			continue
		}
		if to, ok := t.renames[name]; ok {
			name = to
		}
		kept.names, kept.parts = append(kept.names, name), append(kept.parts, f.parts[i])
	}
	*t.nodePtr(r) = kept.buildStruct()
	return true, nil
}

// insertField adds the record's topic, partition or timestamp, or a static string, as a field.
type insertField struct {
	side

	topic, partition, timestamp, fixed insertion
	value                              string
	replaceNull                        bool
}

// insertion is the name of an inserted field. The suffix "?" makes the field optional, and "!"
// makes it required.
type insertion string

func readInsertion(o *Options, name string) insertion {
	i := insertion(o.readTrimmed(name, ""))
	if i != "" && (i.fieldName() == "" || len(i.fieldName()) < len(i)-1) {
		o.addError(name, "%q: must be a field name, optionally followed by ? (optional field) or ! (required field)", i)
	}
	return i
}

func (i insertion) fieldName() string { return strings.TrimRight(string(i), "?!") }

func (i insertion) fieldSchema(s *shape.Schema) *shape.Schema {
	if strings.HasSuffix(string(i), "!") {
		return s
	}
	return s.Maybe()
}

func newInsertField(o *Options, s side) Transform {
	t := &insertField{
		side: s, topic: readInsertion(o, "topic.field"), partition: readInsertion(o, "partition.field"),
		timestamp: readInsertion(o, "timestamp.field"), fixed: readInsertion(o, "static.field"),
		value: o.readTrimmed("static.value", ""), replaceNull: o.replacesNull(),
	}
	switch {
	case o.isSet("offset.field"):
		o.addError("offset.field", "applies only to sink connectors: a record has no offset before it is written")
	case t.topic+t.partition+t.timestamp+t.fixed == "":
		o.addError("static.field", "at least one of topic.field, partition.field, timestamp.field and static.field must be set")
	case t.fixed != "" && !o.isSet("static.value"):
		o.addError("static.value", "is required if static.field is set")
	}
	return t
}

func (t *insertField) Apply(_ *Context, r *Record) (bool, error) {
	n := t.nonNullNode(r)
	if n == nil {
		return true, nil
	}
	f, err := copyFields(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	if t.topic != "" {
		f.add(t.topic.fieldName(), constantNode(t.topic.fieldSchema(shape.Plain(shape.String)), shape.Text(r.Topic)))
	}
	if t.partition != "" {
		f.add(t.partition.fieldName(), orNull(t.partition.fieldSchema(shape.Plain(shape.Int32)), r.Partition))
	}
	if t.timestamp != "" {
		f.add(t.timestamp.fieldName(), orNull(t.timestamp.fieldSchema(shape.Logical(shape.Int64, shape.TimestampName)), r.Timestamp))
	}
	if t.fixed != "" {
		f.add(t.fixed.fieldName(), constantNode(t.fixed.fieldSchema(shape.Plain(shape.String)), shape.Text(t.value)))
	}
	*t.nodePtr(r) = f.buildStruct()
	return true, nil
}

// orNull returns n with schema s, or a null constant if n is nil.
func orNull(s *shape.Schema, n *shape.Node) *shape.Node {
	if n == nil {
		return constantNode(s, shape.Value{})
	}
	return withSchema(n, s)
}

// extractField replaces the key or value with one of its fields.
type extractField struct {
	side

	path        []string
	replaceNull bool
	legacy      bool
}

func newExtractField(o *Options, s side) Transform {
	t := &extractField{side: s, path: fieldPath(o, "field"), replaceNull: o.replacesNull()}
	t.legacy = len(t.path) > 1 && o.changedSince02()
	return t
}

// fieldPath parses an option as a field path. In syntax V2, dots separate nested fields, and
// backticks quote names that contain dots.
//
// Source: FieldSyntaxVersion, SingleFieldPath.
func fieldPath(o *Options, name string) (path []string) {
	text := o.requiredTrimmed(name)
	if o.readEnum("field.syntax.version", "V1", "V2") == "V1" {
		return []string{text}
	}
	if strings.Contains(text, "\\`") {
		o.addError(name, "%q: an escaped backtick is not supported", text)
	}
	for {
		part, rest, more := strings.Cut(text, ".")
		if strings.HasPrefix(text, "`") {
			end := strings.Index(text[1:], "`.")
			switch {
			case end >= 0:
				part, rest, more = text[1:end+1], text[end+3:], true
			case len(text) > 1 && strings.HasSuffix(text, "`"):
				part, rest, more = text[1:len(text)-1], "", false
			default:
				o.addError(name, "%q: a backtick is not closed", text)
				return nil
			}
		}
		path = append(path, part)
		if !more {
			break
		}
		text = rest
	}
	return path
}

func (t *extractField) Apply(_ *Context, r *Record) (bool, error) {
	n := *t.nodePtr(r)
	if n == nil {
		return true, nil
	}
	inNull := false // if the parent struct is null, field defaults do not apply
	for _, name := range t.path {
		field := n.Field(name)
		if field == nil {
			return false, problem.Errorf("transform.missing-field", "the record has no field %s to extract; correct the field name or the order of the transforms", strings.Join(t.path, "."))
		}
		n, inNull = field, n.IsNull() && !t.legacy
	}
	if t.replaceNull && !inNull {
		n = n.Defaulted()
	}
	*t.nodePtr(r) = n
	return true, nil
}

// valueToKey builds the key from fields of the value.
type valueToKey struct {
	fields      []string
	replaceNull bool
}

func newValueToKey(o *Options) Transform {
	return &valueToKey{fields: o.requiredList("fields"), replaceNull: o.replacesNull()}
}

func (t *valueToKey) Apply(_ *Context, r *Record) (bool, error) {
	n := valueSide.nonNullNode(r)
	if n == nil {
		return true, nil
	}
	key := fields{schema: &shape.Schema{Kind: shape.Struct}}
	for _, name := range t.fields {
		field := n.Field(name)
		if field == nil {
			return false, problem.Errorf("transform.missing-field", "the record has no field %s to copy to the key; correct the field name or the order of the transforms", name)
		}
		if t.replaceNull {
			field = field.Defaulted()
		}
		key.set(name, field) // a field may be listed twice
	}
	r.Key = key.buildStruct()
	return true, nil
}

// setSchemaMetadata sets a schema's name or version.
type setSchemaMetadata struct {
	side

	name                string
	version             int
	hasName, hasVersion bool
	replaceNull         bool
	legacy              bool
}

func newSetSchemaMetadata(o *Options, s side) Transform {
	t := &setSchemaMetadata{
		side: s, name: o.readTrimmed("schema.name", ""), version: o.readInt("schema.version", 0),
		hasName: o.isSet("schema.name"), hasVersion: o.isSet("schema.version"), replaceNull: o.replacesNull(),
	}
	if !t.hasName && !t.hasVersion {
		o.addError("schema.name", "neither schema.name nor schema.version is set")
	}
	t.legacy = (t.replaceNull || (t.hasVersion && t.version == 0)) && o.changedSince02()
	return t
}

func (t *setSchemaMetadata) Apply(_ *Context, r *Record) (bool, error) {
	n := *t.nodePtr(r)
	if n == nil {
		return true, nil
	}
	s := *n.Schema
	if t.hasName {
		s.Name = t.name
	}
	if t.hasVersion {
		s.Version, s.ZeroVersion = t.version, t.version == 0 && !t.legacy
	}
	hasDefault := slices.ContainsFunc(s.Fields, func(f shape.Field) bool { return f.Schema.Default != nil })
	if t.replaceNull && !t.legacy && hasDefault && !n.IsNull() {
		f, _ := copyFields(n, true) // cannot fail: n has fields, so it is a struct
		n = &shape.Node{Parts: f.parts}
	}
	*t.nodePtr(r) = withSchema(n, &s)
	return true, nil
}

// flatten moves the fields of nested structs to the top level.
type flatten struct {
	side

	delimiter string
	legacy    bool
}

func newFlatten(o *Options, s side) Transform {
	return &flatten{side: s, delimiter: o.readTrimmed("delimiter", "."), legacy: s == valueSide && o.changedSince02()}
}

func (t *flatten) Apply(_ *Context, r *Record) (bool, error) {
	n := t.nonNullNode(r)
	if n == nil {
		return true, nil
	}
	if n.Schema.Kind != shape.Struct {
		return false, fmt.Errorf("the key or value must be a struct, but has type %s; check the order of the transforms, or skip such records with a predicate", n.Schema)
	}
	flat := fields{schema: n.Schema}
	if err := t.collectFields(&flat, "", n, n.Schema.Optional); err != nil {
		return false, err
	}
	*t.nodePtr(r) = flat.buildStruct()
	return true, nil
}

func (t *flatten) collectFields(into *fields, prefix string, n *shape.Node, optional bool) error {
	parts := n.Open()
	for i, field := range n.Schema.Fields {
		name, part := prefix+field.Name, constantNode(field.Schema, shape.Value{})
		if parts != nil {
			part = parts[i]
		}
		nullable := optional || field.Schema.Optional
		switch field.Schema.Kind {
		case shape.Struct:
			if err := t.collectFields(into, name+t.delimiter, part, nullable); err != nil {
				return err
			}
			continue
		case shape.Map:
			return fmt.Errorf("field %s: cannot flatten a MAP; remove the field with ReplaceField first", name)
		}
		s := *n.Schema.Fields[i].Schema
		s.Optional = nullable
		if !n.IsNull() || t.legacy { // field defaults do not apply if the parent struct is null
			part = part.Defaulted()
		}
		into.names, into.parts = append(into.names, name), append(into.parts, withSchema(part, &s))
	}
	return nil
}
