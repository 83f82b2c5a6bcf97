package detect

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"sync"

	"cdcd/connector/internal/routing"
	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// ForgetKeys deletes the key format of a topic that has been empty since its damage, as after a rebuild.
func ForgetKeys(marks *mark.Recorder, o mark.Output) {
	if note.KeyDamaged.Of(o).Get(marks) {
		deleteKeyNotes(marks, o)
	}
}

func deleteKeyNotes(marks *mark.Recorder, o mark.Output) {
	note.KeyFormat.Of(o).Delete(marks)
	note.KeyDamaged.Of(o).Delete(marks)
}

// keyChecker marks the topics whose keys an edit of the key converter, the transforms or another property
// has changed, or whose key schema has another id. It is not safe for concurrent use.
type keyChecker struct {
	marks      *mark.Recorder
	checked    *sync.Map // see Observer.checked
	transforms transform.Chain
	contracts  []*contract.Contract
	records    *layout.Describer
	converter  string // a serialized key, whose schema id is always 1
	// connected and connectedForContracts use the session's registry. They are nil if the keys need none.
	connected, connectedForContracts *layout.Describer
}

func newKeyChecker(ctx context.Context, cfg format.Config, encoder *format.Encoder, marks *mark.Recorder, checked *sync.Map) (*keyChecker, error) {
	contracts := cfg.Contracts
	cfg.Contracts = nil
	if cfg.KeyPrinter == nil {
		cfg.KeyPrinter = json.Converter{Schemas: cfg.KeySchemas}
	}
	records, err := layout.New(ctx, cfg)
	if err != nil {
		return nil, err
	}
	key := shape.StructOf("Key", shape.Field{Name: "id", Schema: &shape.Schema{Kind: shape.Int32}})
	sample, _, _ := records.Key.Sample("topic", key) // some converters reject structs
	c := &keyChecker{marks: marks, checked: checked, transforms: cfg.Transforms, contracts: contracts, records: records, converter: string(sample)}
	if records.Key.Registry == nil {
		return c, nil
	}
	cfg.KeyPrinter = encoder.KeyPrinter(false)
	if c.connected, err = layout.New(ctx, cfg); err != nil {
		return nil, err
	}
	cfg.KeyPrinter = encoder.KeyPrinter(true)
	c.connectedForContracts, err = layout.New(ctx, cfg)
	return c, err
}

// check implements [Observer.FirstRecord].
func (c *keyChecker) check(t *schema.Table) {
	for _, o := range c.marks.Outputs(t.ID, mark.Values) {
		// The repair of a damaged topic checks the keys too, and must not cause another mark.
		awaitsRepair := note.KeyDamaged.Of(o).Get(c.marks) && c.marks.Has(mark.Key{Output: o, Reason: mark.Target})
		c.checked.Store(o, true)
		note.KeyDamaged.Of(o).Delete(c.marks)
		key := c.describe(t, o)
		if key.Format == (note.Format{}) {
			continue
		}
		next, cause := compareKeys(note.KeyFormat.Of(o).Get(c.marks), note.Formats{Current: key.Format, SchemaID: c.digestSchemaID(o, key)}, t.Version)
		if cause != "" && !awaitsRepair {
			c.marks.Add(mark.Cause{Reason: mark.Values, Outputs: []mark.Output{o}, Rekeys: true}, cause)
		}
		c.store(o, next)
	}
}

// checkMarked finds edited keys before the first record if a topic has a mark. Otherwise the mark could print a
// snapshot, which would add the new keys beside the old ones.
func (c *keyChecker) checkMarked(t *schema.Table) {
	for _, o := range c.marks.Outputs(t.ID, mark.Values) {
		marks := c.marks.MarksOf(o)
		// A withheld table publishes nothing until another edit, which may restore its key.
		canWait := slices.ContainsFunc(marks, func(m mark.Mark) bool { return m.KeyChanged || m.IsWithheld() })
		if len(marks) == 0 || len(t.Columns) == 0 || canWait || note.KeyDamaged.Of(o).Get(c.marks) {
			continue
		}
		now := note.Formats{Current: c.describe(t, o).Format}
		if _, cause := compareKeys(note.KeyFormat.Of(o).Get(c.marks), now, t.Version); cause != "" && now.Current != (note.Format{}) {
			c.marks.Add(mark.Cause{Reason: mark.Values, Outputs: []mark.Output{o}, Rekeys: true}, cause)
		}
	}
}

