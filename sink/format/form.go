package format

import (
	"fmt"
	"slices"

	"cdcd/internal/problem"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// form is a compiled record template. It is immutable.
type form struct {
	topic      *Topic
	topicHash  uint32 // selects the partition if the key is null
	key, value output
	headers    *headerList
	partition  *shape.Node // nil to partition by key
	timestamp  *shape.Node // nil to use the send time
	lateFields []lateField // fields that receive transaction metadata after encoding
	// complete inserts transaction metadata into a Bytes field of the encoded value, such as
	// the Avro data of a CloudEvent. It is nil if not needed.
	complete func(dst []byte, start int, block *shape.Value) []byte
}

// output is a compiled key or value. The zero value writes null.
type output struct {
	program *shape.Program
	labels  *converterHeaders // nil if the converter adds no headers
}

// formInput is the template for one kind of record, such as a create or a tombstone, before the
// transforms run.
type formInput struct {
	transform.Record

	// tags are the headers for cdcd.context.headers. Each is added only if a comment in the SQL
	// statement sets its key.
	tags   []transform.Header
	images []*shape.Node // the before and after structs of an update
}

// formSet holds the compiled templates for one kind of record: either a single template, or a
// decision tree that selects one by row values. Exactly one field is set.
type formSet struct {
	only *form
	tree *formTree
}

// rewritesRecords reports whether transforms or the value converter can restructure records. If
// so, record templates are compiled on first use, because the structure may depend on row
// values. This also avoids errors for kinds of records that never occur.
func (enc *Encoder) rewritesRecords() bool {
	_, envelops := enc.value.(shape.Enveloper)
	return envelops || len(enc.cfg.Transforms) > 0
}

// initFormSets initializes sets[i] with the record templates for inputs[i]. All inputs have the
// same topic. The table name appears in the log messages of transforms; it is "" if the records
// belong to no table. The sets of the omitted kinds stay empty.
//
// If no transform or converter restructures the records, the templates are compiled
// immediately, so errors surface early. They are compiled together, so they share schema text
// and column encoders.
func (enc *Encoder) initFormSets(sets []formSet, inputs []formInput, omitted kindSet, table string) (err error) {
	wanted := make([]int, 0, tableKinds)
	for i := range inputs {
		if !omitted.has(recordKind(i)) {
			wanted = append(wanted, i)
		}
	}
	if enc.rewritesRecords() {
		for _, i := range wanted {
			sets[i].tree = &formTree{encoder: enc, chain: enc.cfg.Transforms, table: table, input: inputs[i]}
		}
		return nil
	}
	var keys, values []*shape.Node
	for _, i := range wanted {
		keys, values = append(keys, inputs[i].Key), append(values, inputs[i].Value)
	}
	c := enc.newCompiler(inputs[0].Topic)
	if err := c.checkTopic(); err != nil {
		return err
	}
	if err := c.keys.compile(keys...); err != nil { // register the key schema first, as Kafka Connect does
		return problem.Locatef("key.converter: %w", err)
	}
	if err := c.values.compile(values...); err != nil {
		return problem.Locatef("value.converter: %w", err)
	}
	for _, i := range wanted {
		in := inputs[i]
		in.Headers = append(slices.Clip(in.Headers), in.tags...)
		if sets[i].only, err = c.compileForm(&in.Record, in.images); err != nil {
			return err
		}
	}
	return nil
}

// compiler compiles the record templates of one topic. It caches keys, values and headers, so
// each is compiled only once.
type compiler struct {
	encoder      *Encoder
	topic        string
	keys, values outputCache
	headers      map[transform.Header]*header
	lists        []*headerList
	forContract  bool
}

func (enc *Encoder) newCompiler(topic string) *compiler {
	return &compiler{
		encoder: enc, topic: topic, headers: map[transform.Header]*header{}, lists: enc.commonLists,
		keys:   outputCache{printer: enc.key, interner: enc.interner.Load(), topic: topic, outputs: map[*shape.Node]output{}},
		values: outputCache{printer: enc.value, interner: enc.interner.Load(), topic: topic, outputs: map[*shape.Node]output{}},
	}
}

// checkTopic returns an error if the topic is reserved for other records. It must precede the
// registration of a schema.
func (c *compiler) checkTopic() error {
	switch enc := c.encoder; {
	case enc.deadLetters != nil && c.topic == enc.deadLetters.Name:
		return problem.Errorf("dead-letter.shared-topic", "topic %s is also the dead letter topic; change cdcd.dead.letter.topic", c.topic)
	case !c.forContract && enc.isContractTopic(c.topic):
		return problem.Errorf("contract.shared-topic", "topic %s is also the topic of a contract; rename the contract's topic, or route these records to another one", c.topic)
	}
	return nil
}

// compileForm compiles the template of a transformed record. For an update, images holds the
// original before and after structs; otherwise it is nil.
func (c *compiler) compileForm(r *transform.Record, images []*shape.Node) (_ *form, err error) {
	enc := c.encoder
	if err := c.checkTopic(); err != nil {
		return nil, err
	}
	r.Key, r.Value = writableBy(enc.key, r.Key), writableBy(enc.value, r.Value)
	if err := enc.checkLate(r); err != nil {
		return nil, err
	}
	f := &form{topic: enc.internTopic(r.Topic), topicHash: keyHash([]byte(r.Topic)), partition: r.Partition, timestamp: r.Timestamp}
	if err := c.keys.compile(r.Key); err != nil {
		return nil, fmt.Errorf("key.converter: topic %s: %w", r.Topic, err)
	}
	if e, ok := c.values.printer.(shape.Enveloper); ok {
		err = f.applyEnvelope(e, r)
	}
	if err == nil {
		err = c.values.compile(r.Value)
	}
	if err != nil {
		return nil, fmt.Errorf("value.converter: topic %s: %w", r.Topic, err)
	}
	f.key, f.value = c.keys.outputs[r.Key], c.values.outputs[r.Value]
	// In an update, "after" can reuse the encoded bytes of the unchanged columns in "before".
	// This is safe only if no transform has changed either struct. Transforms copy what they
	// change, so check that both original structs are still in the value.
	if images != nil && f.value.program != nil && containsNode(r.Value, images[0]) && containsNode(r.Value, images[1]) {
		f.value.program = f.value.program.Repeating()
	}
	if enc.cfg.Counted && r.Value != nil {
		f.lateFields = enc.appendLateFields(nil, r.Value, shape.Field{Schema: r.Value.Schema})
	}
	f.headers, err = c.compileHeaders(r.Headers)
	return f, err
}

// writableBy returns the key or value n if serializer p can write it. It returns nil if p needs
// a schema and n has none. That happens only if the HoistField transform receives null. A
// made-up schema would fail the registry's compatibility check.
func writableBy(p shape.Printer, n *shape.Node) *shape.Node {
	c, isJSON := p.(json.Converter)
	if _, isString := p.(plain.String); n != nil && n.Schema.Schemaless && !isString && (!isJSON || c.Registry != nil) {
		return nil
	}
	return n
}

// applyEnvelope wraps the record's value in the converter's envelope, such as a CloudEvent.
func (f *form) applyEnvelope(e shape.Enveloper, r *transform.Record) error {
	envelope, err := e.Envelop(r.Topic, r.Value, r.Header)
	r.Value = nil
	if envelope != nil {
		r.Value, f.complete = envelope.Value, envelope.Complete
	}
	return err
}

func containsNode(n, target *shape.Node) bool {
	return n == target || slices.ContainsFunc(n.Parts, func(part *shape.Node) bool { return containsNode(part, target) })
}

// outputCache holds the compiled keys or values of a topic.
type outputCache struct {
	printer  shape.Printer
	interner *shape.Interner // may be nil
	topic    string
	outputs  map[*shape.Node]output
}

// compile compiles the given keys or values in a single Printer.Compile call, and caches the
// results. It skips nil and already cached entries.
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
		if c.interner != nil && programs[i] != nil {
			c.interner.Intern(programs[i])
		}
		c.outputs[n] = output{program: programs[i], labels: l}
	}
	return nil
}
