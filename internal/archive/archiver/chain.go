package archiver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/retry"
)

// heartbeat is the interval at which an idle server confirms that the archiver has read everything.
const heartbeat = time.Second

// chain copies the output of one dump connection to the archive.
type chain struct {
	*Archiver

	start    *location
	writer   archive.WriterConfig
	last     *archive.Name   // the segment that the next upload continues, if any
	skipped  bool            // it starts after a transaction that did not fit
	view     view            // the last listing whose coverage was checked
	stopping <-chan struct{} // closed when the dump ends

	checked  atomic.Pointer[event.Position] // the end of the binlog at the last successful inspection
	unlogged atomic.Pointer[error]          // the server.ErrUnlogged of an inspection
	rejected atomic.Pointer[rejectedLogin]
}

// planChain chooses the server, start position and timeline of the next chain.
func (a *Archiver) planChain(ctx context.Context, all servers, v view) (*chain, error) {
	all, err := a.selectNodes(ctx, all, v.needed)
	if err != nil {
		return nil, err
	}
	all.sortByPreference(a.preferred, a.avoided, v.needed.Server)
	points := v.candidates(a.cfg.Origin)
	if a.skipToNeeded {
		points = append([]point{{Position: v.needed}}, points...)
	}
	start, err := a.chooseStart(ctx, all, points)
	if err != nil {
		return nil, err
	}
	s := start.server
	c := &chain{Archiver: a, start: start, writer: archive.WriterConfig{Number: v.nextNumber, Origin: a.cfg.Origin, Start: start.Position, Skipped: start.skipped}}
	c.writer.Origin.Timeline, c.writer.Origin.Instance = rand.Text(), s.Info.Instance
	if start.previous != nil {
		c.writer.Previous, c.last = start.previous.Name.String(), &start.previous.Name
	}
	if err := c.relateToHead(ctx, v.head); err != nil {
		return nil, err
	}
	if start.lacking != "" && a.tracker.shouldLog("lacking", start.lacking) {
		a.log.Warn("the server lacks transactions that were already read; archiving those that it has",
			zap.Stringer("server", s.Endpoint), zap.String("gtids", start.lacking))
	}
	c.skipped, a.skipToNeeded = a.skipToNeeded, false
	a.archived.Store(s.Endpoint, true)
	a.tracker.beginChain(start, a.cfg.Source.List != nil)
	v.intact = start.Position
	return c, c.checkCoverage(ctx, all, v)
}

// relateToHead keeps the head's timeline if the server's files continue it. Otherwise, the chain
// names a predecessor unless GTIDs may have been reused: a new timeline without one marks a reset.
func (c *chain) relateToHead(ctx context.Context, head *archive.Header) (err error) {
	if head == nil {
		return nil
	}
	s, located := c.start.server, c.start
	if c.start.previous != head {
		if located, err = c.locate(ctx, s, endOf(head)); err != nil {
			return err
		}
	}
	sameServer := head.End.Server == s.ID && head.Instance == s.Info.Instance
	purged := reached(s.Oldest.Position, head.End) && (sameServer || !s.Info.LocalGTIDs)
	hasOffset := located != nil && located.File != ""
	// A restore can also leave exactly the head's GTIDs purged. A reader stops at a gap. Without one,
	// a new timeline must record that nothing was compared.
	leavesGap := located == nil && purged && sameServer && head.End.File != "" && s.HasPurgedFile(head.End.File)
	switch {
	case hasOffset, leavesGap:
		c.writer.Origin.Timeline = head.Timeline
	case c.writer.Previous == "" && head.End.GTIDs != nil && (located != nil || purged):
		c.writer.Previous = head.Name.String()
	}
	return nil
}

