package connector

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/printer/json"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// compatChecker warns as soon as DDL changes the serialized record keys of a captured table, or
// produces a schema that a schema registry would reject. It assumes the default compatibility
// rules and does not contact a registry.
type compatChecker struct {
	log         *zap.Logger
	capture     func(schema.ID) bool
	transforms  transform.Chain
	transformed *format.Encoder             // the encoder with transforms, which can add columns to a key
	tables      map[schema.ID]*schema.Table // the last known definitions, including dropped tables
	// encoder applies no transforms. It uses the two probes below as its converters, so that
	// they receive the structure of a table's record key and value.
	encoder    *format.Encoder
	key, value converterProbe
}

// converterProbe inspects the output of the key converter or the value converter.
type converterProbe struct {
	probePrinter
	ids      fakeSchemaIDs
	write    shape.Printer // the configured converter, with fake schema IDs
	registry *registry.Config
}

// newCompatChecker returns a checker that compares later DDL with the given table definitions.
func newCompatChecker(ctx context.Context, cfg config.Config, tables []*schema.Table, log *zap.Logger) (*compatChecker, error) {
	f := &compatChecker{log: log, capture: cfg.Filter.Table, transforms: cfg.Format.Transforms, tables: map[schema.ID]*schema.Table{}}
	for _, t := range tables {
		if f.capture(t.ID) {
			f.tables[t.ID] = t
		}
	}
	if err := errors.Join(f.key.init(ctx, cfg.Format.KeyPrinter), f.value.init(ctx, cfg.Format.ValuePrinter)); err != nil {
		return nil, err
	}
	plain := cfg.Format
	plain.DeadLetterTopic = "" // targetNeeds reports a collision with a table's topic
	plain.KeyPrinter, plain.ValuePrinter = &f.key.probePrinter, &f.value.probePrinter
	var err error
	if f.transformed, err = format.NewEncoder(plain); err != nil {
		return nil, err
	}
	plain.Transforms = nil
	f.encoder, err = format.NewEncoder(plain)
	return f, err
}

func (s *converterProbe) init(ctx context.Context, p shape.Printer) (err error) {
	s.ids.known = map[string]int64{}
	s.write, err = config.OpenRegistry(ctx, p, func(c registry.Config) (config.SchemaIDs, error) {
		s.registry = &c
		return &s.ids, nil
	})
	return err
}

// fakeSchemaIDs assigns schema IDs as an empty registry would.
type fakeSchemaIDs struct {
	known map[string]int64 // maps a schema's text to its ID
	last  registry.Schema
}

// ID implements [config.SchemaIDs].
func (n *fakeSchemaIDs) ID(_ context.Context, s registry.Schema) (int64, error) {
	n.last = s
	if n.known[s.Text] == 0 {
		n.known[s.Text] = int64(len(n.known) + 1)
	}
	return n.known[s.Text], nil
}

// probePrinter is a [shape.Printer] that serializes nothing. It saves the arguments of Compile,
// which reveal the topic and structure of a table's records.
type probePrinter struct {
	json.Converter

	topic string
	nodes []*shape.Node
}

// Compile implements [shape.Printer].
func (n *probePrinter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	n.topic, n.nodes = topic, nodes
	return make([]*shape.Program, len(nodes)), nil
}

// checkChanges warns if a DDL statement changes the record keys of a captured table or makes
// its schema incompatible. A table that takes over another table's name, as in an online schema
// change, is compared with the table that it replaces, because both use the same topic.
func (f *compatChecker) checkChanges(changes []schema.Change) {
	for _, ch := range changes {
		switch ch.Kind {
		case schema.Created, schema.Altered, schema.Renamed:
		case schema.Dropped, schema.Truncated, schema.DatabaseChanged, schema.Lost, schema.SequenceChanged:
			continue
		}
		if !f.capture(ch.ID) {
			continue
		}
		before := f.tables[ch.ID]
		if f.tables[ch.ID] = ch.Table; before != nil {
			f.compareTables(before, ch.Table)
		}
		f.warnKeys(before, ch.Table)
	}
}

// recordLayout describes the topic, key and schemas of a table's Kafka records.
type recordLayout struct {
	topic        string
	key          *shape.Schema   // the key's schema; nil without a key
	keyColumns   []int           // indexes of columns copied into the key
	sample       []byte          // a serialized dummy key, to compare encodings
	keys, values registry.Schema // the registry schemas; zero without a registry
}

// describeRecords returns the topic, key and schemas of a table's records. It returns false if
// this layout depends on row values, or if the table cannot be encoded. An encoding error is
// ignored here, because it occurs again when the table's next row is encoded.
func (f *compatChecker) describeRecords(t *schema.Table) (out recordLayout, ok bool) {
	f.key.nodes, f.value.nodes = nil, nil
	if _, err := f.encoder.Plan(t); err != nil || len(f.value.nodes) == 0 {
		return out, false
	}
	r := transform.Record{Topic: f.value.topic, Value: f.value.nodes[0]}
	if len(f.key.nodes) > 0 {
		r.Key = f.key.nodes[0]
	}
	if keep, err := f.transforms.Apply(&transform.Context{}, &r); !keep || err != nil {
		return out, false
	}
	var err error
	out.topic = r.Topic
	if r.Key != nil {
		out.key, out.keyColumns = r.Key.Schema, columnsOf(r.Key)
		if out.sample, out.keys, err = f.key.encodeSample(r.Topic, out.key); err != nil {
			return out, false
		}
	}
	if r.Value != nil && f.value.registry != nil {
		if _, out.values, err = f.value.encodeSample(r.Topic, r.Value.Schema); err != nil {
			return out, false
		}
	}
	return out, true
}

