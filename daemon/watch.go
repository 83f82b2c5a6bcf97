package daemon

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/configfile"
	"cdcd/internal/base/panics"
	"cdcd/offsets"
	"cdcd/retry"
)

const (
	// watchInterval is the time between two polls of the connectors directory.
	watchInterval = 2 * time.Second
	// retryPolls is the number of polls after which pending files are tried again.
	retryPolls = 5
	// removalPolls is the number of polls for which a file must be missing before its connector
	// is deleted.
	removalPolls = 5
	// reloadTimeout limits one attempt to submit the files.
	reloadTimeout = 30 * time.Second
)

// watcher implements connectors.watch. It repeats the submission of startup when the files
// change, and deletes the connectors of removed files. One goroutine owns it.
//
// A change applies once two polls are equal, and a new value behind a reference is not a change. An
// unrecognized file delays all deletions, because it may be a damaged connector. A change through
// the REST API lasts until the file has a configuration that the connector has not had before.
type watcher struct {
	d          *Daemon
	settings   Settings
	submission submission

	lastScan directoryScan          // may contain half-written files
	settled  directoryScan          // the last scan that equalled its predecessor
	files    []configfile.Connector // the valid files of settled
	waiting  rejectedFiles          // valid files that the cluster has not stored
	removals map[string]*removal

	polls, lastReload int
	dirty             bool // settled has not been submitted
	failing           bool // the last reload failed, and that was logged
}

// removal describes a connector whose file is missing.
type removal struct {
	since    int    // the poll that found the file missing
	revision uint64 // the connector's revision at that time
	logged   bool   // the reason for a delay was logged
}

// newWatcher returns a watcher that continues after the submission at startup.
func newWatcher(d *Daemon, settings Settings, s submission) *watcher {
	s.reloading = true
	return &watcher{
		d: d, settings: settings, submission: s, lastScan: settings.scan, settled: settings.scan,
		files: settings.files, removals: map[string]*removal{},
		dirty: true, // files may have been removed while the node was down
	}
}

func (w *watcher) run(ctx context.Context) {
	for retry.Sleep(ctx, w.settings.watchInterval) == nil {
		w.poll(ctx)
	}
}

// poll reads the directory, and submits the files if they have changed or a retry is due.
func (w *watcher) poll(ctx context.Context) {
	w.polls++
	var scan directoryScan
	if panicked := panics.Catch(func() { scan = scanConnectors(w.settings.Config, w.settings.path) }); panicked != nil {
		scan.err = panicked
	}
	switch {
	case !scan.equal(w.lastScan):
		w.lastScan = scan // a writer may still be active
		return
	case !scan.equal(w.settled):
		w.acceptScan(scan)
	case w.polls-w.lastReload >= retryPolls && w.hasPendingFiles():
		w.validateFiles(zap.NewNop()) // a referenced secret may have appeared
	case !w.dirty:
		return
	}
	err := w.reload(ctx)
	if err != nil && !w.failing && ctx.Err() == nil {
		w.d.log.Warn("cannot submit the connector files to the cluster; retrying", zap.Error(err))
	}
	w.lastReload, w.dirty, w.failing = w.polls, err != nil, err != nil
}

func (w *watcher) hasPendingFiles() bool {
	return len(w.waiting)+len(w.removals)+len(w.submission.rejected) > 0 || slices.ContainsFunc(w.files, w.submission.isReplacedByFile)
}

// acceptScan makes a scan the one that this node submits and shows to other nodes.
func (w *watcher) acceptScan(scan directoryScan) {
	log := w.d.log
	if scan.err != nil {
		log.Error("cannot read the connectors directory; the connectors are unchanged", zap.Error(scan.err))
	}
	if scan.empty && len(w.files) > 0 {
		log.Warn("the connectors directory is empty, so the connectors are unchanged; check its mount, or create a file such as .keep in it to confirm their deletion")
	}
	w.settings.Config.Connectors.logSkipped(log, slices.DeleteFunc(slices.Clone(scan.skipped), func(name string) bool {
		return slices.Contains(w.settled.skipped, name)
	}))
	maps.DeleteFunc(w.removals, func(name string, _ *removal) bool { return !scan.lacks(name) })
	w.settled = scan
	w.d.runner.watchedFiles.Store(&scan)
	w.validateFiles(log)
}

