package daemon

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/internal/prune"
	"cdcd/offsets"
	"cdcd/retry"
)

// deletedInterval is how often the leader looks for deleted connectors.
const deletedInterval = 5 * time.Second

// watchDeleted prunes the schema history of each deleted connector once, while this node leads.
func (r *runner) watchDeleted(ctx context.Context) {
	type attempt struct {
		session offsets.SessionID
		commit  uint64 // the last owner may still store a later state
	}
	done := map[string]attempt{}
	for retry.Sleep(ctx, deletedInterval) == nil {
		for session, state := range r.listDeleted() {
			if a := (attempt{session.ID, state.N}); done[session.Connector] != a && r.pruneDeleted(ctx, session, state) {
				done[session.Connector] = a
			}
		}
	}
}

// pruneDeleted returns false if it must be repeated.
func (r *runner) pruneDeleted(ctx context.Context, session offsets.Session, state offsets.Offset) (done bool) {
	name, done := session.Connector, true
	history := prune.History{Connector: name, Store: raftStore{r.node.Store(name, 0), &r.tables}, Key: r.key}
	_ = catchPanic(r.log, name, func() { // logs a timeout in a pattern of the lists
		switch deleted, err := history.PruneDeleted(ctx, state, session.ID); {
		case ctx.Err() != nil, errors.Is(err, connector.ErrUnavailable), errors.Is(err, offsets.ErrStaleSession):
			done = false
		case err != nil:
			r.log.Warn("cannot prune the schema history of a deleted connector", zap.String("connector", name), zap.Error(err))
		case deleted > 0:
			r.log.Info("pruned the schema history of a deleted connector", zap.String("connector", name), zap.Int("deleted", deleted))
		}
	})
	return done
}

// listDeleted returns the last session and state of the deleted connectors that this node may prune.
func (r *runner) listDeleted() map[offsets.Session]offsets.Offset {
	self, deleted := r.node.Status(), map[offsets.Session]offsets.Offset{}
	r.node.Read(func(s *offsets.State) {
		if self.Leader != self.Node || s.Level() < offsets.Level4 {
			return
		}
		for _, name := range s.Connectors() {
			if s.Config(name) == nil && s.NewestTable(name) > 0 {
				deleted[s.Session(name)] = s.Offset(name)
			}
		}
	})
	return deleted
}
