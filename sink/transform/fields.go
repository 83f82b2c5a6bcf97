package transform

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/sink/shape"
)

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
	for _, pair := range o.list("renames") {
		from, to, ok := strings.Cut(pair, ":")
		if !ok || to == "" || strings.Contains(to, ":") {
			o.fail("renames", "%q: want old:new", pair)
		}
		t.renames[from] = to
	}
	return t
}

// renamedList reads a list that had another name until Kafka 4. The new name takes precedence.
func renamedList(o *Options, name, oldName string) []string {
	list, old := o.list(name), o.list(oldName)
	if len(old) == 0 {
		return list
	}
	if !o.has(name) {
		return old
	}
	if slices.Equal(list, old) {
		return list
	}
	if o.likeKey = true; o.changedSince02() { // an upgrade must not publish a field that is excluded
		return append(list, old...)
	}
	o.warnings = append(o.warnings, OptionError{Name: oldName, Text: "has no effect beside " + name + ", as in Kafka Connect"})
	return list
}

func (t *replaceField) Apply(_ *Context, r *Record) (bool, error) {
	n := t.present(r)
	if n == nil {
		return true, nil
	}
	f, err := open(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	kept := fields{schema: f.schema}
	for i, name := range f.names {
		if slices.Contains(t.exclude, name) || len(t.include) > 0 && !slices.Contains(t.include, name) {
			continue
		}
		if to, ok := t.renames[name]; ok {
			name = to
		}
		kept.names, kept.parts = append(kept.names, name), append(kept.parts, f.parts[i])
	}
	*t.of(r) = kept.closed()
	return true, nil
}

// insertField adds what is known of the record, or a text.
type insertField struct {
	side

	topic, partition, timestamp, fixed insertion
	value                              string
	replaceNull                        bool
}

// insertion is the name of a field that is added, with "?" after it where it is optional
// and "!" where it is not.
type insertion string

func readInsertion(o *Options, name string) insertion {
	i := insertion(o.trimmed(name, ""))
	if i != "" && (i.name() == "" || len(i.name()) < len(i)-1) {
		o.fail(name, "%q: want a field name, and at most one ? or ! after it", i)
	}
	return i
}

func (i insertion) name() string { return strings.TrimRight(string(i), "?!") }

func (i insertion) schema(s *shape.Schema) *shape.Schema {
	if strings.HasSuffix(string(i), "!") {
		return s
	}
	return s.Maybe()
}

func newInsertField(o *Options, s side) Transform {
	t := &insertField{
		side: s, topic: readInsertion(o, "topic.field"), partition: readInsertion(o, "partition.field"),
		timestamp: readInsertion(o, "timestamp.field"), fixed: readInsertion(o, "static.field"),
		value: o.trimmed("static.value", ""), replaceNull: o.replacesNull(),
	}
	switch {
	case o.has("offset.field"):
		o.fail("offset.field", "is for sinks: a record has no offset before it is written")
	case t.topic+t.partition+t.timestamp+t.fixed == "":
		o.fail("static.field", "none of topic.field, partition.field, timestamp.field and static.field is set")
	case t.fixed != "" && !o.has("static.value"):
		o.fail("static.value", "is required by static.field")
	}
	return t
}

func (t *insertField) Apply(_ *Context, r *Record) (bool, error) {
	n := t.present(r)
	if n == nil {
		return true, nil
	}
	f, err := open(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	if t.topic != "" {
		f.add(t.topic.name(), constant(t.topic.schema(shape.Plain(shape.String)), shape.Text(r.Topic)))
	}
	if t.partition != "" {
		f.add(t.partition.name(), orNull(t.partition.schema(shape.Plain(shape.Int32)), r.Partition))
	}
	if t.timestamp != "" {
		f.add(t.timestamp.name(), orNull(t.timestamp.schema(shape.Logical(shape.Int64, shape.TimestampName)), r.Timestamp))
	}
	if t.fixed != "" {
		f.add(t.fixed.name(), constant(t.fixed.schema(shape.Plain(shape.String)), shape.Text(t.value)))
	}
	*t.of(r) = f.closed()
	return true, nil
}

// orNull is a part that a record may not have.
func orNull(s *shape.Schema, n *shape.Node) *shape.Node {
	if n == nil {
		return constant(s, shape.Value{})
	}
	return with(n, s)
}

// extractField takes a field for the whole.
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

// fieldPath reads a path to a field. In version 2 of the syntax dots lead into structs, and
// backticks hold together what has dots itself.
// Source: FieldSyntaxVersion, SingleFieldPath.
func fieldPath(o *Options, name string) (path []string) {
	text := o.requiredTrimmed(name)
	if o.choice("field.syntax.version", "V1", "V2") == "V1" {
		return []string{text}
	}
	if strings.Contains(text, "\\`") {
		o.fail(name, "%q: an escaped backtick is not supported", text)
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
				o.fail(name, "%q: a backtick is not closed", text)
				return nil
			}
		}
		if path = append(path, part); !more {
			break
		}
		text = rest
	}
	return path
}