// compareKeys returns the note after a record of a table version, and the cause of a mark if that record
// has other keys than the earlier ones in its topic.
func compareKeys(noted, now note.Formats, v schema.Version) (next note.Formats, cause string) {
	switch {
	case max(noted.Sample, 1) != sampleVersion: // the digests are not comparable
		return now, ""
	case noted.Current.Matches(now.Current):
		if noted.SchemaID != "" && now.SchemaID != "" && noted.SchemaID != now.SchemaID {
			cause = "the record keys have another schema id, as after a change of the schema registry"
		}
		noted.Current, noted.SchemaID = now.Current, cmp.Or(now.SchemaID, noted.SchemaID) // the stored digests may be shortened
		return noted, cause
	case noted.Contains(now.Current, v):
		return noted, ""
	case noted.Current.HasTopicOf(now.Current):
		return now, "the record keys have changed, as after an edit of the connector"
	}
	return now, ""
}

// digestSchemaID returns [note.Formats.SchemaID]. The registry's client has usually cached the id for the plan.
func (c *keyChecker) digestSchemaID(o mark.Output, key keyDescription) string {
	records := c.connected
	if o.Contract != "" {
		records = c.connectedForContracts
	}
	if records == nil || key.schema == nil {
		return ""
	}
	sample, _, err := records.Key.Sample(key.topic, key.schema)
	if err != nil { // the encoder reports it
		return ""
	}
	return digest(string(sample))
}

// sampleVersion must be incremented if the same records get other digests. Release 0.4
// stores the digests of version 1 without a version.
const sampleVersion = 1

func (c *keyChecker) store(o mark.Output, f note.Formats) {
	if c.marks.HasLevel5() {
		f.Sample = sampleVersion
	}
	note.KeyFormat.Of(o).Set(c.marks, f)
}

// digest begins with the result of [routing.Digest], which release 0.4 stores. It needs no key, because
// every consumer of the topic can read its input.
func digest(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:])
}

// follow applies DDL, which has its own marks. A definition is nil if no table has the name.
func (c *keyChecker) follow(id schema.ID, before, after *schema.Table) {
	for _, o := range c.marks.Outputs(id, mark.Values) {
		if after == nil {
			c.checked.Delete(o)
		}
		switch noted, exists := note.KeyFormat.Of(o).Lookup(c.marks); {
		case !exists:
		case after == nil:
			deleteKeyNotes(c.marks, o)
		case before != nil && len(after.Columns) > 0:
			if old, now := c.describe(before, o).Format, c.describe(after, o).Format; old != now && noted.Contains(old, before.Version) {
				next := note.Formats{Current: now, Previous: old, Until: before.Version}
				if noted.Current.Matches(now) { // the stream repeats the statement
					next.SchemaID = noted.SchemaID
				}
				c.store(o, next)
			}
		}
	}
}

// rekeys implements [Observer.Rekeys].
func (c *keyChecker) rekeys(before, after *schema.Table) bool {
	from, to := mark.Output{Table: before.ID}, mark.Output{Table: after.ID}
	if !slices.Contains(c.marks.Outputs(before.ID, mark.Values), from) || !slices.Contains(c.marks.Outputs(after.ID, mark.Values), to) {
		return false
	}
	old, now := c.describe(before, from), c.describe(after, to)
	return old.Topic == now.Topic && old.Keys != now.Keys
}

