package publish

import (
	"slices"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/snapshot"
)

// Outputs finds the topics that receive a table's rows. It is nil for a connector that has no
// contracts, custom keys or transforms, and drops no changes. Neither it nor the functions that it
// returns are safe for concurrent use.
type Outputs struct {
	cfg     *config.Config
	encoder *format.Encoder
	cache   map[schema.ID]tableOutputs
	keys    map[schema.ID]tableKey
	drops   bool          // see DropsChanges
	trial   *format.Batch // reused by newTrialEncoder; may be nil
}

type tableOutputs struct {
	table   *schema.Table
	outputs *snapshot.Outputs
}

// NewOutputs returns the Outputs of a connector.
func NewOutputs(cfg *config.Config, encoder *format.Encoder) *Outputs {
	drops := DropsChanges(cfg)
	if len(cfg.Format.Contracts) == 0 && !drops && cfg.Format.KeyColumns == nil && len(cfg.Format.Transforms) == 0 {
		return nil
	}
	return &Outputs{cfg: cfg, encoder: encoder, cache: map[schema.ID]tableOutputs{}, keys: map[schema.ID]tableKey{}, drops: drops}
}

// MayDrop reports whether an output of a table may receive no record for a change.
func (o *Outputs) MayDrop(id schema.ID) bool {
	return o != nil && (o.drops || o.cfg.Filter.HasContract(id))
}

// All returns every output of a table, or nil if its only output receives every change. The change
// topic of a table without contracts has no name.
func (o *Outputs) All(t *schema.Table) (*snapshot.Outputs, error) {
	if !o.MayDrop(t.ID) {
		return nil, nil //nolint:nilnil // nil stands for the change topic
	}
	if cached := o.cache[t.ID]; cached.table == t {
		return cached.outputs, nil
	}
	var all snapshot.Outputs
	encode := o.newTrialEncoder(t)
	for _, c := range o.cfg.Format.Contracts {
		if SourceOf(c, t.ID) == nil {
			continue
		}
		writes, err := o.encoder.ContractWrites(t, c.Topic)
		if err != nil {
			return nil, err
		}
		output := snapshot.Output{Name: c.Topic, Writes: func(op event.Op, before, after []event.Value) bool {
			ok, err := writes(op, before, after)
			return ok && err == nil // the stream stops at that change, and can never write it
		}}
		if o.cfg.Format.DeadLetterTopic != "" || !o.cfg.Snapshot.Streams() {
			output.Encode, output.KeyColumns = encode, contractKeyColumns(c, t)
		}
		all = append(all, output)
	}
	var changes snapshot.Output
	if o.drops {
		changes.Encode, changes.KeyColumns, changes.Routes = encode, recordKeyColumns(o.cfg, t), o.cfg.Format.Transforms.DropsRows()
	}
	if o.cfg.Filter.HasContract(t.ID) {
		changes.Name = event.ChangeTopicOnly
	}
	if changes.Name == "" || o.cfg.Filter.HasChangeTopic(t.ID) {
		all = append(all, changes)
	}
	o.cache[t.ID] = tableOutputs{t, &all}
	return &all, nil
}

// Requested returns the outputs of an incremental or blocking snapshot. A backfill has one output,
// and a signal has all.
func (o *Outputs) Requested(b event.Backfill, isBackfill bool) snapshot.OutputsFunc {
	return o.selectOutputs(0, func(_ schema.ID, name string) bool { return !isBackfill || name == b.Output() })
}

// Initial returns the outputs of the initial snapshot. It omits those with a pending backfill, which
// were added after the snapshot started.
func (o *Outputs) Initial(pending *event.Signals) snapshot.OutputsFunc {
	later := pending.Backfilling()
	views := 0
	if o != nil {
		views = max(1, o.cfg.Snapshot.Threads)
	}
	return o.selectOutputs(views, func(id schema.ID, name string) bool {
		if name == event.ChangeTopicOnly {
			return o.cfg.Snapshot.Table(id) && !slices.Contains(later, event.Backfill{Table: id})
		}
		return findContract(o.cfg.Format.Contracts, name).Backfill && !slices.Contains(later, event.Backfill{Table: id, Contract: name})
	})
}