// chooseStart returns the first of the points that a server has.
func (a *Archiver) chooseStart(ctx context.Context, all servers, points []point) (*location, error) {
	if len(points) == 0 {
		return &location{Position: all[0].Info.Position, server: all[0]}, nil
	}
	for _, p := range points {
		if l, err := a.locateOnAny(ctx, all, p); l != nil || err != nil {
			return l, err
		}
	}
	lost := points[len(points)-1].Position
	l, err := all[0].afterGap(lost)
	if err == nil && a.tracker.shouldLog("gap", lost.String()) {
		a.log.Warn("the server no longer has the binlog that the archive needs next; archiving resumes after a gap",
			zap.Stringer("from", lost), zap.Stringer("to", l.Position))
	}
	return l, err
}

// run records until ctx ends or an error occurs. Uploads may outlast the dump by flushTimeout.
func (c *chain) run(ctx context.Context) error {
	return panics.Supervise(context.WithoutCancel(ctx), flushTimeout, func(uploadCtx context.Context) error {
		var wg sync.WaitGroup
		defer wg.Wait()
		uploadCtx, abort := context.WithCancel(uploadCtx)
		defer abort()
		dumpCtx, stop := context.WithCancelCause(uploadCtx)
		defer stop(nil)
		defer context.AfterFunc(ctx, func() { stop(nil) })()
		c.stopping = dumpCtx.Done()
		wg.Go(func() {
			defer panics.Recover(dumpCtx, nil)
			stop(c.watch(dumpCtx))
		})
		wg.Go(func() { // watch cannot do this, because it may be waiting for an upload's listing
			defer abort()
			<-dumpCtx.Done()
			_ = retry.Sleep(uploadCtx, flushTimeout)
		})
		c.writer.Admit, c.writer.Stored = c.admit, func(h archive.Header, size int64) {
			c.last = &h.Name
			c.tracker.addSegment(h, size)
		}
		w := c.archive.NewWriter(uploadCtx, c.writer)
		defer w.Close()
		stop(c.record(dumpCtx, w))
		if !w.Due().IsZero() {
			if err := w.Flush(); err != nil {
				c.log.Debug("the last segment was not stored; the next chain rereads its transactions", zap.Error(err))
			}
		}
		return context.Cause(dumpCtx)
	}, c.logPanic)
}

func (c *chain) record(ctx context.Context, w *archive.Writer) error {
	s := c.start.server
	cfg := s.Dump
	cfg.ServerID, cfg.Start, cfg.Heartbeat = c.cfg.Archive.ServerID, c.start.Position, heartbeat
	cfg.Capture, cfg.Sources = c.cfg.Filter.Table, c.cfg.Sources.Published()
	if c.tracker.shouldLog("start", c.start.key()) {
		c.log.Info("archiving the binlog", zap.Stringer("server", s.Endpoint), zap.Stringer("position", cfg.Start), zap.String("archive", c.archive.URL()))
	}
	err := binlog.Record(ctx, cfg, w, func(committed time.Time, idle bool) { c.tracker.addProgress(committed, idle, w.Due().IsZero()) })
	return fmt.Errorf("archive the binlog of %s: %w", s.Endpoint, err)
}

// admit permits an upload if checkLogging passes, there is room and the table filter is still current.
// It does not require ownership, so that the previous owner can store its last segment.
func (c *chain) admit(ctx context.Context, h archive.Header, size int64) error {
	if err := c.checkLogging(ctx, h.End); err != nil {
		return err
	}
	if err := c.awaitRoom(ctx, size); err != nil {
		return err
	}
	if err := c.checkPredecessor(ctx); err != nil {
		return err
	}
	if err := c.sync(ctx); err != nil {
		return err
	}
	cfg, err := c.connector.Config(false)
	if err == nil && (cfg == nil || cfg.Origin != c.cfg.Origin) {
		return errReconfigured
	}
	return err
}

// checkPredecessor detects a lost mount or an emptied store before the next listing, so that the
// status approves no further purge.
func (c *chain) checkPredecessor(ctx context.Context) error {
	if c.last == nil {
		return nil
	}
	switch err := c.archive.CheckExists(ctx, *c.last); {
	case errors.Is(err, archive.ErrUnavailable):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return problem.Errorf("archive.segment-lost", "%w: segment %s has disappeared; check the mount or the bucket", archive.ErrUnavailable, c.last)
	}
	return nil // a listing or a reader reports damage
}
