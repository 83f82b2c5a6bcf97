package prune

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/archive/archiver"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/position"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/source"
)

const (
	firstDelay = time.Second
	interval   = time.Hour
	// maxOutage is how long pruning waits for a listed server. A later rewind on it may then be refused.
	maxOutage = time.Hour
)

// Pruner prunes the history of a running connector.
type Pruner struct {
	History
	Marks   *mark.Recorder
	Logger  *zap.Logger
	Tables  int            // the number of definitions at the start of the session
	Version schema.Version // the stored version at the start of the session
	DataDir string         // node.data; may be ""
	CopyDue bool           // the state topic may have entries that raft has pruned

	// LoadState returns a state that no stored state precedes, or the zero State.
	LoadState func(context.Context) (event.State, error)
	// LoadConfig returns the configuration with the server list and the current credentials.
	LoadConfig func() (config.Config, error)
	// ReplaceCopy replaces the entries up to a version in the state topic.
	ReplaceCopy func(ctx context.Context, upTo schema.Version, tables []*schema.Table) error

	task        *stall.Task
	unreachable map[source.Endpoint]time.Time // since when each listed server has failed
}

// Run prunes soon after the start and then every hour, until ctx ends. It retries a failure sooner.
func (p *Pruner) Run(ctx context.Context) {
	p.task = stall.New(ctx, stall.Pruning, "")
	backoff, failures := retry.Backoff{Min: 10 * time.Second, Max: 10 * time.Minute}, 0
	for delay := firstDelay; retry.Sleep(ctx, delay) == nil; {
		err := p.runOnce(ctx)
		p.task.Report(err)
		if err == nil || ctx.Err() != nil {
			failures, delay = 0, interval
			continue
		}
		failures++
		delay = backoff.Delay(failures)
		p.Logger.Warn("cannot prune the schema history; retrying", zap.Error(err))
	}
}

func (p *Pruner) runOnce(ctx context.Context) error {
	if !p.Marks.IsDurable() { // the cluster is below level 4
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	state, err := p.LoadState(ctx)
	// The session reports an unavailable cluster. A split transaction may have added a version after the position.
	if due := err == nil && state.Split == nil && state.Schema >= schema.Version(p.Tables+minVersions); !due {
		return nil
	}
	err = p.raiseFloor(ctx, state)
	return errors.Join(err, p.reconcileCopy(ctx, max(state.Schema, p.Version)))
}

// raiseFloor adds a checkpoint, and prunes raft up to the newest expired one.
func (p *Pruner) raiseFloor(ctx context.Context, state event.State) error {
	// A prepared XA branch needs no older version, because it is read again with the current definitions.
	at := state.Position
	at.Prepared, at.Fingerprint = nil, ""
	noted := progress(note.SchemaCheckpoints.Get(p.Marks))
	noted.add(note.Checkpoint{Version: state.Schema, Position: at})
	noted.store(p.Marks)
	if len(noted.Checkpoints) == 0 {
		return nil
	}
	retained, err := p.listRetained(ctx)
	if err != nil || !noted.expire(retained) {
		return err
	}
	if err := p.pruneRaft(ctx, noted.Expired); err != nil {
		return err
	}
	noted.store(p.Marks)
	return nil
}

// pruneRaft prunes raft and the recorder.
func (p *Pruner) pruneRaft(ctx context.Context, floor schema.Version) error {
	before, after, err := p.prune(ctx, floor, 0)
	if err != nil || Floor(after) == 0 {
		return err
	}
	forgotten := map[schema.ID]bool{}
	for _, t := range before {
		forgotten[t.ID] = true
	}
	for _, t := range after {
		delete(forgotten, t.ID)
	}
	p.Marks.ForgetDropped(forgotten)
	p.CopyDue = true
	p.Logger.Info("pruned the schema history", zap.Uint64("version", uint64(Floor(after))), zap.Int("deleted", len(before)-len(after)), zap.Int("kept", len(after)))
	return nil
}

// reconcileCopy makes the state topic equal raft up to a committed version. Raft's floor is not enough,
// because the topic's is higher after a restore of raft.
func (p *Pruner) reconcileCopy(ctx context.Context, upTo schema.Version) error {
	if !p.CopyDue {
		return nil
	}
	history, err := p.Store.Tables(ctx, math.MaxInt64)
	if err != nil {
		return err
	}
	history, _ = split(history, upTo)
	err = p.ReplaceCopy(ctx, upTo, history)
	p.CopyDue = err != nil
	return err
}

// listRetained returns the binlog of each listed server, and the ranges of the archive. The archive
// comes last, because a transaction can move there from a server.
func (p *Pruner) listRetained(ctx context.Context) (spans []span, _ error) {
	cfg, err := p.LoadConfig()
	if err != nil {
		return nil, err
	}
	p.task.Wait(source.ErrNoResponse)
	if spans, err = p.listBinlogs(ctx, cfg); err != nil {
		return nil, err
	}
	p.task.Wait(errNoProgress)
	if cfg.Archive == nil {
		return spans, nil
	}
	archived, err := listArchived(ctx, p.DataDir, *cfg.Archive)
	return append(spans, archived...), err
}

var errNoProgress = problem.New("history.prune", "it waits for the archive's store, the cluster or the state topic")

// listBinlogs omits the servers that have failed for maxOutage, provided that another one responds.
func (p *Pruner) listBinlogs(ctx context.Context, cfg config.Config) (spans []span, _ error) {
	servers := cmp.Or(cfg.Servers, &source.ServerList{Endpoints: []source.Endpoint{{Host: cfg.Host, Port: cfg.Port}}})
	var recent, last error
	unreachable := map[source.Endpoint]time.Time{}
	for _, e := range servers.Endpoints {
		s, err := inspectBinlog(ctx, cfg.Source().At(e), cfg.Flavor)
		if err == nil {
			spans = append(spans, s)
			continue
		}
		last, unreachable[e] = fmt.Errorf("inspect the binlog of %s: %w", e, err), cmp.Or(p.unreachable[e], time.Now())
		if time.Since(unreachable[e]) < maxOutage {
			recent = last
		}
	}
	p.unreachable = unreachable
	if len(spans) == 0 {
		return nil, last
	}
	return spans, recent
}

func inspectBinlog(ctx context.Context, login source.Config, flavor event.Flavor) (span, error) {
	srv, err := source.Dial(ctx, login)
	if err != nil {
		return span{}, err
	}
	defer func() { _ = srv.Quit() }()
	facts, err := binlog.Inspect(ctx, srv.Query, flavor, position.Files)
	return span{facts.Oldest, facts.End}, err
}

// listArchived fails if a corrected configuration or an upgrade could reveal more ranges.
func listArchived(ctx context.Context, dataDir string, cfg archive.Config) (spans []span, _ error) {
	if moved := archiver.FindAbandoned(ctx, dataDir, cfg); len(moved) > 0 {
		return nil, errors.New(moved[0].Text)
	}
	a, err := archive.Open(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer a.Close()
	catalog, err := a.List(ctx)
	if err != nil {
		return nil, err
	}
	if err := catalog.CheckSupported(); err != nil {
		return nil, err
	}
	if len(catalog.Ranges()) == 0 {
		return nil, problem.New("history.prune", "the binlog archive has no readable range; check cdcd.archive.store.url")
	}
	for _, r := range catalog.Ranges() {
		start, err1 := position.Parse(r.First.Start)
		end, err2 := position.Parse(r.Last.End)
		spans, err = append(spans, span{start, end}), errors.Join(err, err1, err2)
	}
	return spans, err
}
