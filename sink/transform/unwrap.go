package transform

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If add.fields or add.headers of ExtractNewRecordState names a struct, the struct is added
//     with its fields; Debezium fails unless it is null. A repeated item of add.fields is added
//     once.
//   - If either option names a column that has a dot in its name, it is added; Debezium skips it.
//   - drop.fields.header.name with delete-to-tombstone writes the tombstone; Debezium fails.

// unwrap is ExtractNewRecordState: it replaces an envelope with its row.
// Source: io.debezium.transforms.ExtractNewRecordState.
type unwrap struct {
	onDelete        string
	keepTombstones  bool
	fields, headers []reference
	routeBy         string
	dropHeader      string
	dropFromKey     bool
	keepCompatible  bool
	replaceNull     bool
}

// The values of unwrap.onDelete.
const (
	deleteDrop      = "drop"
	deleteToNull    = "null"      // a null value with the row's schema
	deleteTombstone = "tombstone" // a null value without a schema
	deleteRewrite   = "rewrite"   // the old row, with the field __deleted
)

// The row images of an envelope.
const envelopeBefore, envelopeAfter = "before", "after"

func newUnwrap(o *Options) Transform {
	u := &unwrap{
		fields:         parseReferences(o, "add.fields"),
		headers:        parseReferences(o, "add.headers"),
		routeBy:        o.readString("route.by.field", ""),
		dropHeader:     o.readString("drop.fields.header.name", ""),
		dropFromKey:    o.readBool("drop.fields.from.key", false),
		keepCompatible: o.readBool("drop.fields.keep.schema.compatible", true),
		replaceNull:    o.replacesNull(),
	}
	switch mode := o.readEnum("delete.tombstone.handling.mode", "tombstone", "drop", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"); mode {
	case "tombstone":
		u.onDelete = deleteToNull
	case "rewrite-with-tombstone":
		u.onDelete, u.keepTombstones = deleteRewrite, true
	case "delete-to-tombstone":
		u.onDelete = deleteTombstone
	default:
		u.onDelete = mode
	}
	u.readRemovedOptions(o)
	return u
}

// readRemovedOptions reads the two options that Debezium 3.2 removed.
func (u *unwrap) readRemovedOptions(o *Options) {
	if o.ignoreRemoved {
		for _, name := range []string{"delete.handling.mode", "drop.tombstones"} {
			if o.isSet(name) {
				o.warnings = append(o.warnings, OptionError{Name: name, Text: "has no effect, as in Debezium since 3.2; use delete.tombstone.handling.mode, which by default converts deletes to tombstones"})
			}
		}
		return
	}
	drops, mode := o.readBool("drop.tombstones", true), o.readEnum("delete.handling.mode", "drop", "none", "rewrite")
	if o.isSet("drop.tombstones") || o.isSet("delete.handling.mode") {
		if o.isSet("delete.tombstone.handling.mode") {
			o.addError("delete.tombstone.handling.mode", "cannot be combined with the older options drop.tombstones and delete.handling.mode; remove them")
		}
		u.keepTombstones = !drops
		u.onDelete = mode
		if mode == "none" {
			u.onDelete = deleteToNull
		}
	}
}

func (u *unwrap) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() {
		return u.keepTombstones, u.addTombstoneHeaders(c, r)
	}
	if !r.IsEnvelope() {
		return true, nil
	}
	envelope := r.Value
	if err := u.addHeaders(c, r, envelope); err != nil {
		return false, err
	}
	after, err := requireField(envelope, envelopeAfter)
	if err != nil {
		return false, err
	}
	if !after.IsNull() {
		return true, u.unwrapUpsert(c, r, envelope, after)
	}
	before, err := requireField(envelope, envelopeBefore)
	if err != nil || before.IsNull() || u.onDelete == deleteDrop { // drop truncates too: their before and after are both null
		return false, err
	}
	return true, u.unwrapDelete(c, r, envelope, before)
}

// addTombstoneHeaders applies add.headers to a tombstone. In Kafka Connect, a tombstone may
// share its header list with the preceding delete event. Headers that are added to the delete
// event then appear on the tombstone too.
func (u *unwrap) addTombstoneHeaders(c *Context, r *Record) error {
	if r.Deleted != nil {
		if err := u.addHeaders(c, r, r.Deleted); err != nil {
			return err
		}
	}
	// This transform copies the delete event's headers, so the tombstone no longer shares them.
	r.Deleted = nil
	for _, h := range u.headers {
		if h.field == "op" {
			r.Headers = append(r.Headers, Header{Name: h.name, Value: stringNode("d")})
		}
	}
	return nil
}

func (u *unwrap) addHeaders(c *Context, r *Record, envelope *shape.Node) error {
	for _, h := range u.headers {
		value, err := h.resolve(c, envelope)
		if err != nil {
			return fmt.Errorf("add.headers: %w", err)
		}
		if value != nil {
			r.Headers = append(r.Headers, Header{Name: h.name, Value: value})
		}
	}
	return nil
}

func (u *unwrap) unwrapUpsert(c *Context, r *Record, envelope, after *shape.Node) (err error) {
	r.Value = after
	if u.onDelete == deleteRewrite {
		if r.Value, err = u.markDeleted(after, "false"); err != nil {
			return err
		}
	}
	if err := u.routeByField(c, r, r.Value); err != nil {
		return err
	}
	if err := u.addFields(c, r, envelope); err != nil {
		return err
	}
	return u.dropFields(c, r)
}

