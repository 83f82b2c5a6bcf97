package publish

import (
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/sink/format"
)

// KeyWatch marks a table, and warns once, after key changes for which a snapshot cannot compensate. Such a
// row can leave the unread range, or free its record key for another row.
type KeyWatch struct {
	cfg     *config.Config
	outputs *Outputs
	log     *zap.Logger
	marks   *mark.Recorder
	warned  map[schema.ID]bool
	written map[schema.ID]bool // the stream has published a change between two views
}

// NewKeyWatch returns a KeyWatch for one binlog dump.
func NewKeyWatch(cfg *config.Config, encoder *format.Encoder, log *zap.Logger, marks *mark.Recorder) *KeyWatch {
	return &KeyWatch{cfg: cfg, outputs: NewOutputs(cfg, encoder), log: log, marks: marks, warned: map[schema.ID]bool{}, written: map[schema.ID]bool{}}
}

// Watches reports whether the changes of an excluded GTID source can harm the snapshot of a table.
// With the table's key as the record key, a key change is a delete and an insert, and the
// configuration drops both.
func (w *KeyWatch) Watches(t *schema.Table) bool {
	return !w.cfg.Snapshot.Streams() || len(w.customKeyColumns(t)) > 0
}

// customKeyColumns returns the columns of the record keys that may lack a part of the table's key.
func (w *KeyWatch) customKeyColumns(t *schema.Table) []int {
	columns := slices.Clip(w.outputs.customKey(t))
	for _, c := range w.cfg.Format.Contracts {
		if SourceOf(c, t.ID) != nil && !contractHasTableKey(c, t) {
			columns = append(columns, contractKeyColumns(c, t)...)
		}
	}
	return columns
}

// CheckExcluded inspects the updates or deletes of an excluded GTID source. r.Reader may be nil.
func (w *KeyWatch) CheckExcluded(r *event.Rows) {
	custom := w.customKeyColumns(r.Table)
	if (r.Op == event.Delete && len(custom) > 0) || updatesAny(r, slices.Concat(custom, r.Table.Key)) {
		w.warn(r.Table.ID, "pause key changes on the servers that gtid.source.* excludes, and snapshot the table again")
	}
}

// CheckUnstreamed inspects the changes between two views of a connector that does not stream.
func (w *KeyWatch) CheckUnstreamed(r *event.Rows) {
	if !w.warned[r.Table.ID] && updatesAny(r, slices.Concat(w.customKeyColumns(r.Table), r.Table.Key)) {
		w.warn(r.Table.ID, "set snapshot.mode=initial to stream the changes, or pause key changes and repeat the snapshot")
	}
}

// CheckStreamed inspects changes that the stream publishes to a change topic after snapshot rows from a
// later view. If they free a record key, their record or an earlier one may replace the row that has taken it.
func (w *KeyWatch) CheckStreamed(r *event.Rows) {
	t := r.Table
	key := w.outputs.customKey(t)
	if w.warned[t.ID] || key == nil {
		return
	}
	if !w.written[t.ID] {
		records, _ := w.outputs.newTrialEncoder(t)(r.Again()) // the pipeline reports an encoding error
		w.written[t.ID] = len(records) > 0
	}
	if w.written[t.ID] && (r.Op == event.Delete || updatesAny(r, key)) {
		w.warned[t.ID] = true
		w.marks.Warn(w.log, mark.Of(mark.Incomplete, t.ID), "a row was deleted or changed its custom record key before a snapshot resumed, so the topic may lack another row with that key",
			zap.Stringer("table", t.ID), zap.String("fix", "if consumers identify rows by the record key, snapshot the table again"))
	}
}

func (w *KeyWatch) warn(id schema.ID, fix string) {
	w.marks.Add(mark.Cause{Reason: mark.Incomplete, Tables: []schema.ID{id}, Recurs: true}, "a key changed without a record during a snapshot")
	if !w.warned[id] {
		w.warned[id] = true
		w.log.Warn("a key changed without a record during a snapshot, so the topic of a table may lack rows", zap.Stringer("table", id), zap.String("fix", fix))
	}
}

// updatesAny reports whether r changes one of the columns, or is an update that cannot be decoded.
func updatesAny(r *event.Rows, columns []int) bool {
	if r.Op != event.Update || r.Reader == nil {
		return r.Op == event.Update
	}
	r = r.Again()
	before, after := make([]event.Value, len(r.Table.Columns)), make([]event.Value, len(r.Table.Columns))
	for {
		if more, err := r.Next(before, after); !more || err != nil {
			return err != nil
		}
		if slices.ContainsFunc(columns, func(i int) bool { return after[i].Kind != event.Absent && !before[i].Same(&after[i]) }) {
			return true
		}
	}
}
