package connector

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/schema"
	"cdcd/sink/target"
)

// onCommit is called by the sink once the records up to a connector state are durable.
func (s *session) onCommit(state event.State) {
	atomic, signals := s.isTransactional(), state.Signals
	if _, inRaft := s.deps.Store.(Clustered); inRaft {
		s.sealer.InSink = atomic
		state.Signals = s.sealer.Seal(signals)
	}
	s.deps.Store.Mirror(state)
	state.Signals = signals
	s.deps.Metrics.recordCommit(state)
	s.stability.RecordCommit(time.Now(), state, !atomic || s.keylessAtLeastOnce)
	s.inbox.Durable(signals)
	if r := s.snapshot.Load(); r != nil {
		r.markDurable(state)
	}
	s.updateStatus(func(st *Status) {
		if st.State = state; s.dedup != nil {
			s.acknowledged = state
		}
	})
}

// drainTimeout limits how long a stopping connector waits for the sink to acknowledge its records.
const drainTimeout = 3 * time.Second

// drainSink flushes and closes the sink. Flushing minimizes repeated work after a restart. It
// also keeps old batches from arriving after those of the restarted connector. If the sink has
// already failed, the flush returns immediately.
func (s *session) drainSink(ctx context.Context) {
	if _, panicked := errors.AsType[*panics.Error](context.Cause(ctx)); panicked || errors.Is(context.Cause(ctx), ErrRevoked) {
		s.deps.Logger.Warn("connector stopped without flushing its buffered records", zap.Error(context.Cause(ctx)), zap.NamedError("close", s.out.Close()))
		return
	}
	flushCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if err := s.out.Flush(flushCtx); err != nil {
		s.deps.Logger.Warn("stopped before the sink acknowledged all records; they will be sent again", zap.Error(err))
	}
	if err := errors.Join(s.out.Close(), s.deps.Store.Flush(flushCtx)); err != nil {
		s.deps.Logger.Warn("stopped before the last position was stored; records after the stored position will be sent again", zap.Error(err))
	}
}

// storeState commits the connector's state to the sink. It waits until that state and all
// earlier records are durable.
func (s *session) storeState(ctx context.Context, state event.State) error {
	return errors.Join(s.out.Commit(ctx, state), s.out.Flush(ctx), s.deps.Store.Flush(ctx))
}

// storeTables saves table definitions in the schema history. Call it before encoding any row
// with these definitions. A transactional sink also writes the definitions to the state topic
// at its next commit.
func (s *session) storeTables(ctx context.Context, tables []*schema.Table) error {
	if err := s.deps.Store.PutTables(ctx, tables); err != nil {
		return fmt.Errorf("store table definitions in the schema history: %w", err)
	}
	return putSinkTables(s.out, tables)
}

// putSinkTables adds table versions to the next commit of a sink that stores the schema
// history.
func putSinkTables(out target.Sink, tables []*schema.Table) error {
	h, ok := out.(target.Transactional)
	if !ok {
		return nil
	}
	records := make([]target.TableRecord, len(tables))
	for i, t := range tables {
		data, err := EncodeTable(t)
		if err != nil {
			return err
		}
		records[i] = target.TableRecord{Version: t.Version, Data: data}
	}
	h.PutTables(records)
	return nil
}

// rebuildHistory restores table definitions that are missing from the stored schema history. It
// reads them from the sink's state topic.
func rebuildHistory(ctx context.Context, store History, out target.Sink, newest schema.Version) error {
	h, ok := out.(target.Transactional)
	if !ok {
		return nil
	}
	records, err := h.Tables(ctx)
	if err != nil {
		return fmt.Errorf("read the schema history from the state topic: %w", err)
	}
	var lost []*schema.Table
	for _, r := range records {
		if r.Version <= newest {
			continue
		}
		t, err := DecodeTable(r.Version, r.Data)
		if err != nil {
			return err
		}
		lost = append(lost, t)
	}
	if len(lost) == 0 {
		return nil
	}
	return store.PutTables(ctx, lost)
}

// loadHistory returns the schema history up to version v. As a side effect, the store deletes
// all later versions.
func (s *session) loadHistory(ctx context.Context, v schema.Version) ([]*schema.Table, error) {
	tables, err := s.deps.Store.Tables(ctx, v)
	if err != nil {
		return nil, fmt.Errorf("load the schema history: %w", err)
	}
	return tables, nil
}
