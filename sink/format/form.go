package format

import (
	"fmt"
	"slices"

	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// form is a compiled record template. It is immutable.
type form struct {
	topic      *Topic
	topicHash  uint32 // used in place of the hash of a null key
	key, value output
	headers    *headerList
	partition  *shape.Node // nil to partition by key
	timestamp  *shape.Node // nil to use the send time
	lateFields []lateField // the parts of the transaction block in the value
	// complete is the value's [shape.Envelope].Complete, or nil.
	complete func(dst []byte, start int, block *shape.Value) []byte
}

// output is a compiled key or value. The zero value writes null.
type output struct {
	program *shape.Program
	labels  *converterHeaders // nil if the converter adds no headers
}

// formInput is one kind of record, before the transforms.
type formInput struct {
	transform.Record

	tags   []transform.Header // appended to the headers if the row's statement sets them
	images []*shape.Node      // the before and after structs of an update
}

// formSet selects the form for the rows of one kind of record. One of its fields is set.
type formSet struct {
	only *form
	tree *formTree
}

// rewritesRecords reports whether a transform or the value converter sees whole records. Then a
// row can decide the form, and a form may be invalid for a kind of record that never occurs.
func (enc *Encoder) rewritesRecords() bool {
	_, envelops := enc.value.(shape.Enveloper)
	return envelops || len(enc.cfg.Transforms) > 0
}

// initFormSets initializes a set for each input. All inputs have the same topic. table is for
// the transforms' log, and "" if the records belong to no table.
//
// Records that nothing rewrites are compiled now, so errors surface early. They are compiled
// together, so they share schema text and column encoders.
func (enc *Encoder) initFormSets(sets []formSet, inputs []formInput, table string) (err error) {
	if enc.rewritesRecords() {
		for i := range inputs {
			sets[i].tree = &formTree{encoder: enc, table: table, input: inputs[i]}
		}
		return nil
	}
	var keys, values []*shape.Node
	for i := range inputs {
		keys, values = append(keys, inputs[i].Key), append(values, inputs[i].Value)
	}
	c := enc.newCompiler(inputs[0].Topic)
	if err := c.keys.compile(keys...); err != nil { // register the key schema first, as Kafka Connect does
		return fmt.Errorf("key.converter: %w", err)
	}
	if err := c.values.compile(values...); err != nil {
		return fmt.Errorf("value.converter: %w", err)
	}
	for i, in := range inputs {
		in.Headers = append(slices.Clip(in.Headers), in.tags...)
		if sets[i].only, err = c.compileForm(&in.Record, in.images); err != nil {
			return err
		}
	}
	return nil
}

// compiler compiles records of one topic. It compiles a node only once.
type compiler struct {
	encoder      *Encoder
	topic        string
	keys, values outputCache
	headers      map[transform.Header]*header
	lists        []*headerList
}

func (enc *Encoder) newCompiler(topic string) *compiler {
	return &compiler{
		encoder: enc, topic: topic, headers: map[transform.Header]*header{}, lists: enc.commonLists,
		keys:   outputCache{printer: enc.key, topic: topic, outputs: map[*shape.Node]output{}},
		values: outputCache{printer: enc.value, topic: topic, outputs: map[*shape.Node]output{}},
	}
}

// compileForm compiles a record after the transforms. images is as in [formInput].
func (c *compiler) compileForm(r *transform.Record, images []*shape.Node) (_ *form, err error) {
	enc := c.encoder
	r.Key, r.Value = writableBy(enc.key, r.Key), writableBy(enc.value, r.Value)
	if err := enc.checkLate(r); err != nil {
		return nil, err
	}
	f := &form{topic: enc.internTopic(r.Topic), topicHash: keyHash([]byte(r.Topic)), partition: r.Partition, timestamp: r.Timestamp}
	if err := c.keys.compile(r.Key); err != nil {
		return nil, fmt.Errorf("key.converter: topic %s: %w", r.Topic, err)
	}
	if e, ok := enc.value.(shape.Enveloper); ok {
		err = f.applyEnvelope(e, r)
	}
	if err == nil {
		err = c.values.compile(r.Value)
	}
	if err != nil {
		return nil, fmt.Errorf("value.converter: topic %s: %w", r.Topic, err)
	}
	f.key, f.value = c.keys.outputs[r.Key], c.values.outputs[r.Value]
	// Transforms copy the nodes that they change. If both original structs of an update remain,
	// each column has the same reading in both, as Repeating requires.
	if images != nil && f.value.program != nil && containsNode(r.Value, images[0]) && containsNode(r.Value, images[1]) {
		f.value.program = f.value.program.Repeating()
	}
	if enc.cfg.Counted && r.Value != nil {
		f.lateFields = enc.appendLateFields(nil, r.Value, shape.Field{Schema: r.Value.Schema})
	}
	f.headers, err = c.compileHeaders(r.Headers)
	return f, err
}

// writableBy returns n, or nil if n has no schema and the printer needs one. Only HoistField
// builds such a node, from null. A schema for it would be incompatible with a registry's subject.
func writableBy(p shape.Printer, n *shape.Node) *shape.Node {
	c, isJSON := p.(json.Converter)
	if _, isString := p.(plain.String); n != nil && n.Schema.Schemaless && !isString && (!isJSON || c.Registry != nil) {
		return nil
	}
	return n
}

// applyEnvelope replaces the record's value with the one that the converter builds from the record.
func (f *form) applyEnvelope(e shape.Enveloper, r *transform.Record) error {
	envelope, err := e.Envelop(r.Topic, r.Value, r.Header)
	if r.Value = nil; envelope != nil {
		r.Value, f.complete = envelope.Value, envelope.Complete
	}
	return err
}

func containsNode(n, target *shape.Node) bool {
	return n == target || slices.ContainsFunc(n.Parts, func(part *shape.Node) bool { return containsNode(part, target) })
}

// outputCache holds the compiled keys or values of a topic.
type outputCache struct {
	printer shape.Printer
	topic   string
	outputs map[*shape.Node]output
}

// compile compiles the nodes that are neither nil nor cached, in one call of the printer.
func (c *outputCache) compile(nodes ...*shape.Node) error {
	var missing []*shape.Node
	for _, n := range nodes {
		if _, cached := c.outputs[n]; n != nil && !cached && !slices.Contains(missing, n) {
			missing = append(missing, n)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	programs, err := c.printer.Compile(c.topic, missing...)
	if err != nil {
		return err
	}
	var l *converterHeaders
	for i, n := range missing {
		if i == 0 || n.Schema != missing[i-1].Schema {
			if l, err = compileLabels(c.printer, c.topic, n.Schema); err != nil {
				return err
			}
		}
		c.outputs[n] = output{program: programs[i], labels: l}
	}
	return nil
}
