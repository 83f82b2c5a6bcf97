package simulation

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cdcd/connector"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
	"cdcd/schema"
)

// mirrorDelay is how long a committed state waits before it is copied to raft.
const mirrorDelay = time.Second

// store implements [connector.Store] for one assignment of the connector, or for one command.
type store struct {
	raft       *raft
	node       string
	generation offsets.Generation
	crashed    *atomic.Bool
	// onSession, if set, is called for each new session. Its result receives the states that raft stores.
	onSession func(stored event.State) func(event.State)
	commits   *commitMonitor // nil for a command

	mu       sync.Mutex
	session  offsets.SessionID
	onStored func(event.State)
	pending  *event.State
	rejected error
	pullEnds mark.PullEnds
}

// call runs f at the leader. A fault during the response leaves the outcome unknown.
func (s *store) call(ctx context.Context, f func() error) error {
	travel := func() error {
		if err := s.raft.travel(ctx); err != nil || !s.crashed.Load() {
			return err
		}
		return connector.ErrUnavailable
	}
	if err := travel(); err != nil {
		return err
	}
	s.mu.Lock()
	err := f()
	s.mu.Unlock()
	return cmp.Or(travel(), err)
}

func (s *store) Cluster() string      { return clusterName }
func (s *store) Level() offsets.Level { return s.raft.level() }

func (s *store) Confirm(ctx context.Context) error {
	return s.call(ctx, func() error {
		return read(s.raft, func(state *offsets.State) error { return state.Owns(s.node, connectorName, s.generation) })
	})
}

func (s *store) Session(ctx context.Context, p connector.Producer, above uint64) (id uint64, err error) {
	err = s.call(ctx, func() error {
		id = max(s.raft.stored().Session, above) + 1
		err := s.raft.apply(offsets.Session{Connector: connectorName, ID: offsets.SessionID(id), Generation: s.generation, Node: s.node, Producer: offsets.Producer(p)})
		if err != nil {
			return err
		}
		s.session, s.pending, s.rejected = offsets.SessionID(id), nil, nil
		if s.onSession != nil {
			s.onStored = s.onSession(s.raft.stored().State)
			s.commits.previous = event.Position{} // its first commit has the position at which it starts
		}
		return nil
	})
	return id, err
}

func (s *store) Load(ctx context.Context) (stored connector.Stored, err error) {
	err = s.call(ctx, func() error {
		stored = s.raft.stored()
		return nil
	})
	return stored, err
}

func (s *store) Mirror(state event.State) {
	if !s.crashed.Load() {
		s.commits.onCommit(state)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pending == nil {
		time.AfterFunc(mirrorDelay, func() { _ = s.Flush(context.Background()) })
	}
	s.pending = &state
}

func (s *store) MirrorEnds(pull mark.PullEnds) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pullEnds = pull
}

func (s *store) Flush(ctx context.Context) error {
	for {
		err := s.call(ctx, s.sendPendingLocked)
		if !errors.Is(err, connector.ErrUnavailable) || s.crashed.Load() || ctx.Err() != nil {
			return err
		}
		virtual.Sleep(200 * time.Millisecond)
	}
}

func (s *store) sendPendingLocked() error {
	if s.pending == nil {
		return s.rejected
	}
	ends, onStored := map[string]string(nil), func() {}
	if s.pullEnds != nil && s.StoresMarks() {
		ends, onStored = s.pullEnds(mark.MaxEndsBytes)
	}
	projected, err := offsets.Project(*s.pending, s.Level())
	if err == nil {
		err = s.raft.apply(offsets.Mirror{Entries: []offsets.Entry{{Connector: connectorName, Session: s.session, Offset: projected, Ends: ends}}})
	}
	if err == nil {
		onStored()
		s.onStored(*s.pending)
	}
	s.pending, s.rejected = nil, cmp.Or(err, s.rejected)
	return s.rejected
}

func (s *store) PutTables(ctx context.Context, tables []*schema.Table) error {
	if len(tables) == 0 {
		return nil
	}
	var encoded []offsets.Table
	for _, t := range tables {
		definition := must(connector.EncodeTable(t))
		s.raft.inspectTable(t, definition)
		encoded = append(encoded, offsets.Table{Version: offsets.TableVersion(t.Version), Hash: offsets.HashOf(definition), Definition: definition})
	}
	slices.SortStableFunc(encoded, func(a, b offsets.Table) int { return cmp.Compare(a.Version, b.Version) })
	return s.call(ctx, func() error {
		return s.raft.apply(offsets.PutTables{Connector: connectorName, Session: s.session, Tables: encoded})
	})
}

func (s *store) Tables(ctx context.Context, v schema.Version) (tables []*schema.Table, err error) {
	err = s.call(ctx, func() (err error) {
		if s.raft.stored().Tables > v {
			err = s.raft.apply(offsets.Truncate{Connector: connectorName, Session: s.session, Version: offsets.TableVersion(v)})
		}
		tables = s.raft.history()
		return err
	})
	return tables, err
}

func (s *store) StoresMarks() bool { return s.Level() >= offsets.Level4 }

func (s *store) LoadMarks(ctx context.Context) (marks mark.Set, err error) {
	err = s.call(ctx, func() error {
		marks = read(s.raft, func(state *offsets.State) mark.Set { return state.Marks(connectorName).Clone() })
		return nil
	})
	return marks, err
}

func (s *store) UpdateMarks(ctx context.Context, u mark.Update) error {
	return s.call(ctx, func() (err error) {
		for _, part := range u.Split() {
			err = errors.Join(err, s.raft.apply(offsets.UpdateMarks{Connector: connectorName, Update: part, Session: s.session}))
		}
		return err
	})
}

// edit is the result of an operator's command.
type edit struct {
	plan    connector.ResetPlan
	marks   mark.Update
	skipped stamp // see declareMove
}

// edit makes the writes of storePlan in package daemon.
func (s *store) edit(ctx context.Context, e edit, above uint64) error {
	if _, err := s.Session(ctx, connector.NoProducer, above); err != nil {
		return err
	}
	if e.plan.Committed != 0 {
		if _, err := s.Tables(ctx, e.plan.Committed); err != nil {
			return err
		}
	}
	if err := s.PutTables(ctx, e.plan.Tables); err != nil {
		return err
	}
	if e.marks.Len() > 0 && s.StoresMarks() {
		if err := s.UpdateMarks(ctx, e.marks); err != nil {
			return err
		}
	}
	projected, err := offsets.Project(e.plan.State, s.Level())
	if err != nil {
		return err
	}
	return s.call(ctx, func() error {
		return s.raft.apply(offsets.Reset{Connector: connectorName, Session: s.session, Offset: projected})
	})
}
