package pipeline

import (
	"context"
	"time"

	"cdcd/event"
	"cdcd/sink/format"
)

// note is what stands among the rows of the binlog and goes to a topic of its own.
//
// It is a task of the queue like rows are: it has its place in their order, lies
// in the Kafka transaction of that place, and is durable together with the state
// after it, or not at all. So a crash neither loses nor doubles it: whoever goes
// on from the state reads its place again, or does not. What it says depends on
// the binlog only and is the same when it is written again. A heartbeat is the
// exception: it belongs to no place, stands before a state that says how far
// reading got, and one that was lost is made up for by the next one.
//
// Inside of a transaction that was split, the state says how many rows events are
// durable. A transaction is divided after rows only, never after a note; so BEGIN
// is durable when anything of the transaction is, and END when all of it is.
type note interface {
	// encode appends what is known where the note was read.
	encode(b *format.Batch) error
	// group names the transaction that the note is of, "" for none.
	group() string
}

// funcNote is a heartbeat, a notification, or the records of a DDL statement.
type funcNote struct {
	records EncodeFunc
	txn     string // "" outside a transaction
}

func (n funcNote) encode(b *format.Batch) error { return n.records(b) }
func (n funcNote) group() string                { return n.txn }

// Heartbeats configures a heartbeat record at the first transaction boundary after each interval.
// Debezium also writes one inside a transaction, but no position could be stored with it there.
type Heartbeats struct {
	Printer   *format.Heartbeats
	Interval  time.Duration
	Immediate bool // the first heartbeat does not wait for the interval
	Now       func() time.Time
	// Action, if set, runs beside the stream until ctx ends, and is notified of each heartbeat.
	// Its error ends the pipeline.
	Action func(ctx context.Context, due <-chan struct{}) error
}

// beat adds a heartbeat record when it is time, and reports whether it did. A
// state must follow.
func (p *pipeline) beat() bool {
	h := p.Heartbeats
	if h == nil {
		return false
	}
	now := h.Now()
	if now.Sub(p.lastBeat) < h.Interval {
		return false
	}
	p.lastBeat = now
	select {
	case p.beatDue <- struct{}{}:
	default: // the statement of the last one still runs
	}
	p.batch.note(funcNote{records: func(b *format.Batch) error { return h.Printer.Append(b, now.UnixMilli()) }}, 0)
	return true
}

// beatIdle writes a heartbeat, if it is time, together with the last state.
func (p *pipeline) beatIdle() {
	if p.beat() {
		p.mark(&p.state.Position)
	}
}

// publish adds the records of a statement. Inside of a transaction that was split
// the rows after it tell whether it is durable.
func (p *pipeline) publish(d event.DDL) {
	if p.SchemaChanges == nil || d.Meta.Txn == nil {
		return
	}
	if s := p.state.Split; s != nil && s.Group == d.Meta.Txn.ID() && p.rows < s.Events {
		return
	}
	records := p.SchemaChanges(&d)
	if records == nil {
		return
	}
	p.batch.tally.change(d.Meta.Micros)
	p.batch.note(funcNote{records, d.Meta.Txn.ID()}, len(d.Text))
}

// notify pushes a notification. A state must follow.
func (p *pipeline) notify(ctx context.Context, told event.Notification) error {
	if p.Notify == nil {
		return nil
	}
	if err := p.flush(ctx, true); err != nil { // a channel may be slow
		return err
	}
	for _, records := range p.Notify(ctx, told) {
		p.batch.note(funcNote{records: records}, 0)
	}
	return nil
}