// validateFiles checks the files that are not known to be valid, and reports the invalid ones.
// log receives only the warnings; a new error is always logged.
func (w *watcher) validateFiles(log *zap.Logger) {
	storeUnavailable := false
	files, rejected := w.settled.validate(func(f configfile.Connector) error {
		if containsFile(w.files, f) {
			return nil
		}
		return w.settings.checkFile(f, &storeUnavailable, log)
	})
	rejected.without(w.submission.rejected).logErrors(w.d.log)
	if err := w.settled.err; err != nil {
		rejected = rejected.add(configfile.Connector{Path: w.settings.Config.Connectors.Directory}, err)
	}
	w.files = files
	w.submission.rejected = rejected
	w.d.rejected.Store(&rejected)
}

// reload submits the valid files, and deletes the connectors of removed files.
func (w *watcher) reload(ctx context.Context) error {
	if w.settled.err != nil {
		return nil
	}
	// Do not wait for a leader here, because the files may change again in the meantime.
	if err := w.d.node.Ready(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()
	if err := w.d.node.Sync(ctx); err != nil {
		return err
	}
	w.submission.peers = &filePeers{runner: w.d.runner}
	var checks sync.WaitGroup
	defer checks.Wait()
	waiting, err := w.submission.submitFiles(ctx, w.files, &checks)
	if err != nil {
		return err
	}
	if err := w.d.node.Sync(ctx); err != nil { // a released connector must find its new configuration
		return err
	}
	w.setWaiting(waiting)
	return w.applyRemovals(ctx)
}

func (w *watcher) setWaiting(waiting rejectedFiles) {
	waiting.without(w.waiting).logWaiting(w.d.log)
	w.waiting = waiting
	w.d.reportWaiting(waiting)
}

// applyRemovals handles the files that this node has submitted and no longer has.
func (w *watcher) applyRemovals(ctx context.Context) error {
	submitted, err := readSubmitted(w.d.dataDir)
	if err != nil {
		return err
	}
	for name, config := range submitted {
		if !w.settled.lacks(name) {
			continue
		}
		r := w.removals[name]
		if r == nil {
			r = &removal{since: w.polls}
			w.d.node.Read(func(s *offsets.State) { r.revision = s.Revision(name) })
			w.removals[name] = r
		}
		if w.polls-r.since < removalPolls {
			continue
		}
		if err := w.deleteConnector(ctx, name, config, r.revision); err != nil {
			r.logDelay(w.d.log, name, err)
			continue
		}
		delete(submitted, name)
		if err := writeSubmitted(w.d.dataDir, submitted); err != nil {
			return err
		}
		delete(w.removals, name)
	}
	return nil
}

func (r *removal) logDelay(log *zap.Logger, name string, err error) {
	switch {
	case r.logged:
	case errors.Is(err, errFilesDiffer):
		rejectedFiles{{connector: name, err: err}}.logWaiting(log)
	default:
		log.Warn("cannot delete the connector of a removed file", zap.String("connector", name), zap.Error(err))
	}
	r.logged = true
}

// deleteConnector deletes the connector of a removed file, unless the REST API has changed it.
// submitted is the file's last configuration, and revision is the connector's at the removal.
func (w *watcher) deleteConnector(ctx context.Context, name string, submitted []byte, revision uint64) error {
	var stored []byte
	var origin string
	var current uint64
	w.d.node.Read(func(s *offsets.State) {
		stored, origin, current = s.Config(name), s.File(name).Name, s.Revision(name)
	})
	log := w.d.log.With(zap.String("connector", name))
	switch {
	case stored == nil:
		return nil
	case origin == "" && (current != revision || !w.submission.equalConfigs(name, submitted, stored)):
		log.Warn("keeping the connector of a removed file, because it was changed through the REST API; to delete it, run cdcd connectors delete")
		return nil
	}
	if err := w.submission.peers.confirm(ctx, name, fileState{Watching: true, Absent: true}, true); err != nil {
		return err
	}
	if err := w.d.node.DeleteIfUnchanged(ctx, name, current); err != nil {
		return err
	}
	log.Info("deleted the connector of a removed file; its position is kept")
	return nil
}
