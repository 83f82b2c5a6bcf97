package children

import (
	"context"
	"fmt"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/position/errant"
	"cdcd/internal/problem/stall"
	"cdcd/internal/server"
	"cdcd/internal/verify/keyed"
	"cdcd/retry"
	"cdcd/source"
)

// A view waits for the stream, for the lookups of its predecessor, for its renewal, and for the stream again,
// before its own lookups. It therefore lasts at most 26 s. If the process freezes, the server ends it 30 s later.
const (
	maxLag          = 8 * time.Second // exceeds the server's heartbeat period
	maxLookupTime   = 4 * time.Second
	renewalInterval = 2 * time.Second

	sessionLimits = "SET SESSION wait_timeout = 30, net_write_timeout = 30, lock_wait_timeout = 1" +
		" /*!50708 , max_execution_time = 4000 */ /*M!100101 , max_statement_time = 4 */"

	// minPause separates two views.
	minPause = 50 * time.Millisecond
	// gapInterval replaces renewalInterval while the view cannot serve some family.
	gapInterval = 250 * time.Millisecond
	// maxRetryDelay limits the wait after a failed connection.
	maxRetryDelay = 15 * time.Second
)

// view is an open transaction WITH CONSISTENT SNAPSHOT. It contains every transaction before low, apart from
// XA branches, and none after high.
type view struct {
	*source.Server

	low, high event.Position
	xaCommits uint64    // the value of Tracer.xaCommits whose branches it contains
	locked    time.Time // since when it has held a metadata lock on MariaDB
}

// isComparable reports whether [view.contains] can decide about a position.
func isComparable(p event.Position) bool {
	if p.Flavor == event.MySQL {
		return p.GTIDs != nil
	}
	return p.File != ""
}

// contains reports whether the view certainly contains a transaction, and all earlier ones.
func (v *view) contains(t *txn) bool {
	if t.xaCommits > v.xaCommits {
		return false
	}
	if v.low.GTIDs == nil {
		return place{v.low.File, v.low.Offset}.hasReached(t.end)
	}
	// MySQL sends a transaction to the stream before queries can see it.
	streamed, err := binlog.NewCover(errant.Required(t.end, v.high.Server))
	if err != nil {
		return false
	}
	visible, _ := streamed.PassedBy(v.low) // false after an error
	return visible
}

// viewer holds the connections of [Tracer.Run].
type viewer struct {
	*Tracer

	current *view          // nil if none is open
	spare   *source.Server // a connection without a transaction, or nil
	lagging bool
	xa      xaWatch
}

// Run keeps a view open while a captured table has a cascading key, until ctx ends.
func (t *Tracer) Run(ctx context.Context) {
	v := &viewer{Tracer: t}
	defer t.rounds.Close()
	defer v.close()
	task := stall.New(ctx, stall.ForeignKeyCheck, "")
	for failureDelay := time.Duration(0); ; {
		var renewal <-chan time.Time
		if !t.needsViews() {
			v.close()
			t.rounds.Begin()
			t.rounds.End()
			task.Report(nil)
		} else if interval, err := v.renew(ctx); err != nil {
			task.Report(fmt.Errorf("cannot open a read view, so cascades need a scan: %w", err))
			failureDelay = min(max(2*failureDelay, gapInterval), maxRetryDelay)
			_ = retry.Sleep(ctx, failureDelay) // ctx is checked below
			renewal = time.After(0)
		} else {
			task.Report(nil)
			failureDelay, renewal = 0, time.After(interval)
		}
		if retry.Sleep(ctx, minPause) != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-t.wake:
		case <-t.Changed():
		case <-renewal:
		}
	}
}

// renew opens a view, and resolves the earlier cascades in the current one, which it then ends. MariaDB keeps
// the metadata locks of a view until its end, so no view serves twice. It returns the time until the next call.
func (v *viewer) renew(ctx context.Context) (interval time.Duration, err error) {
	v.rounds.Begin()
	defer v.rounds.End()
	if v.lagging {
		if err := v.awaitCatchUp(ctx); err != nil || v.lagging {
			return 0, err
		}
	}
	v.setRecording(true)
	next, err := v.open(ctx)
	var limit *event.Position
	if err == nil && v.awaitStream(ctx, next.high) {
		limit = &next.high
	}
	v.resolve(ctx, limit)
	v.current = next
	if limit == nil {
		v.close()
		v.lagging = err == nil
		return 0, err
	}
	return v.trimJournals(), nil
}

// awaitCatchUp clears v.lagging if the stream reaches the end of the binlog in time.
func (v *viewer) awaitCatchUp(ctx context.Context) error {
	var end event.Position
	err := v.useSpare(ctx, func(ctx context.Context, s *source.Server) (err error) {
		end, err = server.QueryBinlogEnd(ctx, s, v.cfg.Server)
		return err
	})
	v.lagging = err != nil || !v.awaitStream(ctx, end)
	return err
}

