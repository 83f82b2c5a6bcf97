package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/rows"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/shape"
	"cdcd/snapshot"
)

// Output is a table's change topic or one of its contracts. It is safe for concurrent use.
type Output struct {
	Table *schema.Table
	Topic string // empty if the output has no single topic
	Name  string // the value for [event.Rows.Output]

	// Refusal is the reason why the output cannot be compared, or "".
	Refusal string
	// Eventful is true if it is refused because it holds events by design, as an outbox does.
	Eventful bool
	IsOutbox bool
	// RepairRefusal is the reason why it cannot be repaired, or "".
	RepairRefusal string
	// CanDelete is true if an operator can delete the keys without a row despite either refusal.
	CanDelete bool
	// Filtered is true if a filter can drop a row whose earlier values it has published.
	Filtered bool
	// MissingUnknown and ExtraUnknown are the reasons, if any, why a row without a record and a
	// record without a row do not prove a fault.
	MissingUnknown, ExtraUnknown string
	// RetainsKeys is true if the topic is meant to keep the keys of rows that no longer exist.
	RetainsKeys bool
	// RepairExcluded is true if cdcd.repair.exclude.list names the table. It implies RetainsKeys.
	RepairExcluded bool
	// Anonymous is true if neither the topic's name nor its records identify the table.
	Anonymous bool

	Key []rows.KeyField // the fields of the record key that come from columns

	cfg          *config.Config
	contract     *contract.Contract // nil for a change topic
	offline      *format.Config     // writes only this kind of output, with offline schema ids
	encoder      *format.Encoder    // uses offline
	keys, values *decode.Converter
	lineage      lineage
	current      *structure
	shared       bool // another table writes to the topic
	sharesKeys   bool // the keys of that table are indistinguishable
}

// rejectedTopic receives the rows that cannot be encoded. It is not a valid topic name.
const rejectedTopic = "(rejected)"

// Analyzer finds the outputs of a connector's tables. It is safe for concurrent use.
type Analyzer struct{ kinds []Output } // the change topic and each contract, without a table

// NewAnalyzer contacts no server. The connections to schema registries are closed when ctx ends.
func NewAnalyzer(ctx context.Context, cfg *config.Config) (*Analyzer, error) {
	offline := cfg.Format
	offline.Skip, offline.Counted, offline.DeadLetterTopic = nil, false, rejectedTopic
	keys, values, err := decode.Open(ctx, &offline)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, keys.Close)
	context.AfterFunc(ctx, values.Close)
	a := &Analyzer{}
	for _, c := range append([]*contract.Contract{nil}, cfg.Format.Contracts...) {
		kind := Output{Name: event.ChangeTopicOnly, cfg: cfg, contract: c, keys: keys, values: values}
		offline.Contracts, offline.HasChangeTopic = nil, func(schema.ID) bool { return c == nil }
		if c != nil {
			kind.Name, offline.Contracts = c.Topic, []*contract.Contract{c}
		}
		kind.offline = new(offline)
		if kind.encoder, err = format.NewEncoder(offline); err != nil {
			return nil, err
		}
		a.kinds = append(a.kinds, kind)
	}
	return a, nil
}

// Output returns one output of t, without regard to its history and to other tables. name is an [Output.Name].
func (a *Analyzer) Output(t *schema.Table, name string) *Output {
	kind := a.findKind(name)
	if kind == nil {
		return &Output{Table: t, Name: name, Refusal: "the connector has no such contract"}
	}
	return analyze(kind, t, lineage{})
}

func (a *Analyzer) findKind(name string) *Output {
	if i := slices.IndexFunc(a.kinds, func(o Output) bool { return o.Name == name }); i >= 0 {
		return &a.kinds[i]
	}
	return nil
}