// adopt replaces the notes with the current formats. The topics must be empty, or have a mark that also
// covers their keys.
func (c *keyChecker) adopt(tables []*schema.Table) {
	existing := note.KeyFormat.Names(c.marks)
	for name := range existing {
		name.Delete(c.marks)
	}
	for _, t := range tables {
		for _, o := range c.marks.Outputs(t.ID, mark.Values) {
			if existing[note.KeyFormat.Of(o).Name] {
				c.store(o, note.Formats{Current: c.describe(t, o).Format})
			}
		}
	}
}

// keyDescription describes the keys of an output. The zero value means unknown.
type keyDescription struct {
	note.Format

	// topic and schema are those that the encoder registers. The schema is nil if there is no key, or if
	// each row has its own topic.
	topic  string
	schema *shape.Schema
}

func (c *keyChecker) describe(t *schema.Table, o mark.Output) keyDescription {
	for _, published := range c.contracts {
		if published.Topic == o.Contract {
			return c.describeContract(t, published)
		}
	}
	templates, err := c.records.Encoder.Templates(t)
	if err != nil {
		return keyDescription{}
	}
	row := layout.SampleRow(t, templates[0].Record)
	branches := c.transforms.Explore(templates[0].Record, row, func([]shape.Value) error { return nil }).Branches
	if len(branches) == 0 {
		return keyDescription{}
	}
	r := branches[0]
	if r.Key == nil || r.Key.IsNull() {
		return keyDescription{Format: note.Format{Topic: digest(r.Topic)}}
	}
	parts := []string{c.sampleKey(r.Topic, r.Key.Schema), printSample(r.Key, row)}
	for _, i := range layout.Columns(r.Key) {
		parts = append(parts, t.Columns[i].Name)
	}
	if r.Partition != nil && !r.Partition.IsNull() {
		parts = append(parts, samplePartitions(t, r.Partition, row)...)
	}
	key := keyDescription{Format: note.Format{Topic: digest(r.Topic), Keys: digest(parts...)}}
	if !r.RowTopic && !r.Key.Schema.Schemaless {
		key.topic, key.schema = r.Topic, r.Key.Schema
	}
	return key
}

func (c *keyChecker) describeContract(t *schema.Table, published *contract.Contract) keyDescription {
	source := publish.SourceOf(published, t.ID)
	columns, err := published.Bind(source, t)
	if err != nil {
		return keyDescription{}
	}
	key, _ := c.records.Encoder.ContractSchemas(published)
	parts := []string{c.sampleKey(published.Topic, key)}
	for _, name := range published.Key {
		if i := slices.IndexFunc(source.Fields, func(f contract.Field) bool { return f.Name == name }); i >= 0 && columns[i] >= 0 {
			parts = append(parts, t.Columns[columns[i]].Name)
		}
	}
	return keyDescription{note.Format{Topic: digest(published.Topic), Keys: digest(parts...)}, published.Topic, key}
}

// sampleKey returns a serialized key, or a substitute if it would contain an arbitrary schema id.
func (c *keyChecker) sampleKey(topic string, key *shape.Schema) string {
	sample, registered, _ := c.records.Key.Sample(topic, key) // the encoder reports the error
	if registered.Text != "" {
		return c.converter + registered.Text
	}
	return string(sample)
}

// samplePartitions varies the integers and strings of a row, and returns its partitions.
func samplePartitions(t *schema.Table, partition *shape.Node, row *shape.Row) (partitions []string) {
	for round := range 16 {
		for i := range t.Columns {
			switch v, text := &row.Images[0][i], routing.Digest(t.Columns[i].Name, strconv.Itoa(round)); v.Kind {
			case event.Int:
				v.Num = uint64(text[0] ^ text[1]>>2)
			case event.String:
				v.Bytes = []byte(text)
			}
		}
		partitions = append(partitions, printSample(partition, &shape.Row{Images: row.Images, Event: row.Event, Room: new(shape.Arena)}))
	}
	return partitions
}

// printSample returns "" if a transform rejects the row.
func printSample(n *shape.Node, row *shape.Row) string {
	v, err := n.Value(row)
	if err != nil {
		return ""
	}
	write, _ := json.Converter{}.Writer("", n.Schema) // only a registry can fail
	return string(write(nil, &v))
}