func (t *extractField) Apply(_ *Context, r *Record) (bool, error) {
	n := *t.of(r)
	if n == nil {
		return true, nil
	}
	inNull := false // a null struct has no defaults
	for _, name := range t.path {
		field := n.Field(name)
		if field == nil {
			return false, fmt.Errorf("there is no field %s", strings.Join(t.path, "."))
		}
		n, inNull = field, n.IsNull() && !t.legacy
	}
	if t.replaceNull && !inNull {
		n = n.Defaulted()
	}
	*t.of(r) = n
	return true, nil
}

// valueToKey makes the key of fields of the value.
type valueToKey struct {
	fields      []string
	replaceNull bool
}

func newValueToKey(o *Options) Transform {
	return &valueToKey{fields: o.requiredList("fields"), replaceNull: o.replacesNull()}
}

func (t *valueToKey) Apply(_ *Context, r *Record) (bool, error) {
	n := ofValue.present(r)
	if n == nil {
		return true, nil
	}
	key := fields{schema: &shape.Schema{Kind: shape.Struct}}
	for _, name := range t.fields {
		field := n.Field(name)
		if field == nil {
			return false, fmt.Errorf("there is no field %s", name)
		}
		if t.replaceNull {
			field = field.Defaulted()
		}
		key.set(name, field) // a field may be listed twice
	}
	r.Key = key.closed()
	return true, nil
}

// setSchemaMetadata gives a schema another name or version.
type setSchemaMetadata struct {
	side

	name        string
	version     int
	named, has  bool
	replaceNull bool
	legacy      bool
}

func newSetSchemaMetadata(o *Options, s side) Transform {
	t := &setSchemaMetadata{
		side: s, name: o.trimmed("schema.name", ""), version: o.int("schema.version", 0),
		named: o.has("schema.name"), has: o.has("schema.version"), replaceNull: o.replacesNull(),
	}
	if !t.named && !t.has {
		o.fail("schema.name", "neither schema.name nor schema.version is set")
	}
	t.legacy = (t.replaceNull || t.has && t.version == 0) && o.changedSince02()
	return t
}

func (t *setSchemaMetadata) Apply(_ *Context, r *Record) (bool, error) {
	n := *t.of(r)
	if n == nil {
		return true, nil
	}
	s := *n.Schema
	if t.named {
		s.Name = t.name
	}
	if t.has {
		s.Version, s.ZeroVersion = t.version, t.version == 0 && !t.legacy
	}
	hasDefault := slices.ContainsFunc(s.Fields, func(f shape.Field) bool { return f.Schema.Default != nil })
	if t.replaceNull && !t.legacy && hasDefault && !n.IsNull() {
		f, _ := open(n, true) // only a struct has fields
		n = &shape.Node{Parts: f.parts}
	}
	*t.of(r) = with(n, &s)
	return true, nil
}

// flatten takes the fields of structs within a struct to the top.
type flatten struct {
	side

	delimiter string
	legacy    bool
}

func newFlatten(o *Options, s side) Transform {
	return &flatten{side: s, delimiter: o.trimmed("delimiter", "."), legacy: s == ofValue && o.changedSince02()}
}

func (t *flatten) Apply(_ *Context, r *Record) (bool, error) {
	n := t.present(r)
	if n == nil {
		return true, nil
	}
	if n.Schema.Kind != shape.Struct {
		return false, fmt.Errorf("want a struct, not %s", n.Schema)
	}
	flat := fields{schema: n.Schema}
	if err := t.collect(&flat, "", n, n.Schema.Optional); err != nil {
		return false, err
	}
	*t.of(r) = flat.closed()
	return true, nil
}

func (t *flatten) collect(into *fields, prefix string, n *shape.Node, optional bool) error {
	parts := n.Open()
	for i, field := range n.Schema.Fields {
		name, part := prefix+field.Name, constant(field.Schema, shape.Value{})
		if parts != nil {
			part = parts[i]
		}
		may := optional || field.Schema.Optional
		switch field.Schema.Kind {
		case shape.Struct:
			if err := t.collect(into, name+t.delimiter, part, may); err != nil {
				return err
			}
			continue
		case shape.Map:
			return fmt.Errorf("field %s: cannot flatten a MAP", name)
		}
		s := *n.Schema.Fields[i].Schema
		if s.Optional = may; !n.IsNull() || t.legacy { // a null struct has no defaults
			part = part.Defaulted()
		}
		into.names, into.parts = append(into.names, name), append(into.parts, with(part, &s))
	}
	return nil
}
