package detect

import (
	"maps"
	"slices"
	"sync"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/server"
	"cdcd/internal/verify/keyed"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/schema"
	"cdcd/source"
)

const placeholderCause = "the binlog omitted columns of a row, so its record has placeholders"

// Placeholders handles the records with placeholders for values that the binlog has omitted. It is safe
// for concurrent use.
type Placeholders struct {
	// Repairs, if set before the first record, receives the keys of the marks.
	Repairs *keyed.Queue

	marks    *mark.Recorder
	expected bool // the next update would undo a repair, so a note replaces the mark
	canNote  func() bool

	mu      sync.Mutex
	outputs map[schema.ID][]mark.Output // the change topic, if it can have the mark
}

// NewPlaceholders returns the handler for a server. canNote reports whether the cluster has level 5.
func NewPlaceholders(marks *mark.Recorder, info source.ServerInfo, canNote func() bool) *Placeholders {
	return &Placeholders{marks: marks, expected: server.OmitsColumns(info), canNote: canNote, outputs: map[schema.ID][]mark.Output{}}
}

// DescribePartialImages returns the notice that replaces the marks on a server with partial row images, or "".
func DescribePartialImages(info source.ServerInfo) string {
	if !server.OmitsColumns(info) {
		return ""
	}
	return "binlog_row_image is " + info.RowImage + ", so records may have placeholders that cdcd does not repair; set it to FULL, and restart the connector"
}

// MarkPostponed marks the topics that got placeholders while the server was configured for partial row
// images, if it no longer is.
func (p *Placeholders) MarkPostponed() {
	if p.expected {
		return
	}
	outputs := slices.SortedFunc(maps.Keys(note.Placeholders.Keys(p.marks)), mark.Output.Compare)
	if len(outputs) > 0 {
		p.marks.Add(mark.Cause{Reason: mark.Values, Outputs: outputs}, "records have placeholders from before binlog_row_image was FULL")
	}
	for _, o := range outputs {
		note.Placeholders.Of(o).Delete(p.marks)
	}
}

// Observe handles an event with such a record, whose rows unread returns unless it is nil. A repetition
// allocates nothing, unless its keys are repaired.
func (p *Placeholders) Observe(r *event.Rows, unread event.RowReader) {
	p.mu.Lock()
	defer p.mu.Unlock()
	id := r.Table.ID
	outputs, known := p.outputs[id]
	if !known && (!p.expected || p.canNote()) {
		// A contract rejects such a row.
		outputs = slices.DeleteFunc(p.marks.Outputs(id, mark.Values), func(o mark.Output) bool { return o.Contract != "" })
		p.outputs[id] = outputs
		if p.expected && len(outputs) > 0 {
			note.Placeholders.Of(outputs[0]).Set(p.marks, true)
		}
	}
	if p.expected {
		return
	}
	cause, position := mark.Cause{Reason: mark.Values, Outputs: outputs}, func() string {
		if r.Meta.Txn == nil {
			return ""
		}
		return r.Meta.Txn.ID()
	}
	if p.Repairs != nil && unread != nil && len(outputs) > 0 {
		if changes, err := readKeys(r.Table, unread); err == nil { // the encoder has read the same bytes
			p.Repairs.Claim(cause.At(position()), placeholderCause, r.Table, changes...)
			return
		}
	}
	p.marks.Repeat(cause, placeholderCause, position)
}

// readKeys returns the after images of an event.
func readKeys(t *schema.Table, r event.RowReader) (changes []rowimage.Change, _ error) {
	before, after := make([]event.Value, len(t.Columns)), make([]event.Value, len(t.Columns))
	for {
		if more, err := r.Next(before, after); !more {
			return changes, err
		}
		changes = append(changes, rowimage.NewRejected(nil, after))
	}
}
