package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Reasons for which an output holds events instead of the state of rows.
var (
	errOutbox = errors.New("the table is an outbox, whose records are events instead of rows")
	errSignal = errors.New("the table is the connector's signal table")
	errStream = errors.New("the contract is an event stream, in which a key does not identify a row")
)

var errRoutedByValue = errors.New("a transform chooses the topic for each record, so a row's records can be in several topics")

const dropsOperation = "a transform drops the records with op=%c"

// structure describes the records that an output has for one table version.
type structure struct {
	table       *schema.Table
	topics      []string // all known topics; one if the output is comparable
	key, value  *selection
	truncate    selection // has only markers; it is decoded for records without a key
	snapshotKey *shape.Node
	// tableMarkers are the fields of the value that hold source.db and source.table.
	tableMarkers []marker

	lacksChanges string // the reason why a key's last record need not be its row, or ""

	filtered      bool // a filter reads a column outside the key
	tombstones    bool // every delete produces a null value
	deleteRecords bool // every delete produces a value that is recognizable as a delete
	shortens      bool // EnforceRecordSize applies
}

// change holds the results of the transforms for one kind of record.
type change struct {
	transform.Exploration

	op      event.Op
	skipped bool
	hasRow  bool // the record has an after image before the transforms
}

// describe returns the structure of o's records for version t of its table. An error is the reason
// why they cannot be compared; the result then has only the topics.
func (o *Output) describe(t *schema.Table) (*structure, error) {
	s := &structure{table: t}
	if t.Dropped {
		return s, schema.ErrUnknownTable
	}
	if o.contract != nil {
		return s, o.describeContract(s)
	}
	return s, o.describeChangeTopic(s)
}

func (o *Output) describeContract(s *structure) error {
	s.topics, s.tombstones = []string{o.contract.Topic}, true
	if o.contract.Stream {
		return errStream
	}
	r, err := o.encoder.ContractTemplate(o.contract, s.table)
	if err != nil {
		return err
	}
	t := &tracer{sample: layout.SampleRow(s.table, r)}
	r = t.instrumentRecord(r)
	s.key, s.value, s.snapshotKey = t.selectFields(r.Key), t.selectFields(r.Value), r.Key
	s.value.selectConstants(r.Value)
	s.value.setEncodings(o.values)
	return nil
}

func (o *Output) describeChangeTopic(s *structure) error {
	templates, err := o.encoder.Templates(s.table)
	if err != nil {
		return err
	}
	t := &tracer{sample: layout.SampleRow(s.table, templates[0].Record)}
	changes := make([]change, len(templates))
	for i, template := range templates {
		changes[i] = change{
			Exploration: o.cfg.Format.Transforms.Explore(t.instrumentRecord(template.Record), t.sample, func([]shape.Value) error { return nil }),
			op:          template.Op,
			skipped:     template.Skipped || slices.Contains(o.cfg.Format.Skip, template.Op),
			hasRow:      template.Value != nil && !template.Value.Field("after").IsNull(),
		}
	}
	upserts := slices.DeleteFunc(slices.Clone(changes), func(k change) bool { return !k.hasRow })
	if err := s.findTopic(upserts); err != nil {
		return err
	}
	upserts = slices.DeleteFunc(upserts, func(k change) bool { return len(k.Branches) == 0 })
	insert := upserts[0].Branches[0]
	s.key, s.value, s.shortens = t.selectFields(insert.Key), t.selectFields(insert.Value), upserts[0].Shortens
	s.key.markers = keyMarkers(insert.Key)
	s.value.setEncodings(o.values)
	if err := s.checkKey(); err != nil {
		return err
	}
	if len(s.value.fields) == 0 {
		return errors.New("the record value contains no column of the table, so it cannot be compared with a row")
	}
	for _, k := range upserts {
		if err := s.checkUpsert(t, k, upserts[0]); err != nil {
			return err
		}
		if k.op == event.Read {
			s.snapshotKey = k.Branches[0].Key
		}
	}
	for _, f := range slices.Concat(s.key.fields, s.value.fields) {
		c := &s.table.Columns[f.column]
		f.isJSON = c.Type == schema.TypeJSON && o.cfg.Format.Connector == "mysql"
		f.mayBeBool = !o.cfg.Format.ExactValues && (c.Type == schema.TypeBool || (c.Type == schema.TypeTinyInt && c.Length == 1))
	}
	s.markOperations(t, changes, o.hasOverride())
	s.markTable(insert.Value, templates[0].Value.Field("source"), o.lineage.formerNames)
	return nil
}

