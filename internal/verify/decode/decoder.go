package decode

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cdcd/internal/base/glueframe"
	"cdcd/internal/base/java"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/jsonschema"
	"cdcd/sink/printer/plain"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
)

// ErrUndecodable reports a key or value that the configured converter cannot have written, or whose
// schema is not in the registry.
var ErrUndecodable = errors.New("cannot decode the record")

// Field is a member of the struct at a selected path. If the value at that path is null or not a
// struct, it is a single Field without a name.
type Field struct {
	Path  int // the index of the path
	Name  string
	Type  Type
	Value Value
}

// Decoder decodes keys or values. It is not safe for concurrent use.
type Decoder struct {
	// Weigh, unless nil, returns a hash of the name of each member that DecodeVerbatim may hash, and 0 for
	// the others. Its results must not change.
	Weigh func(path int, name string) uint64

	converter *Converter
	source    schemaSource
	printer   shape.Printer
	schema    *shape.Schema
	current   *dataType  // the type of a record without a schema
	unknown   dataType   // the type of a value that is in no schema
	root      *selection // the paths
	event     *selection // the attributes of a CloudEvent, if the converter writes those
	paths     int        // the number of distinct paths

	byID       cache[SchemaID, *dataType] // nil for an invalid schema
	lastID     SchemaID
	lastByID   *dataType             // the type of lastID
	names      cache[string, string] // member names that are in no schema
	lastSchema []byte                // JsonConverter's latest schema
	lastType   *dataType             // the type of lastSchema

	// The state of a Decode call.
	data      []byte // the unread input
	headers   []shape.Label
	buf       []byte // values that are not part of the input
	fields    []Field
	verbatim  bool
	hash      Hash
	glue      glueframe.Parser
	wire      []wireField
	remaining int // the number of paths that are not yet read
	depth     int
	err       error
}

// NewDecoder returns a decoder for the given paths, or for the root if there are none. A member that
// is part of a longer path is reported only under that path.
//
// s is the current schema of the key or value, and supplies the types that a record lacks. It may be
// nil. For CloudEvents, s and the paths describe the value before it is wrapped.
func (c *Converter) NewDecoder(origin Origin, s *shape.Schema, paths ...[]string) *Decoder {
	d := &Decoder{converter: c, source: &c.registered, printer: c.printerFor(s), schema: s, current: typeOf(s), root: newSelection()}
	if origin == Expected {
		d.source = &c.offline
	}
	if len(paths) == 0 {
		paths = [][]string{nil}
	}
	for i, path := range paths {
		if sel := d.root.add(path...); sel.path == noPath {
			sel.path = i
			d.paths++
		}
	}
	if p, ok := d.printer.(cloudevents.Converter); ok {
		d.event = selectAttributes(p, paths)
	}
	return d
}

// printerFor returns the printer that writes values of schema s.
func (c *Converter) printerFor(s *shape.Schema) shape.Printer {
	if p, ok := c.printer.(plain.Bytes); ok && p.Delegate != nil && s != nil {
		if _, err := (plain.Bytes{Arrays: p.Arrays}).Writer("", s); err != nil {
			return p.Delegate
		}
	}
	return c.printer
}

// Decode returns the selected fields in the order of the record. A path that the record lacks has
// none, and so has nil data. The result may refer to data, and is valid until the next call.
//
// An error that does not wrap [ErrUndecodable] is a failure of the schema registry.
func (d *Decoder) Decode(ctx context.Context, data []byte, headers []shape.Label) ([]Field, error) {
	d.verbatim = false
	return d.decode(ctx, data, headers)
}

// DecodeVerbatim is like Decode, but hashes the bytes of the members that Weigh selects, instead of validating
// and returning them. It does so only for the scalars of JSON and Avro.
func (d *Decoder) DecodeVerbatim(ctx context.Context, data []byte, headers []shape.Label) ([]Field, Hash, error) {
	d.verbatim, d.hash = true, Hash{}
	fields, err := d.decode(ctx, data, headers)
	return fields, d.hash, err
}

