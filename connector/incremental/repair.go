package incremental

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/problem"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/snapshot"
	"cdcd/source"
)

type repairOptions struct {
	connector *config.Config
	encoder   *format.Encoder
	turn      chan struct{} // admits one repair at a time, which bounds memory
}

// Repair rereads keys, publishes their state in stream order, and waits until it is durable. It returns
// [repair.ErrRejected], ErrNotStreaming, ErrBusy or ErrUnsettled.
func (b *Inbox) Repair(ctx context.Context, r repair.Request) (repair.Response, error) {
	if err := r.Validate(); err != nil {
		return repair.Response{}, rejectRepair(err)
	}
	h := b.handler.Load()
	if h == nil {
		return repair.Response{}, ErrNotStreaming
	}
	ctx, cancel := h.requestContext(ctx)
	defer cancel()
	select {
	case h.repair.turn <- struct{}{}:
		defer func() { <-h.repair.turn }()
		b.Marks.CountRead(r.Table)
		return h.repairWithinLimit(ctx, r)
	case <-ctx.Done():
		return repair.Response{}, requestError{errors.New("another repair is running; retry when it has finished"), ErrBusy}
	}
}

func rejectRepair(err error) error { return fmt.Errorf("%w: %w", repair.ErrRejected, err) }

// repairWithinLimit repairs as many of the first keys as fit in memory.
func (h *requestHandler) repairWithinLimit(ctx context.Context, r repair.Request) (repair.Response, error) {
	total := len(r.Keys)
	response, err := h.repairKeys(ctx, r)
	for errors.Is(err, snapshot.ErrTooManyRows) && len(r.Keys) > 1 {
		r.Keys = r.Keys[:(len(r.Keys)+3)/4]
		response, err = h.repairKeys(ctx, r)
	}
	if err != nil {
		return response, err
	}
	for i := len(r.Keys); i < total; i++ {
		response.Retry = append(response.Retry, i)
	}
	h.stream.log.Info("repaired keys", zap.Stringer("table", r.Table), zap.String("topic", jobs.TruncateForLog(r.Topic)), zap.Int("published", response.Published),
		zap.Int("deleted", response.Deleted), zap.Int("absent", response.Absent), zap.Int("retry", len(response.Retry)), zap.Int("failed", response.Failed))
	return response, nil
}

func (h *requestHandler) repairKeys(ctx context.Context, r repair.Request) (response repair.Response, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // unregisters the barrier
	e := h.stream
	var table *schema.Table
	if err := e.runTask(ctx, func() { table = e.cfg.Current(r.Table) }); err != nil {
		return response, err
	}
	job, err := h.repair.newJob(r, table)
	if err != nil {
		return response, rejectRepair(problem.Locatef("table %s: %w", jobs.TruncateForLog(r.Table.String()), err))
	}
	b := newPendingBarrier(ctx, job)
	var meta event.Meta
	var read event.Position
	if err := e.runTask(ctx, func() { e.barriers, meta, read = append(e.barriers, b), e.sourceMeta(), e.cursor.filePos }); err != nil {
		return response, err
	}
	var uncommitted, committed *snapshot.KeyedRows
	end, err := h.queryEndAfter(ctx, func(s *source.Server) (err error) {
		uncommitted, committed, err = job.readRows(ctx, s, h.server.Flavor, e.cfg.Same)
		return err
	})
	if err == nil {
		err = checkBinlogEnd(end, read)
	}
	if err != nil {
		return response, classifyReadError(r.Table, err)
	}
	if err := job.encodeKeys(ctx, uncommitted, committed, meta); err != nil {
		return response, requestError{fmt.Errorf("cannot encode the rows of table %s: %w", r.Table, err), ErrBusy}
	}
	if err := h.awaitCommit(ctx, b, end); err != nil {
		return response, requestError{fmt.Errorf("the repair is not confirmed, because the connector lags or restarts: %w; send it again", err), ErrUnsettled}
	}
	return b.item.Repair.Response, nil
}

func classifyReadError(table schema.ID, err error) error {
	if errors.Is(err, errNotInnoDB) { // omit the ErrChanged that accompanies it
		return rejectRepair(problem.Locatef("table %s: %w", table, errNotInnoDB))
	}
	err = fmt.Errorf("cannot read table %s: %w", table, err)
	if errors.Is(err, snapshot.ErrTooManyRows) || (isPermanent(err) && !errors.Is(err, snapshot.ErrChanged)) {
		return rejectRepair(err)
	}
	return requestError{err, ErrBusy}
}

// runTask runs f on the stream's goroutine, and waits for it. After an error, f may still run.
func (e *Stream) runTask(ctx context.Context, f func()) error {
	done := make(chan struct{})
	e.postTask(ctx, func() { f(); close(done) })
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return requestError{fmt.Errorf("the connector did not accept the repair: %w", context.Cause(ctx)), ErrBusy}
	}
}

// newJob validates a request against the connector's configuration and the table, which may be nil.
func (o repairOptions) newJob(r repair.Request, table *schema.Table) (*repairJob, error) {
	cfg := o.connector
	switch {
	case cfg.SinkType != "":
		return nil, errors.New("a repair requires a Kafka sink")
	case table == nil || table.ID != r.Table || !cfg.Filter.Table(r.Table):
		return nil, errors.New("the table does not exist or is not captured; check its name and table.include.list")
	case r.Version != 0 && r.Version != table.Version:
		return nil, errors.New("the table's definition has changed during the verification; verify the table again")
	case cfg.Snapshot.Select(r.Table) != "" && !r.DeleteOnly:
		return nil, errors.New("a repair would bypass snapshot.select.statement.overrides; use cdcd snapshot --blocking instead")
	}
	output, err := o.findOutput(r)
	if err != nil {
		return nil, err
	}
	job := &repairJob{request: r, table: table, output: output, encoder: o.encoder, compared: publish.UsedColumns(cfg, table, output)}
	if r.DeleteOnly && output == event.ChangeTopicOnly {
		if job.appendTombstone, err = o.planTombstone(table, r.Topic); err != nil {
			return nil, err
		}
	}
	outputs, err := publish.NewOutputs(cfg, o.encoder).All(table)
	if err != nil {
		return nil, err
	}
	for _, candidate := range outputs.All() {
		if candidate.Name == "" || candidate.Name == output {
			job.stream = candidate
		}
	}
	return job, job.parseKeys(cfg.WholeFloats())
}

// findOutput returns the [event.Rows.Output] for the request's topic. The name of a change topic is
// checked later, because it is known only after the transforms.
func (o repairOptions) findOutput(r repair.Request) (string, error) {
	for _, c := range o.connector.Format.Contracts {
		switch {
		case c.Topic != r.Topic:
		case publish.SourceOf(c, r.Table) == nil:
			return "", fmt.Errorf("contract %s does not publish the table", c.Topic)
		case c.Stream || len(c.Sources) > 1:
			return "", fmt.Errorf("contract %s is an event stream or has several tables, so its topic cannot be repaired by key", c.Topic)
		default:
			return c.Topic, nil
		}
	}
	if !o.connector.Filter.HasChangeTopic(r.Table) {
		return "", errors.New("the table has no change topic; name one of its contracts")
	}
	return event.ChangeTopicOnly, nil
}
