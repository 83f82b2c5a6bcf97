package connector

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
	"cdcd/source"
)

// session is one attempt to run a connector, from its last durable state to the first error.
// Its own fields end with it; those of the Connector outlive it.
type session struct {
	*Connector

	srv       *source.Server
	info      source.ServerInfo // read when the session started
	out       target.Sink
	json      *format.JSON
	revisions pipeline.Revisions
	at        *startPoint         // where the next pipeline starts; nil until begin has returned
	rowCounts map[schema.ID]int64 // the server's estimates for the current snapshot
}

// run opens the server and the sink, takes the connector over, and captures changes. If ctx ends,
// the records in the sink are still delivered.
func (s *session) run(ctx context.Context) (err error) {
	if err := s.reread(); err != nil {
		return err
	}
	if s.srv, err = source.Dial(ctx, s.cfg.Source()); err != nil {
		return err
	}
	defer s.srv.Close()
	if err := s.inspectServer(ctx); err != nil {
		return err
	}
	s.stability.beginSession(s.info.Position)
	if s.json, err = s.encoder(ctx); err != nil {
		return err
	}
	opened, err := s.deps.OpenSink(ctx, s.cfg, target.Hooks{Committed: s.committed, Health: s.sinkHealth})
	if err != nil {
		return err
	}
	var atomic bool
	s.out, atomic = adaptSink(opened)
	s.transactional.Store(atomic)
	defer s.transactional.Store(false)
	defer s.drain(ctx)
	defer panics.Recover(ctx, &err) // runs before drain, which must not flush after a panic
	if s.at, err = s.begin(ctx); err != nil {
		return err
	}
	defer s.at.close()
	return s.capture(ctx)
}

func (s *session) inspectServer(ctx context.Context) (err error) {
	if s.info, err = s.srv.Inspect(ctx); err != nil {
		return err
	}
	if err := source.InspectRDS(ctx, s.srv, &s.info); err != nil { // the fixes of findings differ on RDS
		return err
	}
	if err := source.Check(s.info, s.cfg.Source()); err != nil {
		return err
	}
	return source.InspectReplication(ctx, s.srv, &s.info)
}

// capture takes the initial snapshot, if one is due, and then streams.
func (s *session) capture(ctx context.Context) error {
	tracker := s.at.tracker
	defer s.advisor.adviseTarget(ctx, s.out, tracker.Tables(), adviceAfter)()
	defer s.watchCascades(ctx, tracker.Tables())()
	s.deps.Metrics.commits.begin()
	if err := s.checkMasks(tracker.Tables()); err != nil {
		return err
	}
	if s.at.copy != nil {
		if err := s.copyFirst(ctx); err != nil {
			return s.ofTables(err, tracker.Tables())
		}
	} else if s.copy.Load() == nil {
		s.deps.Metrics.copies(newCopyMetrics(s.cfg, noCopy, false))
	}
	if !s.cfg.Snapshot.Streams() {
		return s.rest(ctx)
	}
	return s.ofTables(s.follow(ctx), tracker.Tables())
}

// rest waits for the end of a connector that does not stream.
func (s *session) rest(ctx context.Context) error {
	if err := errors.Join(s.out.Flush(ctx), s.deps.Store.Flush(ctx)); err != nil {
		return err
	}
	s.update(func(st *Status) { st.Phase, st.Err, st.State = Running, nil, s.at.state })
	s.stability.read(s.info.Position.File, s.info.Position.Offset, 0) // nothing is left to read
	s.deps.Logger.Info("the snapshot is complete, and snapshot.mode has nothing follow it")
	return s.out.Wait(ctx)
}

// encoder is made for each session: Debezium's run id is one a start, and ctx ends a wait
// for a schema registry.
func (s *session) encoder(ctx context.Context) (*format.JSON, error) {
	cfg := s.cfg.Format
	id, err := uuid.NewV7()
	if err != nil {
		return nil, err
	}
	cfg.RunID, cfg.Transforms = id.String(), cfg.Transforms.Logged(s.deps.Logger)
	if err := s.registries.open(ctx, &cfg, s.Status().Err); err != nil {
		return nil, err
	}
	return format.NewJSON(cfg)
}

// drainTime bounds how long a stop waits for Kafka to take what it was given.
const drainTime = 3 * time.Second

// drain waits for what was appended and closes the sink. A restart repeats as
// little as possible, and no batch of this session can land after those of the
// next one. A sink that has failed returns at once.
func (s *session) drain(ctx context.Context) {
	if _, panicked := errors.AsType[*panics.Error](context.Cause(ctx)); panicked || errors.Is(context.Cause(ctx), ErrRevoked) {
		s.deps.Logger.Warn("stopped without a last write", zap.Error(context.Cause(ctx)), zap.NamedError("close", s.out.Close()))
		return
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTime)
	defer cancel()
	if err := s.out.Flush(last); err != nil {
		s.deps.Logger.Warn("stopped before the sink took everything; it will be sent again", zap.Error(err))
	}
	if err := errors.Join(s.out.Close(), s.deps.Store.Flush(last)); err != nil {
		s.deps.Logger.Warn("stopped before the last position was stored; what follows it will be sent again", zap.Error(err))
	}
}

// store returns when a state is durable, and all that was appended before it.
func (s *session) store(ctx context.Context, state event.State) error {
	return errors.Join(s.out.Commit(ctx, state), s.out.Flush(ctx), s.deps.Store.Flush(ctx))
}
