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

// compatChecker tells what a statement does to the records of a captured table before the next
// row does it: that a schema registry refuses their schema, or that keys have other bytes.
// It asks no registry, but holds the statement to what one does by default.
type compatChecker struct {
	log         *zap.Logger
	capture     func(schema.ID) bool
	transforms  transform.Chain
	transformed *format.JSON                // with the transforms, which decide what may reach a key
	tables      map[schema.ID]*schema.Table // as they were last, also those that are gone
	json        *format.JSON                // has key and value say what there is to write
	key, value  side
}

// side is keys or values.
type side struct {
	probePrinter
	ids      firstIDs
	write    shape.Printer // as the connector does, with those ids
	registry *registry.Config
}

// newCompatChecker has the tables as they are where the stream begins.
func newCompatChecker(ctx context.Context, cfg config.Config, tables []*schema.Table, log *zap.Logger) (*compatChecker, error) {
	f := &compatChecker{log: log, capture: cfg.Filter.Table, transforms: cfg.Format.Transforms, tables: map[schema.ID]*schema.Table{}}
	for _, t := range tables {
		if f.capture(t.ID) {
			f.tables[t.ID] = t
		}
	}
	if err := errors.Join(f.key.from(ctx, cfg.Format.KeyPrinter), f.value.from(ctx, cfg.Format.ValuePrinter)); err != nil {
		return nil, err
	}
	plain := cfg.Format
	plain.KeyPrinter, plain.ValuePrinter = &f.key.probePrinter, &f.value.probePrinter
	var err error
	if f.transformed, err = format.NewJSON(plain); err != nil {
		return nil, err
	}
	plain.Transforms = nil
	f.json, err = format.NewJSON(plain)
	return f, err
}

func (s *side) from(ctx context.Context, p shape.Printer) (err error) {
	s.ids.known = map[string]int64{}
	s.write, err = config.OpenRegistry(ctx, p, func(c registry.Config) (config.SchemaIDs, error) {
		s.registry = &c
		return &s.ids, nil
	})
	return err
}

// firstIDs gives schemas ids as a registry does that has none yet.
type firstIDs struct {
	known map[string]int64 // by text
	last  registry.Schema
}

// ID implements [identifier].
func (n *firstIDs) ID(_ context.Context, s registry.Schema) (int64, error) {
	n.last = s
	if n.known[s.Text] == 0 {
		n.known[s.Text] = int64(len(n.known) + 1)
	}
	return n.known[s.Text], nil
}

// probePrinter is a printer that writes nothing, and keeps what it was to write.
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

// check warns of what a statement has done to captured tables. A table that comes in the
// place of another one, as those of online schema changes do, has its topic.
func (f *compatChecker) check(changes []schema.Change) {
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
			f.compare(before, ch.Table)
		}
		f.warnKeys(before, ch.Table)
	}
}

// records are what a table's changes are written as.
type records struct {
	topic        string
	key          *shape.Schema   // nil for none
	keyColumns   []int           // the table's columns that the key contains unchanged
	sample       []byte          // a key, the same for tables that have the same keys
	keys, values registry.Schema // as they are registered, if they are
}

// see returns the records of a table, and false where the rows decide, or none can be
// written: they say it.
func (f *compatChecker) see(t *schema.Table) (out records, ok bool) {
	f.key.nodes, f.value.nodes = nil, nil
	if _, err := f.json.Plan(t); err != nil || len(f.value.nodes) == 0 {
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
		if out.sample, out.keys, err = f.key.sample(r.Topic, out.key); err != nil {
			return out, false
		}
	}
	if r.Value != nil && f.value.registry != nil {
		if _, out.values, err = f.value.sample(r.Topic, r.Value.Schema); err != nil {
			return out, false
		}
	}
	return out, true
}

// sample writes a value, and returns the schema that it has in the registry, if any.
func (s *side) sample(topic string, of *shape.Schema) ([]byte, registry.Schema, error) {
	s.ids.last = registry.Schema{}
	write, err := s.write.Writer(topic, of)
	if err != nil {
		return nil, registry.Schema{}, err
	}
	v := sampleOf(of)
	return write(nil, &v), s.ids.last, nil
}

// sampleOf is a value that two schemas have in common where they write the same row alike.
// What a number stands for, such as microseconds, is part of it.
func sampleOf(s *shape.Schema) shape.Value {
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
			v.Items = append(v.Items, sampleOf(f.Schema))
		}
		return v
	case shape.Array:
		return shape.List(sampleOf(s.Items))
	case shape.Map:
		return shape.Value{Kind: shape.Map, Items: []shape.Value{sampleOf(s.Keys), sampleOf(s.Items)}}
	case shape.Float32, shape.Float64:
		return shape.Real(s.Kind, float64(n))
	case shape.Boolean:
		return shape.Flag(true)
	case shape.String: // which is the same text, whatever it means
		return shape.Text("1")
	case shape.Bytes:
		return shape.Raw([]byte{byte(n)})
	case shape.Int8, shape.Int16, shape.Int32, shape.Int64, shape.Pending:
	}
	return shape.Integer(s.Kind, n)
}

func (f *compatChecker) compare(before, now *schema.Table) {
	old, okOld := f.see(before)
	next, okNext := f.see(now)
	if !okOld || !okNext {
		return
	}
	f.refused(now, f.key.registry, old.keys, next.keys)
	f.refused(now, f.value.registry, old.values, next.values)
	if bytes.Equal(old.sample, next.sample) {
		return
	}
	f.log.Warn("a statement changed the keys that the records of a table have: rows may go to other partitions from now on, and a compacted topic keeps their former keys",
		zap.Stringer("table", now.ID), zap.Strings("columns", differing(old.key, next.key)), zap.String("fix", keysRemedy(old.key, next.key, now)))
}

// keysRemedy is what keeps the keys as they were, or the order of a row's changes.
func keysRemedy(old, next *shape.Schema, t *schema.Table) string {
	former := fieldNames(old)
	gone := slices.ContainsFunc(former, func(name string) bool {
		return !slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return c.Name == name })
	})
	if len(former) == 0 || gone || slices.Equal(former, fieldNames(next)) {
		return "where the order of a row's changes counts, have consumers read what is there before the next ones"
	}
	return fmt.Sprintf("to keep the former keys, add %s:%s to message.key.columns, if these columns still tell the rows apart", t.ID, strings.Join(former, ","))
}

// refused tells what a registry with its default compatibility does not take.
func (f *compatChecker) refused(t *schema.Table, c *registry.Config, old, next registry.Schema) {
	if c == nil || c.Find != registry.Register || old.Subject != next.Subject {
		return
	}
	for _, b := range registry.Breaks(old.Text, next.Text) {
		f.log.Warn("a statement changed a table as schema registries do not allow it by default, with the compatibility BACKWARD: the table's next row would stop the connector",
			zap.Stringer("table", t.ID), zap.String("column", b.Column()), zap.String("rule", b.String()), zap.String("subject", next.Subject),
			zap.String("fix", "set the subject's compatibility to NONE before that, and back after the row"))
	}
}

// differing are the fields that one of two keys has, or has otherwise.
func differing(a, b *shape.Schema) (names []string) {
	for i, s := range []*shape.Schema{a, b} {
		other := []*shape.Schema{b, a}[i]
		if s == nil {
			continue
		}
		for _, f := range s.Fields {
			var there *shape.Schema
			if other != nil {
				there = other.Field(f.Name)
			}
			if there == nil || i == 0 && !reflect.DeepEqual(there, f.Schema) {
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