// findTopic returns an error unless inserts, updates and snapshot rows all reach one topic.
func (s *structure) findTopic(upserts []change) error {
	routedByValue := false
	for _, k := range upserts {
		for _, b := range k.Branches {
			routedByValue = routedByValue || b.RowTopic
			if !b.RowTopic && !slices.Contains(s.topics, b.Topic) {
				s.topics = append(s.topics, b.Topic)
			}
		}
	}
	for _, k := range upserts {
		switch {
		case k.Outbox:
			return errOutbox
		case len(k.Errors) > 0:
			return k.Errors[0]
		case k.Incomplete:
			return errors.New("the connector's transforms have too many conditions to analyze, so cdcd cannot determine a row's expected record")
		case routedByValue || k.Routes || len(s.topics) > 1:
			return errRoutedByValue
		case len(k.Branches) == 0 && k.op == event.Update:
			s.lacksChanges = fmt.Sprintf(dropsOperation, k.op)
		case len(k.Branches) == 0:
			return fmt.Errorf(dropsOperation, k.op)
		}
	}
	return nil
}

// checkKey returns an error unless the record key identifies one row.
func (s *structure) checkKey() error {
	if len(s.key.fields) == 0 {
		return errors.New("the records have no key; add a primary key to the table")
	}
	preserves := func(i int) bool {
		return slices.ContainsFunc(s.key.fields, func(f *field) bool { return f.column == i && f.distinct })
	}
	if !identifiesRow(s.table, preserves) {
		return errors.New("several rows can have the same record key, because it does not preserve the primary key or a unique index of NOT NULL columns")
	}
	return nil
}

// identifiesRow reports whether a record key that preserves some columns of t identifies one row.
func identifiesRow(t *schema.Table, preserves func(column int) bool) bool {
	isMissing := func(i int) bool {
		if i >= 0 && t.Columns[i].Implicit { // the same in all current rows
			return false
		}
		return i < 0 || t.Columns[i].Nullable || !preserves(i)
	}
	isCovered := func(ix schema.Index) bool {
		return ix.Unique && !ix.Expression && !slices.ContainsFunc(ix.Columns, func(name string) bool { return isMissing(t.Column(name)) })
	}
	return (len(t.Key) > 0 && !slices.ContainsFunc(t.Key, isMissing)) || slices.ContainsFunc(t.Indexes, isCovered)
}

// checkUpsert returns an error unless k publishes a row in the same way as an insert does, if at all.
func (s *structure) checkUpsert(t *tracer, k, insert change) error {
	if k.skipped {
		s.lacksChanges = cmp.Or(s.lacksChanges, fmt.Sprintf("skipped.operations contains %c, so the topic lacks changes", k.op))
	}
	if k.Drops || insert.Drops {
		in := t.trace(k.Conditions...)
		if k.Drops != insert.Drops || !in.onlyRow() || !slices.Equal(in.columns, t.trace(insert.Conditions...).columns) {
			s.lacksChanges = cmp.Or(s.lacksChanges, "a filter depends on the operation, the old row or the source metadata, so the topic lacks changes")
		}
		s.filtered = s.filtered || !s.readsOnlyKey(in)
	}
	for _, b := range k.Branches {
		if in := t.trace(b.Partition); !in.onlyRow() || !s.readsOnlyKey(in) {
			return errors.New("a transform chooses the partition by a value outside the key, so a row's records have no order")
		}
		if t.trace(b.Key).before || !s.hasKey(t, b.Key) || (!b.IsTombstone() && !s.value.hasFields(t, b.Value, false)) {
			return errors.New("the transforms produce a key or fields that depend on the change (its operation, old row or metadata), and not only on the row")
		}
	}
	return nil
}

