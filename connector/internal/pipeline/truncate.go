package pipeline

import (
	"context"

	"cdcd/event"
	"cdcd/internal/health/activity"
	"cdcd/schema"
)

// addTruncates queues a record for each truncated table that has a change topic.
func (p *pipeline) addTruncates(ctx context.Context, d event.DDL) error {
	for _, ch := range d.Changes {
		if ch.Kind != schema.Truncated || !p.Capture(ch.ID) {
			continue
		}
		if !p.Contracts.hasChangeTopic(ch.ID) {
			p.Metrics.Delivered([]activity.Rows{{Table: &activity.Table{ID: ch.ID}, Op: event.Truncate, Count: 1}})
			continue
		}
		if err := p.acceptRows(ctx, &event.Rows{Table: ch.Table, Op: event.Truncate, Meta: statementMeta(d.Meta)}); err != nil {
			return err
		}
	}
	return nil
}

// statementMeta adjusts m to match Debezium's metadata for a statement such as TRUNCATE. Times
// are truncated to milliseconds. The thread ID is removed, because Debezium reports it only for
// transactions.
// Source: BinlogStreamingChangeEventSource.handleQueryEvent.
func statementMeta(m event.Meta) event.Meta {
	m.Micros -= m.Micros % 1000
	m.Query = ""
	if m.Txn != nil {
		txn := *m.Txn
		txn.CommitMicros -= txn.CommitMicros % 1000
		txn.HasThread, txn.Thread = false, 0
		m.Txn = &txn
	}
	return m
}
