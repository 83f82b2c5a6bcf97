package pipeline

import (
	"context"
	"time"

	"cdcd/connector/internal/messageid"
	"cdcd/event"
	"cdcd/sink/format"
)

// metadataRecord is a record that is not a row change, such as a schema change or a
// transaction's BEGIN. It is queued in order with the rows, but goes to its own topic.
//
// A crash neither loses nor duplicates the record, because it is committed in the same Kafka
// transaction as the next binlog position. Its content depends only on the binlog, so a replay
// produces the same record.
//
// A heartbeat is the exception. It has no binlog position of its own, and is committed with the
// reader's current position. If a heartbeat is lost, the next one replaces it.
//
// A source transaction may be split into several Kafka transactions. Progress is then stored as
// a count of rows, so a split never comes directly after a metadata record. BEGIN is
// committed with the first part and END with the last.
type metadataRecord interface {
	// encode appends the Kafka records to b. It does nothing for BEGIN and END records, which
	// are encoded later, in binlog order.
	encode(b *format.Batch) error
	// txnID returns the ID of the record's transaction, or "".
	txnID() string
	// scope identifies the record within its transaction. It requires a txnID.
	scope() messageid.Scope
}

// funcRecord is a heartbeat, a notification, or the records of a DDL statement.
type funcRecord struct {
	records EncodeFunc
	txn     string     // the transaction's ID; "" outside a transaction
	ddl     *event.DDL // set if txn is
}

func (n funcRecord) encode(b *format.Batch) error { return n.records(b) }
func (n funcRecord) txnID() string                { return n.txn }

// Heartbeats configures heartbeat records. When the interval has elapsed, a heartbeat is
// written at the next transaction boundary. Unlike Debezium, cdcd writes none inside a
// transaction, because it could not store a binlog position there.
type Heartbeats struct {
	Printer   *format.Heartbeats
	Interval  time.Duration
	Immediate bool // the first heartbeat does not wait for the interval
	Now       func() time.Time
	// Action, if set, runs heartbeat.action.query in its own goroutine until ctx ends. The
	// channel notifies it of each heartbeat. If Action returns an error, the pipeline stops.
	Action func(ctx context.Context, due <-chan struct{}) error
}

// addHeartbeat adds a heartbeat record if one is due, and reports whether it did. The caller
// must then call addState, so that the record is committed.
func (p *pipeline) addHeartbeat() bool {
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
	default: // the previous heartbeat.action.query is still running
	}
	p.batch.addMetadata(funcRecord{records: func(b *format.Batch) error { return h.Printer.Append(b, now.UnixMilli()) }}, 0)
	return true
}

// addIdleHeartbeat adds a heartbeat record, if one is due, and commits it at the current
// position.
func (p *pipeline) addIdleHeartbeat() {
	if p.addHeartbeat() {
		p.addState(&p.state.Position)
	}
}

// addSchemaChanges adds the schema change records of a DDL statement. It skips a statement that
// was already published, which can happen when the connector resumes in the middle of a
// transaction.
func (p *pipeline) addSchemaChanges(d event.DDL) {
	if p.SchemaChanges == nil || d.Meta.Txn == nil {
		return
	}
	if s := p.state.Split; s != nil && s.Group == d.Meta.Txn.ID() && (p.published > 0 || len(p.publishedByTable) > 0) {
		return
	}
	records := p.SchemaChanges(&d)
	if records == nil {
		return
	}
	p.batch.tally.addChange(d.Meta.Micros)
	p.batch.addMetadata(funcRecord{records, d.Meta.Txn.ID(), &d}, len(d.Text))
}

// addNotification sends a notification and adds its Kafka records to the batch. The source must
// emit a Commit afterwards, so that they are committed.
func (p *pipeline) addNotification(ctx context.Context, n event.Notification) error {
	if p.Notify == nil {
		return nil
	}
	if err := p.flush(ctx, true); err != nil { // flush first, because a notification channel may be slow
		return err
	}
	for _, records := range p.Notify(ctx, n) {
		p.batch.addMetadata(funcRecord{records: records}, 0)
	}
	return nil
}