// Outputs returns the outputs of a connector. tables holds all current definitions, and versions
// the stored schema history. The connections to schema registries are closed when ctx ends.
func Outputs(ctx context.Context, cfg *config.Config, tables, versions []*schema.Table) ([]*Output, error) {
	a, err := NewAnalyzer(ctx, cfg)
	if err != nil {
		return nil, err
	}
	var outputs []*Output
	past := indexHistory(versions)
	for _, kind := range a.kinds {
		for _, t := range tables {
			if t.IsTable() && kind.publishes(t.ID) {
				outputs = append(outputs, analyze(&kind, t, past.lineage(t.ID)))
			}
		}
	}
	separateSharedTopics(outputs)
	return outputs, nil
}

func (o *Output) publishes(id schema.ID) bool {
	if o.contract == nil {
		return o.cfg.Filter.Table(id) && o.cfg.Filter.HasChangeTopic(id)
	}
	return slices.ContainsFunc(o.contract.Sources, func(s *contract.Source) bool { return s.Matches(id) })
}

func (o *Output) hasOverride() bool { return o.cfg.Snapshot.Select(o.Table.ID) != "" }

// HasKeys reports whether the record keys can be compared with the rows, even if the values cannot.
func (o *Output) HasKeys() bool { return o.Key != nil }

// KeyColumns returns the distinct columns of the record key, in its order.
func (o *Output) KeyColumns() (columns []int) {
	for _, f := range o.Key {
		if !slices.Contains(columns, f.Column) {
			columns = append(columns, f.Column)
		}
	}
	return columns
}

// IsKeyColumn reports whether the record key contains a column.
func (o *Output) IsKeyColumn(column int) bool {
	return slices.ContainsFunc(o.Key, func(f rows.KeyField) bool { return f.Column == column })
}

// ListFormers describes the records of the output under the earlier names of its table. It returns their other
// topics, and the names that had other keys in the same topic.
func (o *Output) ListFormers() (topics []string, rekeyed []schema.ID) {
	for _, id := range o.lineage.sourceNames {
		former := *o.Table
		former.ID = id
		s, err := o.describe(&former) // the topics are valid after an error
		mayHaveRecords := o.publishes(id) || (o.contract == nil && o.lineage.listsEdited)
		if mayHaveRecords && slices.Contains(s.topics, o.Topic) && (err != nil || tableIdentity(s.key.markers) != o.KeySpace()) {
			rekeyed = append(rekeyed, id)
		}
		topics = append(topics, slices.DeleteFunc(s.topics, func(name string) bool { return name == o.Topic })...)
	}
	slices.Sort(topics)
	return slices.Compact(topics), rekeyed
}

// IsShared reports whether another table of the connector writes to the topic.
func (o *Output) IsShared() bool { return o.shared }

// KeySpace returns the constants of the record key, which distinguish it from those of other tables.
func (o *Output) KeySpace() string {
	if !o.HasKeys() {
		return ""
	}
	return tableIdentity(o.current.key.markers)
}

// analyze returns a copy of kind for a table, with the fields that do not depend on other outputs.
func analyze(kind *Output, t *schema.Table, past lineage) *Output {
	o := new(*kind)
	o.Table, o.lineage = t, past
	s, err := o.describe(t)
	o.current = s
	if len(s.topics) == 1 {
		o.Topic = s.topics[0]
	}
	switch {
	case o.cfg.Filter.Signals(t.ID):
		err = errSignal
	case err != nil:
	case !o.cfg.Snapshot.Streams():
		err = fmt.Errorf("the connector publishes no changes with snapshot.mode=%s", o.cfg.Snapshot.Mode)
	case o.keys.LosesData(s.key.schema):
		err = errors.New("several rows can have the same record key, because key.converter omits a part of its value")
	}
	if err != nil {
		o.IsOutbox = errors.Is(err, errOutbox)
		o.Refusal, o.Eventful = err.Error(), o.IsOutbox || errors.Is(err, errSignal) || errors.Is(err, errStream)
		return o
	}
	for _, f := range s.key.fields {
		k := rows.KeyField{Column: f.column, Schema: f.schema}
		if inSnapshot := copiedColumn(nodeAt(s.snapshotKey, f.path)); inSnapshot != nil && f.source != nil {
			k.Sources = []*shape.Column{inSnapshot, f.source}
		}
		o.Key = append(o.Key, k)
	}
	o.Refusal, o.Filtered, o.RepairExcluded = s.lacksChanges, s.filtered, o.cfg.Filter.OutlivesRows(t.ID)
	o.MissingUnknown, o.RetainsKeys = o.explainMissing(), o.RepairExcluded
	if !s.tombstones && !s.deleteRecords {
		o.RetainsKeys, o.ExtraUnknown = true, "the connector does not publish deletes for this key"
	}
	switch {
	case t.Engine != "":
		o.RepairRefusal = "a repair requires an InnoDB table"
	case !o.canSelectRows():
		o.RepairRefusal = "rows cannot be selected by their key"
	case o.contract != nil && len(o.contract.Sources) > 1:
		o.RepairRefusal = "the contract has several tables"
	case o.hasOverride():
		o.RepairRefusal, o.CanDelete = "a repair would publish rows or values that snapshot.select.statement.overrides omits", true
	default:
		o.RepairRefusal, o.CanDelete = o.Refusal, true
	}
	return o
}