// awaitStream reports whether the stream reaches a position within maxLag.
func (v *viewer) awaitStream(ctx context.Context, target event.Position) bool {
	v.mu.Lock()
	reached := v.progress.await(target)
	v.mu.Unlock()
	select {
	case <-reached:
		return true
	case <-time.After(maxLag):
	case <-ctx.Done():
	}
	return false
}

func (v *viewer) setRecording(on bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.recording = on
	if !on {
		v.dropJournals(errNoView)
	}
}

// trimJournals frees what the current view contains, and returns the time until the remainder needs another.
func (v *viewer) trimJournals() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	interval := renewalInterval
	for _, f := range v.families {
		if f.journal != nil {
			f.journal.trim(v.current)
			if f.journal.needsLaterView() {
				interval = gapInterval
			}
		}
	}
	v.measure()
	return interval
}

// useSpare calls use with v.spare, which it opens if necessary, and closes after an error.
func (v *viewer) useSpare(ctx context.Context, use func(context.Context, *source.Server) error) (err error) {
	timeout := maxLag
	if v.current != nil { // which must not wait for long
		timeout = renewalInterval
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, source.ErrNoResponse)
	defer cancel()
	if v.spare == nil {
		if v.spare, err = v.cfg.Dial(ctx); err != nil {
			return err
		}
		_, err = v.spare.Query(ctx, sessionLimits)
	}
	if err == nil {
		err = use(ctx, v.spare)
	}
	if err != nil {
		_ = v.spare.Close() // nothing was written
		v.spare = nil
	}
	return err
}

func (v *viewer) open(ctx context.Context) (*view, error) {
	v.mu.Lock()
	xa := v.describeXA()
	v.mu.Unlock()
	opened, isMySQL := &view{}, v.cfg.Server.Flavor == event.MySQL
	err := v.useSpare(ctx, func(ctx context.Context, s *source.Server) (err error) {
		if opened.xaCommits, err = v.xa.confirm(ctx, s, xa); err != nil {
			return err
		}
		if isMySQL {
			opened.low.Flavor = event.MySQL
			if opened.low.GTIDs, err = source.QueryGTIDs(ctx, s, "SELECT @@GLOBAL.gtid_executed"); err != nil {
				return err
			}
		}
		if _, err := s.Query(ctx, "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"); err != nil {
			return err
		}
		if isMySQL {
			opened.high, err = server.QueryBinlogEnd(ctx, s, v.cfg.Server)
			return err
		}
		opened.high, err = s.SnapshotPosition(ctx)
		opened.low = opened.high
		return err
	})
	if err != nil {
		return nil, err
	}
	opened.Server, v.spare = v.spare, nil
	return opened, nil
}

// resolve finds the children of the cascades before limit, which is nil for all, and ends the current view.
func (v *viewer) resolve(ctx context.Context, limit *event.Position) {
	ctx, cancel := context.WithTimeoutCause(ctx, maxLookupTime, errSlow)
	defer cancel()
	batches := v.takeBatches(limit)
	results := make([]*replay, len(batches))
	var used int // the batches share the limit, because all are in memory at once
	for i, b := range batches {
		if b.err == nil {
			results[i], b.err = newReplay(&lookup{view: v.current, flavor: v.cfg.Server.Flavor, used: &used}, b.txns)
		}
	}
	for i, b := range batches {
		if b.err == nil {
			b.err = results[i].run(ctx)
		}
		if b.err != nil {
			results[i] = nil
		}
	}
	if v.current != nil {
		if err := v.current.Commit(ctx); err == nil && v.spare == nil {
			v.spare = v.current.Server
		} else {
			_ = v.current.Close() // nothing was written
		}
		v.current = nil
	}
	for i, b := range batches {
		v.finishBatch(b, results[i])
	}
}

func (v *viewer) takeBatches(limit *event.Position) (batches []*batch) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, f := range v.families {
		if f.journal == nil {
			continue
		}
		if b := f.journal.takeBatch(v.current, limit); b != nil {
			b.family, batches = f, append(batches, b)
		}
	}
	return batches
}

// finishBatch passes on the claims of a batch. result is nil if the batch has an error.
func (v *viewer) finishBatch(b *batch, result *replay) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, t := range b.txns {
		t.gap, t.unresolved = t.gap || (t.unresolved && b.err != nil), false
	}
	if b.err != nil {
		v.abandon(b.claims, b.err)
		return
	}
	last := b.txns[len(b.txns)-1]
	last.bytes, b.journal.bytes = last.bytes+result.keptBytes, b.journal.bytes+result.keptBytes
	for _, t := range b.family.tables {
		for o, n := range b.claims {
			if o.Table == t.ID {
				v.cfg.Repairs.Add(keyed.List{Mark: mark.Key{Output: o, Reason: mark.Cascade}, Claims: n, Table: t.Table, Changes: result.cascaded[t], Void: &b.family.void})
			}
		}
	}
}

// close ends the view and the connections.
func (v *viewer) close() {
	v.setRecording(false)
	if v.current != nil {
		_ = v.current.Quit() // the server rolls the view back
	}
	if v.spare != nil {
		_ = v.spare.Quit()
	}
	v.current, v.spare = nil, nil
}