func (d *Decoder) decode(ctx context.Context, data []byte, headers []shape.Label) ([]Field, error) {
	if data == nil {
		return nil, nil
	}
	const maxRetained = 1 << 20
	if cap(d.buf) > maxRetained {
		d.buf = nil
	}
	d.headers, d.buf, d.fields = headers, d.buf[:0], d.fields[:0]
	d.remaining, d.depth, d.err = d.paths, 0, nil
	d.read(ctx, d.printer, data, d.root)
	if d.err != nil {
		return nil, d.err
	}
	return d.fields, nil
}

// read decodes the output of a printer.
func (d *Decoder) read(ctx context.Context, printer shape.Printer, data []byte, sel *selection) {
	d.data = data
	t, v := d.current, Value{}
	switch p := printer.(type) {
	case json.Converter:
		t, v = d.readJSONRecord(ctx, p, sel)
	case jsonschema.Converter:
		t = d.resolveID(ctx, printer, d.readID())
		v = d.readJSON(t, sel)
	case avro.Converter:
		if t = d.resolveID(ctx, printer, d.readID()); p.BareBytes && t.kind == shape.Bytes {
			v = d.newBytes(t, d.takeRest())
		} else {
			v = d.readAvro(t, sel)
		}
	case protobuf.Converter:
		t = d.chooseMessage(d.resolveID(ctx, printer, d.readID()))
		v = d.readMessage(t, sel, d.takeRest())
	case cloudevents.Converter:
		d.readCloudEvent(ctx, p)
		return
	case plain.String:
		v = d.readJavaString(t, sel, d.takeRest())
	case plain.Number:
		v = d.readFixedNumber(p.Kind)
	case plain.Bytes:
		v = Value{Bytes, d.takeRest()}
	default:
		d.fail("the converter is not supported")
	}
	if !d.done() && len(d.data) > 0 {
		d.fail("unexpected bytes follow the value")
	}
	d.finishPath(sel, t, v)
}

// readID reads a schema id from the input or the headers.
func (d *Decoder) readID() SchemaID {
	if !d.converter.registered.isGlue {
		return SchemaID{Number: d.readNumericID()}
	}
	uuid, data, err := d.glue.Parse(d.data)
	d.data = data
	if err != nil {
		d.fail(err.Error())
	}
	return SchemaID{uuid.Number(), uuid}
}

func (d *Decoder) readNumericID() int64 {
	if name := d.converter.idHeader; name != "" {
		for _, h := range slices.Backward(d.headers) {
			if h.Name == name && len(h.Value) == 8 {
				return java.UnscaledInt64(h.Value)
			}
		}
		d.fail("the header " + name + " does not contain a schema id")
		return 0
	}
	size := 1 + d.converter.idSize
	if len(d.data) < size || d.data[0] != 0 {
		d.fail("it does not start with a schema id")
		return 0
	}
	return java.UnscaledInt64(d.take(int64(size))[1:])
}

// resolveID returns the type with the given schema id. After an error it returns an unknown type.
func (d *Decoder) resolveID(ctx context.Context, printer shape.Printer, id SchemaID) *dataType {
	if d.lastByID != nil && id == d.lastID {
		return d.lastByID
	}
	t, known := d.byID.entries[id]
	if !known && d.err == nil {
		var texts []string
		if texts, d.err = d.source.lookUp(ctx, id); texts == nil {
			d.fail(fmt.Sprintf("schema %s is not in the schema registry", id))
			return &d.unknown
		}
		t = parseSchema(printer, texts, d.schema)
		d.byID.put(id, t, totalSize(texts))
	}
	if t == nil {
		d.fail(fmt.Sprintf("schema %s is invalid or unsupported for this converter", id))
		return &d.unknown
	}
	d.lastID, d.lastByID = id, t
	return t
}

// fail records the first error, discards the input and returns null. The reason must not contain
// row values.
func (d *Decoder) fail(reason string) Value {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s", ErrUndecodable, reason)
	}
	d.data = nil
	return Value{}
}

// done reports whether the rest of the input is not needed.
func (d *Decoder) done() bool { return d.remaining <= 0 || d.err != nil }

// take reads n bytes. After an error it returns nil.
func (d *Decoder) take(n int64) (b []byte) {
	if uint64(n) > uint64(len(d.data)) {
		d.fail("it is truncated")
		return nil
	}
	b, d.data = d.data[:n], d.data[n:]
	return b
}

func (d *Decoder) takeRest() []byte { return d.take(int64(len(d.data))) }
