package detect

import (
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
// has changed. It is not safe for concurrent use.
type keyChecker struct {
	marks      *mark.Recorder
	checked    *sync.Map // see Observer.checked
	transforms transform.Chain
	contracts  []*contract.Contract
	records    *layout.Describer
	converter  string // a serialized key, whose schema id is always 1
}

func newKeyChecker(ctx context.Context, cfg format.Config, marks *mark.Recorder, checked *sync.Map) (*keyChecker, error) {
	contracts := cfg.Contracts
	if cfg.Contracts = nil; cfg.KeyPrinter == nil {
		cfg.KeyPrinter = json.Converter{Schemas: cfg.KeySchemas}
	}
	records, err := layout.New(ctx, cfg)
	if err != nil {
		return nil, err
	}
	key := shape.StructOf("Key", shape.Field{Name: "id", Schema: &shape.Schema{Kind: shape.Int32}})
	sample, _, _ := records.Key.Sample("topic", key) // some converters reject structs
	return &keyChecker{marks: marks, checked: checked, transforms: cfg.Transforms, contracts: contracts, records: records, converter: string(sample)}, nil
}

// check implements [Observer.FirstRecord].
func (c *keyChecker) check(t *schema.Table) {
	for _, o := range c.marks.Outputs(t.ID, mark.Values) {
		// The repair of a damaged topic checks the keys too, and must not cause another mark.
		awaitsRepair := note.KeyDamaged.Of(o).Get(c.marks) && c.marks.Has(mark.Key{Output: o, Reason: mark.Target})
		c.checked.Store(o, true)
		note.KeyDamaged.Of(o).Delete(c.marks)
		now, noted := c.describe(t, o), note.KeyFormat.Of(o).Get(c.marks)
		switch {
		case now == note.Format{}:
		case max(noted.Sample, 1) != sampleVersion: // the digests are not comparable
			c.store(o, note.Formats{Current: now})
		case noted.Current.Matches(now):
			noted.Current = now // the stored digests may be shortened
			c.store(o, noted)
		case !noted.Contains(now, t.Version):
			if noted.Current.HasTopicOf(now) && !awaitsRepair {
				c.marks.Add(mark.Cause{Reason: mark.Values, Outputs: []mark.Output{o}, Rekeys: true}, "the record keys have changed, as after an edit of the connector")
			}
			c.store(o, note.Formats{Current: now})
		}
	}
}

// sampleVersion must be incremented if describe returns other digests for the same records. Release 0.4
// stores the digests of version 1 without a version.
const sampleVersion = 1

func (c *keyChecker) store(o mark.Output, f note.Formats) {
	if c.marks.HasLevel5() {
		f.Sample = sampleVersion
	}
	note.KeyFormat.Of(o).Set(c.marks, f)
}

// digest begins with the result of [routing.Digest], which release 0.4 stores.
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
			if old, now := c.describe(before, o), c.describe(after, o); old != now && noted.Contains(old, before.Version) {
				c.store(o, note.Formats{Current: now, Previous: old, Until: before.Version})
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
				c.store(o, note.Formats{Current: c.describe(t, o)})
			}
		}
	}
}

func (c *keyChecker) describe(t *schema.Table, o mark.Output) note.Format {
	for _, published := range c.contracts {
		if published.Topic == o.Contract {
			return c.describeContract(t, published)
		}
	}
	templates, err := c.records.Encoder.Templates(t)
	if err != nil {
		return note.Format{}
	}
	row := layout.SampleRow(t, templates[0].Record)
	branches := c.transforms.Explore(templates[0].Record, row, func([]shape.Value) error { return nil }).Branches
	if len(branches) == 0 {
		return note.Format{}
	}
	r := branches[0]
	if r.Key == nil || r.Key.IsNull() {
		return note.Format{Topic: digest(r.Topic)}
	}
	parts := []string{c.sampleKey(r.Topic, r.Key.Schema), printSample(r.Key, row)}
	for _, i := range layout.Columns(r.Key) {
		parts = append(parts, t.Columns[i].Name)
	}
	if r.Partition != nil && !r.Partition.IsNull() {
		parts = append(parts, samplePartitions(t, r.Partition, row)...)
	}
	return note.Format{Topic: digest(r.Topic), Keys: digest(parts...)}
}

func (c *keyChecker) describeContract(t *schema.Table, published *contract.Contract) note.Format {
	source := publish.SourceOf(published, t.ID)
	columns, err := published.Bind(source, t)
	if err != nil {
		return note.Format{}
	}
	key, _ := c.records.Encoder.ContractSchemas(published)
	parts := []string{c.sampleKey(published.Topic, key)}
	for _, name := range published.Key {
		if i := slices.IndexFunc(source.Fields, func(f contract.Field) bool { return f.Name == name }); i >= 0 && columns[i] >= 0 {
			parts = append(parts, t.Columns[columns[i]].Name)
		}
	}
	return note.Format{Topic: digest(published.Topic), Keys: digest(parts...)}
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