// unwrapDelete converts a delete event according to delete.tombstone.handling.mode. Unlike
// unwrapUpsert, it drops fields before it applies add.fields.
func (u *unwrap) unwrapDelete(c *Context, r *Record, envelope, before *shape.Node) (err error) {
	if err := u.routeByField(c, r, before); err != nil {
		return err
	}
	switch u.onDelete {
	case deleteTombstone:
		r.Value = nil
	case deleteToNull:
		r.Value = envelope.Field(envelopeAfter)
	case deleteRewrite:
		if r.Value, err = u.markDeleted(before, "true"); err != nil {
			return err
		}
	}
	if err := u.dropFields(c, r); err != nil || r.IsTombstone() {
		return err
	}
	return u.addFields(c, r, envelope)
}

func (u *unwrap) markDeleted(row *shape.Node, deleted string) (*shape.Node, error) {
	f, err := copyFields(row, u.replaceNull)
	if err != nil {
		return nil, err
	}
	f.add("__deleted", optionalStringNode(deleted))
	return f.buildStruct(), nil
}

func (u *unwrap) addFields(c *Context, r *Record, envelope *shape.Node) error {
	f, err := copyFields(r.Value, false)
	if err != nil {
		return err
	}
	for i, ref := range u.fields {
		value, err := ref.resolve(c, envelope)
		if err != nil {
			return fmt.Errorf("add.fields: %w", err)
		}
		if value != nil && !slices.Contains(u.fields[:i], ref) {
			f.add(ref.name, value)
		}
	}
	r.Value = f.buildStruct()
	return nil
}

// routeByField sends the record to the topic that a column names.
func (u *unwrap) routeByField(c *Context, r *Record, row *shape.Node) error {
	if u.routeBy == "" {
		return nil
	}
	field := row.Field(u.routeBy)
	if field == nil {
		return fmt.Errorf("route.by.field: there is no field %s in the row; correct the name, or skip this table's records with a predicate", u.routeBy)
	}
	topic, err := askRoute(c, u.routeBy, field)
	if err == nil && !isBlank(topic.Bytes) {
		r.Topic = string(topic.Bytes)
	}
	return err
}

// dropFields removes the fields that are listed in a record header. The option
// drop.fields.header.name names the header; if it occurs more than once, the first is used.
func (u *unwrap) dropFields(c *Context, r *Record) error {
	if java.Trim(u.dropHeader) == "" {
		return nil
	}
	var header *shape.Node
	if c.legacyKeys {
		header = u.dropHeader02(r)
	} else if i := slices.IndexFunc(r.Headers, func(h Header) bool { return h.Name == u.dropHeader }); i >= 0 {
		header = r.Headers[i].Value
	}
	if header == nil {
		return nil
	}
	if header.Schema.Kind != shape.Array && !header.IsNull() {
		return fmt.Errorf("drop.fields.header.name: header %s has the type %s; want an array of field names", u.dropHeader, header.Schema)
	}
	list, err := c.AskNode(header)
	if err != nil || len(list.Items) == 0 {
		return err
	}
	for _, s := range []side{keySide, valueSide} {
		if n := s.nonNullNode(r); n != nil && (s == valueSide || u.dropFromKey) {
			if *s.nodePtr(r), err = u.withoutFields(c, n, list.Items); err != nil {
				return err
			}
		}
	}
	return nil
}

// withoutFields removes fields as ReplaceField does, which also replaces nulls with defaults.
func (u *unwrap) withoutFields(c *Context, n *shape.Node, names []shape.Value) (*shape.Node, error) {
	f, err := copyFields(n, !c.legacyKeys)
	if err != nil {
		return nil, err
	}
	for _, field := range n.Schema.Fields {
		listed := slices.ContainsFunc(names, func(v shape.Value) bool { return string(v.Bytes) == field.Name })
		if listed && (!u.keepCompatible || field.Schema.Optional) {
			f.remove(field.Name)
		}
	}
	if len(f.names) == len(n.Schema.Fields) && (u.keepCompatible || c.legacyKeys) {
		return n, nil
	}
	return f.buildStruct(), nil
}

// reference is an item of add.fields or add.headers.
type reference struct{ parent, field, name string }

// parseReferences reads a list of "field" or "struct.field", each with an optional ":name".
func parseReferences(o *Options, option string) (list []reference) {
	prefix := o.readString(option+".prefix", "__")
	for _, item := range o.debeziumList(option) {
		path, alias, _ := strings.Cut(item, ":")
		parent, field, nested := strings.Cut(path, ".")
		if !nested {
			parent, field = defaultParent(path), path
		}
		if alias == "" {
			alias = strings.ReplaceAll(path, ".", "_")
		}
		list = append(list, reference{parent: parent, field: field, name: prefix + alias})
	}
	return list
}

// defaultParent returns the struct in which to look up an unqualified name from add.fields or
// add.headers: "transaction", "source", or "" for the top level of the change event.
func defaultParent(field string) string {
	switch field {
	case "id", "total_order", "data_collection_order":
		return "transaction"
	case "op", "ts_ms", "ts_us", "ts_ns":
		return ""
	}
	return envelopeSource
}

// resolve returns the field that an item of add.fields or add.headers refers to, or nil if
// there is none. It searches the struct ref.parent first, then the top level of the change
// event. The result's schema is marked as optional.
func (ref reference) resolve(c *Context, envelope *shape.Node) (*shape.Node, error) {
	parent := envelope
	if ref.parent != "" {
		if parent = envelope.Field(ref.parent); !isStruct(parent) {
			return nil, fmt.Errorf("cannot read %s.%s: the record has no struct %[1]s; correct add.fields or add.headers", ref.parent, ref.field)
		}
	}
	field := parent.Field(ref.field)
	if field == nil {
		if field = envelope.Field(ref.field); field == nil {
			return nil, nil
		}
	}
	s := copySchemaBasics(field.Schema)
	s.Optional = true
	if parent.IsNull() && !c.legacyKeys {
		return constantNode(s, shape.Value{}), nil
	}
	return withSchema(field, s), nil
}