func (s *structure) readsOnlyKey(in inputs) bool {
	return !in.event && !slices.ContainsFunc(in.columns, func(i int) bool {
		return !slices.ContainsFunc(s.key.fields, func(f *field) bool { return f.column == i })
	})
}

// markOperations determines how to recognize deletes, truncates and, if requested, snapshot rows.
func (s *structure) markOperations(t *tracer, changes []change, markSnapshots bool) {
	values := map[event.Op][]*shape.Node{}
	for _, k := range changes {
		for _, b := range k.Branches {
			if k.hasRow && !b.IsTombstone() {
				values[k.op] = append(values[k.op], b.Value)
			}
		}
	}
	streamed := slices.Concat(values[event.Create], values[event.Update])
	live := slices.Concat(streamed, values[event.Read])
	for _, k := range changes {
		if len(k.Branches) == 0 {
			continue
		}
		switch b := k.Branches[0]; {
		case k.op == event.Read && markSnapshots:
			s.value.markOperation(snapshotRow, b.Value, streamed)
		case k.op == event.Truncate:
			s.truncate.schema = s.value.schema
			s.truncate.markOperation(truncated, b.Value, live)
		case k.op == event.Delete && b.IsTombstone():
			s.tombstones = s.tombstones || s.reachesKey(t, k)
		case k.op == event.Delete && (s.value.lacksRow(b.Value) || s.value.markOperation(deleted, b.Value, live)):
			s.deleteRecords = s.deleteRecords || s.reachesKey(t, k)
		}
	}
}

// reachesKey reports whether every record of kind k is published with the topic and key of its row.
func (s *structure) reachesKey(t *tracer, k change) bool {
	return !k.skipped && !k.Drops && len(k.Errors) == 0 && !slices.ContainsFunc(k.Branches, func(b transform.Branch) bool {
		return b.Topic != s.topics[0] || !s.hasKey(t, b.Key)
	})
}

// hasKey reports whether key is built like the key of an insert.
func (s *structure) hasKey(t *tracer, key *shape.Node) bool {
	return !t.trace(key).event && s.key.hasFields(t, key, true) && tableIdentity(keyMarkers(key)) == tableIdentity(s.key.markers)
}

// keyMarkers returns the constants of a key, such as the field that ByLogicalTableRouter adds.
func keyMarkers(key *shape.Node) (markers []marker) {
	visitConstants(key, func(path []string, leaf *shape.Node, v shape.Value) {
		markers = append(markers, marker{ownTable, path, leaf.Schema, []shape.Value{v}})
	})
	return markers
}

// markTable finds the fields of a value that name its table. source is the source block before the
// transforms.
func (s *structure) markTable(value, source *shape.Node, formerNames []schema.ID) {
	for i, name := range []string{"db", "table"} {
		original, _ := source.Field(name).Known()
		values := []shape.Value{original}
		for _, id := range formerNames {
			values = append(values, shape.Text([]string{id.Database, id.Name}[i]))
		}
		visitConstants(value, func(path []string, leaf *shape.Node, v shape.Value) {
			// A field that was moved or renamed still shares the original's memory.
			if len(v.Bytes) > 0 && &v.Bytes[0] == &original.Bytes[0] {
				s.tableMarkers = append(s.tableMarkers, marker{ownTable, path, leaf.Schema, values})
			}
		})
	}
}

// restrictTruncates requires the table's current name in a truncate. It has no key, and another table
// may have taken a former name.
func (s *structure) restrictTruncates() {
	if len(s.truncate.markers) == 0 {
		return
	}
	for _, m := range s.tableMarkers {
		m.values = m.values[:1]
		s.truncate.markers = append(s.truncate.markers, m)
	}
}