// encodeSample serializes a sample value and returns it with its registry schema, if any.
func (s *converterProbe) encodeSample(topic string, of *shape.Schema) ([]byte, registry.Schema, error) {
	s.ids.last = registry.Schema{}
	write, err := s.write.Writer(topic, of)
	if err != nil {
		return nil, registry.Schema{}, err
	}
	v := sampleValue(of)
	return write(nil, &v), s.ids.last, nil
}

// sampleValue returns a dummy value of schema s, for checking whether two schemas serialize
// identically. Numbers are derived from the logical type, so that a change from milliseconds to
// microseconds, for example, changes the result.
func sampleValue(s *shape.Schema) shape.Value {
	n := int64(1)
	if s.Name != "" {
		meaning := fnv.New32a()
		_, _ = fmt.Fprint(meaning, s.Name, s.Scale())
		n = int64(meaning.Sum32() % 100)
	}
	switch s.Kind {
	case shape.Struct:
		v := shape.Value{Kind: shape.Struct}
		for _, f := range s.Fields {
			v.Items = append(v.Items, sampleValue(f.Schema))
		}
		return v
	case shape.Array:
		return shape.List(sampleValue(s.Items))
	case shape.Map:
		return shape.Value{Kind: shape.Map, Items: []shape.Value{sampleValue(s.Keys), sampleValue(s.Items)}}
	case shape.Float32, shape.Float64:
		return shape.Real(s.Kind, float64(n))
	case shape.Boolean:
		return shape.Flag(true)
	case shape.String: // a string serializes the same for every logical type
		return shape.Text("1")
	case shape.Bytes:
		return shape.Raw([]byte{byte(n)})
	case shape.Int8, shape.Int16, shape.Int32, shape.Int64, shape.Pending:
	}
	return shape.Integer(s.Kind, n)
}

func (f *compatChecker) compareTables(before, now *schema.Table) {
	old, okOld := f.describeRecords(before)
	next, okNext := f.describeRecords(now)
	if !okOld || !okNext {
		return
	}
	f.warnIncompatible(now, f.key.registry, old.keys, next.keys)
	f.warnIncompatible(now, f.value.registry, old.values, next.values)
	if bytes.Equal(old.sample, next.sample) {
		return
	}
	f.log.Warn("DDL changed the record keys of a table; rows may move to other partitions, and a compacted topic retains the old keys",
		zap.Stringer("table", now.ID), zap.Strings("columns", differingFields(old.key, next.key)), zap.String("fix", keyChangeFix(old.key, next.key, now)))
}

// keyChangeFix returns advice for a table whose record keys changed: how to restore the old
// keys or, if that is impossible, how to consume each row's changes in order.
func keyChangeFix(old, next *shape.Schema, t *schema.Table) string {
	former := fieldNames(old)
	dropped := slices.ContainsFunc(former, func(name string) bool {
		return !slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return c.Name == name })
	})
	if len(former) == 0 || dropped || slices.Equal(former, fieldNames(next)) {
		return "if the order of a row's changes matters, let consumers finish the existing records before they read new ones"
	}
	return fmt.Sprintf("to keep the old keys, add %s:%s to message.key.columns, if these columns are still unique", t.ID, strings.Join(former, ","))
}

// warnIncompatible logs the schema changes that a registry rejects at its default compatibility
// level.
func (f *compatChecker) warnIncompatible(t *schema.Table, c *registry.Config, old, next registry.Schema) {
	if c == nil || c.Find != registry.Register || old.Subject != next.Subject {
		return
	}
	for _, b := range registry.Breaks(old.Text, next.Text) {
		f.log.Warn("DDL changed a table in a way that violates BACKWARD compatibility, the schema registry default; the table's next row would stop the connector",
			zap.Stringer("table", t.ID), zap.String("column", b.Column()), zap.String("rule", b.String()), zap.String("subject", next.Subject),
			zap.String("fix", "set the subject's compatibility to NONE before a row of the table changes, and restore it once the new schema is registered"))
	}
}

// differingFields returns the names of the fields that are in only one of two key schemas or
// differ between them.
func differingFields(a, b *shape.Schema) (names []string) {
	for i, s := range []*shape.Schema{a, b} {
		other := []*shape.Schema{b, a}[i]
		if s == nil {
			continue
		}
		for _, f := range s.Fields {
			var counterpart *shape.Schema
			if other != nil {
				counterpart = other.Field(f.Name)
			}
			if counterpart == nil || i == 0 && !reflect.DeepEqual(counterpart, f.Schema) {
				names = append(names, f.Name)
			}
		}
	}
	return names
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
