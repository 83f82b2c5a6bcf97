package pipeline

import (
	"context"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Contracts configures a pipeline whose encoder also writes the records of contracts. These are
// numbered separately, so that all other records are the same as without contracts.
type Contracts struct {
	HasChangeTopic func(schema.ID) bool
	// CheckDDL is called for each statement that changes tables. If it returns an error, Run
	// returns that error once all earlier transactions are durable.
	CheckDDL func(context.Context, *event.DDL) error
	// StoreState commits a state to the sink and waits until it is durable.
	StoreState func(context.Context, event.State) error
}

func (c *Contracts) hasChangeTopic(id schema.ID) bool { return c == nil || c.HasChangeTopic(id) }

func isForOneContract(r *event.Rows) bool { return r.Output != "" && r.Output != event.ChangeTopicOnly }

// checkContracts stops the pipeline before a statement that breaks a contract.
func (p *pipeline) checkContracts(ctx context.Context, d *event.DDL) error {
	if p.Contracts == nil {
		return nil
	}
	if err := p.Contracts.CheckDDL(ctx, d); err != nil {
		return p.stopAfterDelivery(ctx, err)
	}
	return nil
}

// stopAfterDelivery returns the violation once the earlier transactions are durable. If they cannot be
// delivered, it returns the sink's error, so that they are retried.
func (p *pipeline) stopAfterDelivery(ctx context.Context, violation error) error {
	p.batch.dropOpen()
	if err := p.flushAndWait(ctx, 0); err != nil {
		return err
	}
	// Inside a transaction, the flush may fail in every session.
	if err := p.Sink.Flush(ctx); err != nil && p.rows == 0 && p.txn == nil {
		return err
	}
	return violation
}

// countContractRecords counts the contract records of one row event, which follow its other records.
func countContractRecords(records []format.Record) (n int) {
	for n < len(records) && records[len(records)-1-n].Contract {
		n++
	}
	return n
}