func (o *Outputs) selectOutputs(initialViews int, keep func(id schema.ID, name string) bool) snapshot.OutputsFunc {
	return func(t *schema.Table) (*snapshot.Outputs, error) {
		all, err := o.All(t)
		if all == nil {
			return nil, err
		}
		selected := slices.DeleteFunc(slices.Clone(*all), func(out snapshot.Output) bool { return out.Name != "" && !keep(t.ID, out.Name) })
		for i := range selected {
			selected[i].InitialViews = initialViews
		}
		return &selected, nil
	}
}

// HasTableKey reports whether an output identifies rows by the table's key. If it does not, one
// published row can appear in several key ranges of a snapshot. A change topic always counts as using
// that key, because repeating its changes would break exactly-once delivery; see [KeyWatch.CheckStreamed].
func (o *Outputs) HasTableKey(t *schema.Table, name string) bool {
	if name == "" {
		return true
	}
	c := findContract(o.cfg.Format.Contracts, name)
	return c == nil || contractHasTableKey(c, t)
}

func contractHasTableKey(c *contract.Contract, t *schema.Table) bool {
	source := SourceOf(c, t.ID)
	columns, _ := c.Bind(source, t) // All has reported any error
	missing := slices.Clone(t.Key)
	for i, column := range columns {
		if f := &source.Fields[i]; (c.Stream && !f.Hidden) || slices.Contains(c.Key, f.Name) {
			missing = slices.DeleteFunc(missing, func(k int) bool { return k == column })
		}
	}
	return len(missing) == 0
}

// UsedColumns returns the indexes of the columns on which the records of an output can depend.
func UsedColumns(cfg *config.Config, t *schema.Table, name string) []int {
	f := &cfg.Format
	if c := findContract(f.Contracts, name); c != nil {
		columns, _ := c.Bind(SourceOf(c, t.ID), t) // the encoder reports any error
		return slices.DeleteFunc(columns, func(i int) bool { return i < 0 })
	}
	columns := slices.Clone(t.Key)
	if f.KeyColumns != nil {
		columns = append(columns, f.KeyColumns(t)...)
	}
	for i := range t.Columns {
		if f.CaptureColumn == nil || f.CaptureColumn(t.ID, t.Columns[i].Name) {
			columns = append(columns, i)
		}
	}
	return columns
}

// SourceOf returns the source of c that reads a table, or nil. c may be nil.
func SourceOf(c *contract.Contract, id schema.ID) *contract.Source {
	return findSource(c, func(s *contract.Source) bool { return s.Matches(id) })
}

func findSource(c *contract.Contract, match func(*contract.Source) bool) *contract.Source {
	if c != nil {
		if i := slices.IndexFunc(c.Sources, match); i >= 0 {
			return c.Sources[i]
		}
	}
	return nil
}

func findContract(contracts []*contract.Contract, topic string) *contract.Contract {
	if i := slices.IndexFunc(contracts, func(c *contract.Contract) bool { return c.Topic == topic }); i >= 0 {
		return contracts[i]
	}
	return nil
}

// Backfills returns a backfill for each contract that publishes the existing rows of a table.
func Backfills(contracts []*contract.Contract, id schema.ID) (all []event.Backfill) {
	for _, c := range contracts {
		if c.Backfill && SourceOf(c, id) != nil {
			all = append(all, event.Backfill{Table: id, Contract: c.Topic})
		}
	}
	return all
}

// UnfinishedBackfills returns the backfills that replace an abandoned initial snapshot. p may be nil.
func UnfinishedBackfills(contracts []*contract.Contract, p *event.Progress) (all []event.Backfill) {
	if p == nil {
		return nil
	}
	for _, t := range p.Tables {
		if !t.IsComplete() {
			all = append(all, Backfills(contracts, t.ID)...)
		}
	}
	return all
}
