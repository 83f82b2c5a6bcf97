package detect

import (
	"slices"
	"sync"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/server"
	"cdcd/schema"
	"cdcd/source"
)

const placeholderCause = "the binlog omitted columns of a row, so its record has placeholders"

// Placeholders handles the records with placeholders for values that the binlog has omitted. It is safe
// for concurrent use.
type Placeholders struct {
	marks    *mark.Recorder
	expected bool // the next update would undo a repair

	mu      sync.Mutex
	outputs map[schema.ID][]mark.Output // the change topic, if it can have the mark
}

// NewPlaceholders returns the handler for a server.
func NewPlaceholders(marks *mark.Recorder, info source.ServerInfo) *Placeholders {
	return &Placeholders{marks: marks, expected: server.OmitsColumns(info), outputs: map[schema.ID][]mark.Output{}}
}

// Notice returns the warning that replaces the marks on a server with partial row images, or "".
func (p *Placeholders) Notice() string {
	if !p.expected {
		return ""
	}
	return "binlog_row_image is not FULL, so records may have placeholders that cdcd does not repair; set it to FULL, and restart the connector"
}

// Observe handles an event with such a record. A repetition allocates nothing.
func (p *Placeholders) Observe(r *event.Rows) {
	p.mu.Lock()
	defer p.mu.Unlock()
	id := r.Table.ID
	outputs, known := p.outputs[id]
	if !known {
		// A contract rejects such a row.
		outputs = slices.DeleteFunc(p.marks.Outputs(id, mark.Values), func(o mark.Output) bool { return o.Contract != "" })
		p.outputs[id] = outputs
	}
	if p.expected {
		return
	}
	p.marks.Repeat(mark.Cause{Reason: mark.Values, Outputs: outputs}, placeholderCause, func() string {
		if r.Meta.Txn == nil {
			return ""
		}
		return r.Meta.Txn.ID()
	})
}
