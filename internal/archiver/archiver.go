package archiver

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/monitor"
	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/source"
)

const (
	pollInterval = 200 * time.Millisecond // between reads of this node's raft state
	raftTimeout  = 15 * time.Second
	flushTimeout = 5 * time.Second // for the last upload of a chain
)

// Config is the part of a connector's configuration that the archiver needs.
type Config struct {
	monitor.Config

	Archive  archive.Config
	Origin   archive.Origin // only the table filter is set
	Sources  Sources
	Revision uint64
}

// Sources applies gtid.source.*. The Sources of connector/config implement it.
type Sources interface {
	Allows(source string) bool
	Published() func(source string) bool
}

// continues reports whether a chain that began with old may continue with c. Without a new
// revision, only the values of ${...} references can differ.
func (c *Config) continues(old *Config) bool {
	return c != nil && c.Revision == old.Revision && c.Origin == old.Origin &&
		c.Source.Address() == old.Source.Address() && slices.Equal(c.Archive.Keys, old.Archive.Keys)
}

// Connector provides a connector's state in raft. Its methods are called concurrently.
type Connector interface {
	// Config returns the current configuration, or nil if there is nothing to archive. If refresh
	// is true, it must resolve ${...} references again.
	Config(refresh bool) (*Config, error)
	// Stored returns this node's copy of the state.
	Stored() Stored
	// Sync waits until that copy contains every change that was committed before the call.
	Sync(ctx context.Context) error
}

// Stored is a connector's state in raft.
type Stored struct {
	State    event.State
	Revision uint64 // the configuration's revision
	Owned    bool   // this node is to run the archiver
}

// restartError ends a chain for a reason that is not a failure.
type restartError string

func (e restartError) Error() string { return string(e) }

const (
	errReconfigured restartError = "the configuration has changed"
	errNotOwner     restartError = "this node no longer archives the connector's binlog"
)

// Archiver archives the binlog of one connector.
type Archiver struct {
	connector Connector
	log       *zap.Logger
	tracker   tracker
	diskSpace func(dir string) (free, total uint64, err error)

	// These fields change only between chains.
	cfg     *Config
	archive *archive.Archive
	refused map[string]bool // the start positions whose dump failed with binlog.ErrPurged

	// A chain sets these fields for the next attempt.
	preferred    source.Endpoint // the server that is ahead of a stalled one
	avoided      source.Endpoint // the server that could not send its binlog
	skipToNeeded bool            // the transaction after the head does not fit, and is not needed

	listing sync.Mutex // serializes listing and deleting
}

// New returns an archiver that has not started.
func New(c Connector, log *zap.Logger) *Archiver {
	a := &Archiver{connector: c, log: log, diskSpace: diskSpace, refused: map[string]bool{}}
	a.tracker = tracker{log: log, status: Status{State: Starting}, logged: map[string]loggedText{}}
	return a
}

// Run archives until ctx ends, and then stores the complete transactions that it has buffered.
// It retries after every error.
func (a *Archiver) Run(ctx context.Context) {
	defer a.closeArchive()
	for failures := 0; ctx.Err() == nil; failures++ {
		revision := a.connector.Stored().Revision
		var err error
		if panicked := panics.Catch(func() { err = a.attempt(ctx) }); panicked != nil {
			a.logPanic(panicked)
			err = panicked
		}
		if ctx.Err() != nil {
			return
		}
		healthy, uploaded := a.tracker.endAttempt()
		if healthy || errors.Is(err, errReconfigured) {
			failures = 0
		}
		state, maxDelay := classify(err, uploaded)
		if reason, ok := errors.AsType[restartError](err); ok {
			a.log.Info("the binlog archiver restarts", zap.String("reason", string(reason)))
		} else if err != nil {
			a.tracker.fail(state, err)
		}
		backoff := retry.Backoff{Min: pollInterval, Max: maxDelay}
		for until := time.Now().Add(backoff.Delay(failures + 1)); time.Now().Before(until) && retry.Sleep(ctx, pollInterval) == nil; {
			if a.connector.Stored().Revision != revision {
				failures = 0
				break
			}
		}
	}
}

