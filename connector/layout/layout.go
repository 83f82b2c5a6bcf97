package layout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/glueframe"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Describer describes the records of tables. It is not safe for concurrent use.
type Describer struct {
	Encoder    *format.Encoder // uses Key and Value
	Key, Value Converter

	transforms transform.Chain
}

// Converter is a key or value converter that is disconnected from its schema registry.
type Converter struct {
	Registry *registry.Config // nil if the converter uses no registry

	printer shape.Printer
	ids     SchemaIDs
	exact   bool // see format.Config.ExactValues
}

// New returns a Describer for a connector's record format.
func New(ctx context.Context, cfg format.Config) (*Describer, error) {
	d := &Describer{transforms: cfg.Transforms, Key: Converter{exact: cfg.ExactValues}}
	err := errors.Join(d.Key.open(ctx, cfg.KeyPrinter), d.Value.open(ctx, cfg.ValuePrinter))
	if err != nil {
		return nil, err
	}
	cfg.KeyPrinter, cfg.ValuePrinter = d.Key.printer, d.Value.printer
	d.Encoder, err = format.NewEncoder(cfg)
	return d, err
}

func (c *Converter) open(ctx context.Context, p shape.Printer) (err error) {
	c.printer, err = config.OpenRegistry(ctx, p, func(cfg registry.Config) (config.SchemaIDs, error) {
		c.Registry = &cfg
		return &c.ids, nil
	})
	return err
}

// SchemaIDs assigns schema IDs as an empty registry would. The zero value is ready for use.
type SchemaIDs struct {
	known     map[string]int64  // maps a schema's text to its ID
	requested []registry.Schema // distinct, in order
}

// ID implements [config.SchemaIDs].
func (n *SchemaIDs) ID(_ context.Context, s registry.Schema) (int64, error) {
	if !slices.Contains(n.requested, s) {
		n.requested = append(n.requested, s)
	}
	if n.known == nil {
		n.known = map[string]int64{}
	}
	if n.known[s.Text] == 0 {
		n.known[s.Text] = int64(len(n.known) + 1)
	}
	return n.known[s.Text], nil
}

// GlueVersion returns the result of ID as a placeholder for AWS Glue's UUID.
func (n *SchemaIDs) GlueVersion(ctx context.Context, s registry.Schema) ([16]byte, error) {
	id, err := n.ID(ctx, s)
	return glueframe.Placeholder(id), err
}

// Sample serializes a dummy value, and returns it with its registry schema, if any. The samples of
// two schemas differ if the same row would be serialized differently.
func (c *Converter) Sample(topic string, of *shape.Schema) (sample []byte, s registry.Schema, err error) {
	c.ids.requested = nil
	write, err := c.printer.Writer(topic, of)
	if err != nil {
		return nil, s, err
	}
	if n := len(c.ids.requested); n > 0 {
		s = c.ids.requested[n-1]
	}
	return write(nil, new(c.sampleValue(of))), s, nil
}

// Records describes all records of a table's change topic.
type Records struct {
	Insert transform.Record // before the transforms
	// Kinds has an element for each kind of record, in the same order for all tables.
	Kinds []transform.Exploration
	// Truncates is true if TRUNCATE produces a record.
	Truncates bool
	// KeySchemas and ValueSchemas are the schemas that the converters request from their registries.
	KeySchemas, ValueSchemas []registry.Schema

	sample *shape.Row
}

// SampleStrings returns the values of the string columns in n for a fixed row. It reveals the changes
// that a schema does not, such as the length of a hash or the scale of a decimal string.
func (r *Records) SampleStrings(n *shape.Node) (samples []string) {
	if n == nil {
		return nil
	}
	if c, ok := n.Source.(*shape.Column); ok && n.Schema.Kind == shape.String {
		return []string{string(c.Reading.Read(&r.sample.Images[c.Image][c.Index], r.sample.Room).Bytes)}
	}
	for _, part := range n.Parts {
		samples = append(samples, r.SampleStrings(part)...)
	}
	return samples
}

// Describe returns the records of t. An error means that no row of t can be encoded.
func (d *Describer) Describe(t *schema.Table) (*Records, error) {
	templates, err := d.Encoder.Templates(t)
	if err != nil {
		return nil, err
	}
	d.Key.ids.requested, d.Value.ids.requested = nil, nil
	r := &Records{Insert: templates[0].Record, Kinds: make([]transform.Exploration, len(templates))}
	r.sample = SampleRow(t, r.Insert)
	for i, template := range templates {
		if !template.Skipped {
			r.Kinds[i] = d.transforms.Explore(template.Record, r.sample, template.Compile)
			r.Truncates = r.Truncates || (template.Op == event.Truncate && len(r.Kinds[i].Branches) > 0)
		}
	}
	r.KeySchemas, r.ValueSchemas = d.Key.ids.requested, d.Value.ids.requested
	return r, nil
}

// Columns returns the indexes of the table columns that are copied unchanged into n, which may be nil.
func Columns(n *shape.Node) (columns []int) {
	visitColumns(n, func(c *shape.Column) { columns = append(columns, c.Index) })
	return columns
}

func visitColumns(n *shape.Node, visit func(*shape.Column)) {
	if n == nil {
		return
	}
	if c, ok := n.Source.(*shape.Column); ok {
		visit(c)
	}
	for _, part := range n.Parts {
		visitColumns(part, visit)
	}
}

// KeyChangeFix returns advice for a table whose record keys changed: how to restore the old
// keys or, if that is impossible, how to consume each row's changes in order.
func KeyChangeFix(old, next *shape.Schema, t *schema.Table) string {
	former := fieldNames(old)
	dropped := slices.ContainsFunc(former, func(name string) bool {
		return !slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return c.Name == name })
	})
	if len(former) == 0 || dropped || slices.Equal(former, fieldNames(next)) {
		return "if the order of a row's changes matters, let consumers finish the existing records before they read new ones"
	}
	return fmt.Sprintf("to keep the old keys, add %s:%s to message.key.columns, if these columns are still unique", t.ID, strings.Join(former, ","))
}

func fieldNames(s *shape.Schema) (names []string) {
	if s == nil {
		return nil
	}
	for _, f := range s.Fields {
		names = append(names, f.Name)
	}
	return names
}