// canSelectRows reports whether a query can find a row by the table's key or by the record's.
func (o *Output) canSelectRows() bool {
	return slices.ContainsFunc([][]int{o.Table.Key, o.KeyColumns()}, func(key []int) bool {
		_, err := snapshot.NewKeySet(o.Table, key, nil)
		return err == nil
	})
}

func (o *Output) explainMissing() string {
	switch snapshot := o.cfg.Snapshot; {
	case o.hasOverride():
		return "snapshot.select.statement.overrides may have omitted the row"
	case o.contract != nil && !o.contract.Backfill:
		return "the contract does not publish existing rows"
	case o.contract != nil:
		return ""
	case !snapshot.EverCopies():
		return fmt.Sprintf("snapshot.mode=%s does not publish existing rows", snapshot.Mode)
	case !snapshot.Table(o.Table.ID):
		return "snapshot.include.collection.list omits the table"
	}
	return ""
}

// separateSharedTopics makes each output ignore the records of other tables in its topic, and
// refuses it if these are not recognizable. A repair needs keys that name their table.
func separateSharedTopics(outputs []*Output) {
	type identity struct{ topic, key, value string }
	tables, sameKeys, sameRecords := map[string]int{}, map[identity]int{}, map[identity]int{}
	identities := make([]identity, len(outputs))
	for i, o := range outputs {
		if o.HasKeys() {
			identities[i] = identity{o.Topic, o.KeySpace(), tableIdentity(o.current.tableMarkers)}
		}
		for _, topic := range o.current.topics {
			tables[topic]++
			sameKeys[identity{topic, identities[i].key, ""}]++
			sameRecords[identity{topic, identities[i].key, identities[i].value}]++
		}
	}
	for i, o := range outputs {
		if !o.HasKeys() {
			continue
		}
		id, s := identities[i], o.current
		o.shared = tables[o.Topic] > 1
		// A routed topic may also hold the records of a dropped table or of another connector.
		if o.shared || o.cfg.Format.Naming.Rename != nil || !o.encoder.Feeds(o.Table, o.Topic) {
			s.value.markers = append(s.value.markers, s.tableMarkers...)
			o.Anonymous = o.contract == nil && id.key == "" && id.value == ""
		}
		if !o.shared {
			continue
		}
		s.restrictTruncates()
		if o.sharesKeys = id.key == "" || sameKeys[identity{id.topic, id.key, ""}] > 1; !o.sharesKeys {
			continue
		}
		o.RepairRefusal, o.CanDelete = frozen.SharedKeys+o.Topic, false
		if id.value == "" || sameRecords[id] > 1 {
			o.Refusal = o.RepairRefusal + ", and neither the key nor the value names the table"
		} else if !s.deleteRecords {
			o.ExtraUnknown = cmp.Or(o.ExtraUnknown, "the tombstones in the shared topic do not name their table")
		}
	}
}