// classify returns the state after an attempt, and the limit of the backoff. The limit is high if
// frequent attempts could lock the account, or fill the store with the same unfinished transaction.
func classify(err error, uploaded bool) (State, time.Duration) {
	state, maxDelay := Failed, time.Minute
	transient := []error{
		archive.ErrUnavailable, binlog.ErrMoved, binlog.ErrRefused, binlog.ErrServerID, binlog.ErrPurged,
		source.ErrRefused, source.ErrTimeout, context.DeadlineExceeded, errUnconfirmed, errReloading, errNotOwner,
	}
	if err != nil && (binlog.Retryable(err) || slices.ContainsFunc(transient, func(e error) bool { return errors.Is(err, e) })) {
		state, maxDelay = Retrying, 10*time.Second
	}
	if uploaded || err == nil || errors.Is(err, source.ErrAccess) || errors.Is(err, binlog.ErrLogin) {
		maxDelay = 10 * time.Minute
	}
	return state, maxDelay
}

func (a *Archiver) logPanic(p *panics.Error) {
	a.log.Error("the binlog archiver panicked", zap.Error(p), zap.String("stack", p.Stack))
}

// attempt writes one chain. It returns nil if there is nothing to archive.
func (a *Archiver) attempt(ctx context.Context) error {
	if _, err := a.confirm(ctx); err != nil {
		return err
	}
	cfg, err := a.connector.Config(true)
	a.tracker.update(func(t *tracker) { t.disabled = cfg == nil && err == nil })
	if cfg == nil {
		return err
	}
	if err := a.openArchive(ctx, cfg); err != nil {
		return err
	}
	servers, dialErr := dialServers(ctx, cfg)
	defer servers.close()
	if dialErr != nil && !a.listingDue() {
		return dialErr
	}
	v, err := a.list(ctx, 0) // retention and status do not depend on the server
	if err := errors.Join(dialErr, err); err != nil {
		return err
	}
	c, err := a.planChain(ctx, servers, v)
	if err != nil {
		return err
	}
	servers.close()
	err = c.run(ctx)
	a.avoided = source.Endpoint{}
	if errors.Is(err, binlog.ErrDump) || errors.Is(err, binlog.ErrLogin) {
		a.avoided = c.start.server.endpoint
	}
	if errors.Is(err, binlog.ErrPurged) {
		a.refused[c.start.key()] = true
	}
	if errors.Is(err, binlog.ErrServerID) {
		err = fmt.Errorf("the archiver's dump with cdcd.archive.server.id=%d ended: %w", cfg.Archive.ServerID, err)
	}
	return err
}

var errUnconfirmed = errors.New("the archiver cannot reach the cluster's leader")

func (a *Archiver) sync(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, raftTimeout)
	defer cancel()
	if err := a.connector.Sync(ctx); err != nil {
		return fmt.Errorf("%w: %w", errUnconfirmed, err)
	}
	return nil
}

// confirm verifies through raft that this node is the owner, and returns the current state.
func (a *Archiver) confirm(ctx context.Context) (event.State, error) {
	if err := a.sync(ctx); err != nil {
		return event.State{}, err
	}
	stored := a.connector.Stored()
	if !stored.Owned {
		return event.State{}, errNotOwner
	}
	return stored.State, nil
}

// openArchive keeps an open archive with the same settings, because it caches headers.
func (a *Archiver) openArchive(ctx context.Context, cfg *Config) (err error) {
	old := a.cfg
	a.cfg = cfg
	// A key file may have been restored since it was read.
	if a.archive != nil && cfg.Archive.KeyFile == "" && reflect.DeepEqual(old.Archive, cfg.Archive) {
		return nil
	}
	a.closeArchive()
	a.archive, err = archive.Open(ctx, cfg.Archive)
	return err
}

func (a *Archiver) closeArchive() {
	if a.archive != nil {
		_ = a.archive.Close() // it only releases idle connections
		a.archive = nil
	}
}
