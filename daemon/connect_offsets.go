package daemon

import (
	"context"
	"errors"
	"fmt"

	"cdcd/api/connect"
	"cdcd/binlog"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/source"
)

// loadConfig parses a connector's stored configuration, as its next start would.
func (c connectWorker) loadConfig(ctx context.Context, name string) (config.Config, error) {
	all, err := c.Settings(ctx, name)
	if err != nil {
		return config.Config{}, err
	}
	s, known := all[name]
	if !known {
		return config.Config{}, fmt.Errorf("%w: %s", offsets.ErrUnknownConnector, name)
	}
	cfg, _, err := withoutSinkCheck(c.settings.worker()).ParseConfig(name, s.Config)
	return cfg, err
}

// Place returns the connector's binlog position as stored in raft. While the connector runs,
// this is about a second behind the position committed to Kafka. For a paused or stopped
// connector it is the final position.
//
// Debezium's offset format requires a binlog file name even with GTIDs. If the position has
// none, Place uses the database server's current binlog file, provided that the server is
// reachable.
func (c connectWorker) Place(ctx context.Context, name string) (*connect.Place, error) {
	if err := c.awaitStopped(ctx, name); err != nil {
		return nil, wrapUnavailable(err)
	}
	stored, err := c.offsetStore(name).Load(ctx)
	if err != nil || stored.Offset.Position.IsZero() {
		return nil, wrapUnavailable(err)
	}
	state := stored.Offset
	at := &connect.Place{File: state.Position.File, Pos: state.Position.Offset}
	if set := state.Position.GTIDs; set != nil {
		at.GTIDs = set.String()
	}
	if !state.Snapshot.IsComplete() {
		at.Snapshot = "INITIAL"
	}
	if at.File == "" {
		at.File, at.Pos = c.currentBinlogFile(ctx, name, state.Position.Server), firstEventOffset
	}
	return at, nil
}

// awaitStopped waits until a paused or stopped connector has flushed its pending records.
func (c connectWorker) awaitStopped(ctx context.Context, name string) error {
	v, err := c.cluster.LeaderView(ctx)
	if err != nil || v.Connectors[name].Target == offsets.Running.String() {
		return err
	}
	if err := c.awaitEnded(ctx, name); !errors.Is(err, errStopFirst) {
		return err
	}
	return nil // it was resumed
}

// firstEventOffset is the offset of the first event in a binlog file.
const firstEventOffset = 4

// currentBinlogFile returns the current binlog file of a connector's server, or "" on any
// error.
func (c connectWorker) currentBinlogFile(ctx context.Context, name, serverID string) string {
	cfg, err := c.loadConfig(ctx, name)
	if err != nil {
		return ""
	}
	login, err := cfg.Source().Choose(ctx, serverID)
	if err != nil {
		return ""
	}
	server, err := source.Dial(ctx, login)
	if err != nil {
		return ""
	}
	defer server.Close()
	info, err := server.Inspect(ctx)
	if err != nil {
		return ""
	}
	return info.Position.File
}

// Move sets the position from which a connector resumes, like cdcd offsets reset.
func (c connectWorker) Move(ctx context.Context, name string, to connector.Target) error {
	_, err := c.MoveAndDescribe(ctx, name, to)
	return err
}

// MoveAndDescribe is like Move, but also returns [connector.ResetPlan.Summary].
func (c connectWorker) MoveAndDescribe(ctx context.Context, name string, to connector.Target) (string, error) {
	h, err := c.openStopped(ctx, name)
	if err != nil {
		return "", err
	}
	plan, err := h.Plan(ctx, to)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, editTimeout)
		defer cancel()
		err = wrapUnavailable(h.Apply(ctx, plan))
	}
	if errors.Is(err, source.ErrNoPlace) || errors.Is(err, binlog.ErrBadGTID) || errors.Is(err, connector.ErrNoReset) {
		return "", connect.ProblemOf(400, problem.Explain(err, name))
	}
	return plan.Summary, err
}

// editTimeout limits the steps before and after a binlog search, which may take much longer.
const editTimeout = 2 * raftTimeout

// openStopped waits for a stopped connector to exit, and loads its offsets.
func (c connectWorker) openStopped(ctx context.Context, name string) (*StoredConnector, error) {
	ctx, cancel := context.WithTimeout(ctx, editTimeout)
	defer cancel()
	h, err := c.newStored(ctx, name)
	if err != nil {
		return nil, err
	}
	err = h.loadStopped(ctx, c.Admin)
	h.store = c.node.Store(name, h.generation) // raft rejects its session once the connector is assigned again
	return h, wrapUnavailable(err)
}

// newStored returns a connector whose offsets are not loaded yet.
func (c connectWorker) newStored(ctx context.Context, name string) (*StoredConnector, error) {
	cfg, err := c.loadConfig(ctx, name)
	return &StoredConnector{store: c.offsetStore(name), config: cfg, settings: c.settings}, err
}

// offsetStore returns a store for the connector's offsets in raft. The store is bound to the
// connector's current assignment to a node (its generation).
func (c connectWorker) offsetStore(name string) offsetStore {
	var generation offsets.Generation
	c.node.Read(func(s *offsets.State) { generation = s.Generation(name) })
	return c.node.Store(name, generation)
}
