package archiver

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/internal/server/monitor"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/source"
)

const (
	pollInterval = 200 * time.Millisecond // between reads of this node's raft state
	raftTimeout  = 15 * time.Second
	flushTimeout = 5 * time.Second // for the last upload of a chain

	defaultCheckTimeout = 2 * time.Second // see fallback.Archive.UploadWait
)

// Config is the part of a connector's configuration that the archiver needs.
type Config struct {
	monitor.Config

	Archive  archive.Config
	Origin   archive.Origin // only the table filter is set
	Sources  Sources
	Revision uint64
	DataDir  string // node.data, where the archiver records the stores that it has used; may be ""
	// Tables returns the captured tables of the schema history. It may be nil.
	Tables func(context.Context) ([]schema.ID, error)
	// MarkUnverified leaves all outputs of the connector unverified. It may be nil.
	MarkUnverified func(ctx context.Context, cause string) error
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
		c.Source.Address() == old.Source.Address() && slices.Equal(c.Archive.Keys, old.Archive.Keys) &&
		c.Archive.Store.URL == old.Archive.Store.URL && c.Archive.Store.Endpoint == old.Archive.Store.Endpoint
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
	errReconfigured restartError = "the connector was restarted or reconfigured"
	errNotOwner     restartError = "this node no longer archives the connector's binlog"
	errPurging      restartError = "the server purged binlog files while the archiver inspected them"
)

// Archiver archives the binlog of one connector.
type Archiver struct {
	connector Connector
	log       *zap.Logger
	tracker   tracker
	diskSpace func(dir string) (free, total uint64, err error)
	diskCalls map[string]chan diskUsage // the unfinished call of diskSpace for each directory

	checkTimeout time.Duration // for the inspection before an upload

	// These fields change only between chains.
	cfg     *Config
	archive *archive.Archive
	refused map[string]bool // the start positions whose dump failed with binlog.ErrPurged

	// A chain sets these fields for the next attempt.
	preferred    source.Endpoint // the server that is ahead of a stalled one
	avoided      source.Endpoint // the server that could not send its binlog
	skipToNeeded bool            // the transaction after the head does not fit, and is not needed

	archived sync.Map    // the results of hasArchived, by endpoint
	hasDoubt atomic.Bool // the use of a server that omits captured tables has yet to be reported

	listed chan listedStore // passes the result of a listing to watchStores

	listing sync.Mutex              // serializes listing and deleting
	backlog atomic.Pointer[backlog] // nil without one; written with listing held
}

// New returns an archiver that has not started.
func New(c Connector, log *zap.Logger) *Archiver {
	a := &Archiver{connector: c, log: log, diskSpace: diskSpace, diskCalls: map[string]chan diskUsage{}, refused: map[string]bool{}, listed: make(chan listedStore, 1)}
	a.checkTimeout = defaultCheckTimeout
	a.tracker = tracker{log: log, started: time.Now(), status: Status{State: Starting}, logged: map[string]loggedText{}}
	return a
}

// Run archives until ctx ends, and then stores the complete transactions that it has buffered.
// It retries after every error.
func (a *Archiver) Run(ctx context.Context) {
	defer a.closeArchive()
	a.tracker.task, a.tracker.expiry = stall.New(ctx, stall.Archiver, ""), stall.New(ctx, stall.Archiver, "")
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { _ = a.catchPanic(ctx, a.watchStores) }) // catchPanic logs the only possible error
	failures := failureCounts{}
	for ctx.Err() == nil {
		revision := a.connector.Stored().Revision
		a.tracker.task.Wait(errNoProgress)
		err := a.catchPanic(ctx, a.attempt)
		if ctx.Err() != nil {
			return
		}
		healthy, uploaded := a.tracker.endAttempt()
		state, delay := failures.add(err, healthy, uploaded)
		if reason, ok := errors.AsType[restartError](err); ok {
			a.log.Info("the binlog archiver restarts", zap.String("reason", string(reason)))
		} else if err != nil {
			a.tracker.fail(state, err)
		} else { // there is nothing to archive
			a.tracker.task.Done()
		}
		if sleepUnless(ctx, delay, pollInterval, func() bool { return a.connector.Stored().Revision != revision }) {
			clear(failures)
		}
	}
}

// sleepUnless waits for d, and reports whether changed ended the wait early. Its polls are aligned
// with the clock, so that a node's archivers share their wake-ups.
func sleepUnless(ctx context.Context, d, poll time.Duration, changed func() bool) bool {
	for until := time.Now().Add(d); time.Now().Before(until) && retry.Sleep(ctx, poll-time.Duration(time.Now().UnixNano())%poll) == nil; {
		if changed() {
			return true
		}
	}
	return false
}

func (a *Archiver) catchPanic(ctx context.Context, f func(context.Context) error) (err error) {
	if panicked := panics.Catch(func() { err = f(ctx) }); panicked != nil {
		a.logPanic(panicked)
		return panicked
	}
	return err
}

func (a *Archiver) logPanic(p *panics.Error) {
	a.log.Error("the binlog archiver panicked", zap.Error(p), zap.String("stack", p.Stack))
}

// attempt writes one chain. It returns nil if there is nothing to archive.
func (a *Archiver) attempt(ctx context.Context) error {
	if _, err := a.confirm(ctx); err != nil {
		return err
	}
	if enabled, err := a.configure(ctx); !enabled || err != nil {
		return err
	}
	servers, dialErr := a.dialServers(ctx)
	defer servers.close()
	if dialErr != nil && !a.listingDue() {
		return errors.Join(dialErr, a.deleteBacklog(ctx))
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
		a.avoided = c.start.server.Endpoint
	}
	if errors.Is(err, binlog.ErrPurged) {
		a.refused[c.start.key()] = true
	}
	if errors.Is(err, binlog.ErrServerID) {
		err = fmt.Errorf("the archiver's dump with cdcd.archive.server.id=%d ended: %w", a.cfg.Archive.ServerID, err)
	}
	return err
}

var errUnconfirmed = problem.New("archive.no-leader", "the archiver cannot reach the cluster's leader; check cdcd cluster status")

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

// configure reads the configuration and opens the archive. It keeps an open archive with the same
// settings, because that caches headers.
func (a *Archiver) configure(ctx context.Context) (enabled bool, _ error) {
	cfg, err := a.connector.Config(true)
	a.tracker.update(func(t *tracker) { t.disabled = cfg == nil && err == nil })
	if cfg == nil {
		return false, err
	}
	old := a.cfg
	a.cfg = cfg
	// A key file may have been restored since it was read.
	if a.archive != nil && cfg.Archive.KeyFile == "" && reflect.DeepEqual(old.Archive, cfg.Archive) {
		return true, nil
	}
	a.closeArchive()
	a.archive, err = archive.Open(ctx, cfg.Archive)
	return true, err
}

func (a *Archiver) closeArchive() {
	if a.archive != nil {
		_ = a.archive.Close() // it only releases idle connections
		a.archive = nil
	}
}
