package publish

import (
	"slices"
	"sync"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/snapshot"
)

// DropsChanges reports whether the stream may write no record to a change topic for a row change, or
// write it to another topic than the snapshot row. Changes that the binlog reader skips, such as those
// of excluded GTID sources, need no check, because they reach no [snapshot.Window].
func DropsChanges(cfg *config.Config) bool {
	f := &cfg.Format
	skipsRows := slices.ContainsFunc(f.Skip, func(op event.Op) bool { return op != event.Truncate })
	return skipsRows || f.SkipUnchanged || f.Transforms.DropsRows() || f.DeadLetterTopic != "" || cfg.DamagedRows.Skips() || !cfg.Snapshot.Streams()
}

// recordKeyColumns returns the columns on which the record key of a change topic can depend, other than
// the table's key.
func recordKeyColumns(cfg *config.Config, t *schema.Table) []int {
	switch f := &cfg.Format; {
	case f.Transforms.KeysFromValues():
		return UsedColumns(cfg, t, event.ChangeTopicOnly)
	case f.KeyColumns != nil:
		return f.KeyColumns(t)
	}
	return nil
}

// contractKeyColumns returns the columns of a contract's key.
func contractKeyColumns(c *contract.Contract, t *schema.Table) (key []int) {
	source := SourceOf(c, t.ID)
	columns, _ := c.Bind(source, t) // ContractWrites has reported any error
	for i, column := range columns {
		if column >= 0 && slices.Contains(c.Key, source.Fields[i].Name) {
			key = append(key, column)
		}
	}
	return key
}

// newTrialEncoder returns a [snapshot.Output.Encode] function. It uses the stream's encoder, so that
// no rule for dropping a change is implemented twice.
func (o *Outputs) newTrialEncoder(t *schema.Table) func(*event.Rows) ([]snapshot.Record, error) {
	compile := sync.OnceValues(func() (format.Plan, error) { return o.encoder.Plan(t) })
	return func(r *event.Rows) ([]snapshot.Record, error) {
		if r.Op != event.Read && !o.cfg.Snapshot.Streams() {
			return nil, nil
		}
		plan, err := compile()
		if err != nil {
			return nil, err
		}
		if o.trial == nil {
			o.trial = o.encoder.NewTrialBatch()
		}
		b := o.trial
		b.Reset()
		if _, err = plan.Append(b, r); err != nil || cap(b.Data) >= largebuf.Threshold {
			o.trial = nil
		}
		if err != nil {
			return nil, err
		}
		var records []snapshot.Record
		for i := range b.Records {
			if record := &b.Records[i]; record.Rejection == 0 {
				records = append(records, snapshot.Record{Topic: record.Topic.Name, Key: string(b.Key(i)), Removes: record.Role() != 'v'})
			}
		}
		return records, nil
	}
}
