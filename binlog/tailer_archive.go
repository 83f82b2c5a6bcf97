package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
	"cdcd/retry"
)

var (
	// ErrArchive means that only the archive has a part of the binlog, and that it is unreadable.
	// It is not an [ErrPurged], because restoring a segment or a key recovers the changes.
	ErrArchive = problem.Kind{Code: "archive.unreadable", Retry: problem.Never, Link: problem.ArchiveLink, OtherServer: true}.
			New("cannot read the purged binlog from the archive")
	// ErrArchiveAhead means that the connected server lacks the next archived transaction.
	ErrArchiveAhead = problem.Kind{Code: "archive.ahead", Link: problem.ArchiveLink}.
			New("the binlog archive contains transactions that the server does not have")
)

// ArchiveOptions controls how a Tailer reads Config.Archive. Each field is optional.
type ArchiveOptions struct {
	// Wait limits the wait for a segment that may not be uploaded yet.
	Wait time.Duration
	// Required reports whether the server must have the transactions of a GTID source; see
	// [GTIDsAfterFailover].
	Required func(source string) bool
	// Stored is Config.Start before its file and offset were removed. They identify the position
	// if a binlog reset has repeated its GTIDs.
	Stored event.Position
	// Switched is called from Next when reading continues in a chain of the archive, or on the
	// server if chain is nil.
	Switched func(chain *archive.Origin, at event.Position)
	// CountMissing returns the number of captured tables that a chain lacks. It is called from Next.
	CountMissing func(chain archive.Origin) int
	// Lookahead is set if the caller stores no position, so that a restart would repeat an
	// [ErrArchiveAhead]. The Tailer then continues on the server instead, if it can.
	Lookahead bool
}

func (c Config) requires(source string) bool {
	return c.Fallback.Required == nil || c.Fallback.Required(source)
}

// detour is the state of a Tailer from the server's rejection of its position until the next dump.
type detour struct {
	server   position.Facts
	catalog  *archive.Catalog
	timeline string // the archive's name for the server's binlog; "" if it is unknown
	adapted  bool   // skipExcluded has changed the position
	entered  bool   // a chain was opened successfully

	rejected position.Set // the GTIDs that began the detour

	checkedTimelines []string // see checkArchivedWitnesses
	checkedSeams     []string // see checkSeams
	uncompared       bool     // one of them had nothing to compare

	// The next fields apply to one position, and are reset when the Tailer advances.

	rejection error     // the server's ErrPurged
	failure   error     // the reason why the last chain yielded nothing
	waitUntil time.Time // the end of the wait for an upload

	from    event.Position // the position for which the open chain was chosen
	lacking gtid.ID        // the next transaction, if the server lacked it
	chain   archive.Header // the last segment that was read
}

// beginDetour reports whether the dump ended because the server lacks the position, so that the
// archive is tried next.
func (t *Tailer) beginDetour(err error) bool {
	s, ok := t.reader.stream.(*dumpStream)
	if !ok || t.cfg.Archive == nil || t.reader.inTxn {
		return false
	}
	// With GTIDs, resetError handles a file that disappears during the dump.
	if disappeared := t.last.GTIDs == nil && errors.Is(s.err, errUnreadable); !disappeared && !errors.Is(s.err, ErrPurged) {
		return false
	}
	if t.abandoned != nil {
		t.cfg.Fallback.Stored = t.abandoned.at
	}
	t.detour, t.abandoned = &detour{rejection: err, rejected: t.readGTIDs()}, nil
	return true
}

// readGTIDs returns the GTIDs of t.last. chooseSource reports a malformed set.
func (t *Tailer) readGTIDs() position.Set {
	at := t.last
	at.Flavor = t.cfg.Flavor
	read, _ := position.Parse(at)
	return read.Before
}

// isStillRejected reports whether the archive has added only transactions that the server lacks. A dump omits them.
func (t *Tailer) isStillRejected() bool {
	added := t.readGTIDs().Without(t.detour.rejected)
	return !added.Empty() && added.Without(t.detour.server.Lacks(added)).Empty()
}

// openSource opens the dump or the chain that continues t.last.
func (t *Tailer) openSource(ctx context.Context) error {
	if t.detour != nil {
		backoff := retry.Backoff{Min: 50 * time.Millisecond, Max: 2 * time.Second}
		if err := backoff.Do(ctx, func() (bool, error) { return t.chooseSource(ctx) }); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		return nil
	}
	if err := t.verifyHeartbeats(ctx); err != nil {
		return err
	}
	err := t.connect(ctx)
	if t.cfg.Archive == nil || t.last.File == "" || !errors.Is(err, errPositionMismatch) {
		return err
	}
	if err := t.checkOnlyPurged(ctx, t.last.File, err); err != nil {
		return err
	}
	t.fallBackToGTIDs(nil)
	return t.connect(ctx)
}

// chooseSource prefers the server to the archive. Only a dump proves that the server lacks a
// position, so it reports an error of the archive only after one.
func (t *Tailer) chooseSource(ctx context.Context) (again bool, err error) {
	d := t.detour
	if err := t.refreshServer(ctx); err != nil {
		return false, err
	}
	t.xa.retainOnly(t.last.Prepared)
	if d.from, err = neededFrom(t.last, t.xa); err != nil {
		return false, err
	}
	d.from.Flavor, d.from.Server = t.cfg.Flavor, cmp.Or(d.from.Server, t.cfg.Server)
	retained, err := d.server.Retains(d.from)
	switch {
	case err != nil:
		return false, err
	case retained && d.rejection == nil:
		return false, t.returnToServer(ctx)
	case retained && d.from.GTIDs == nil:
		return false, d.rejection // the file was not purged, so the binlog was reset
	}
	if err = d.failure; err == nil {
		err = t.openChain(ctx)
	}
	switch {
	case errors.Is(err, archive.ErrUnavailable) && errors.Is(err, io.EOF): // io.EOF would mean that the stream is complete
		return false, fmt.Errorf("%w: it closed the connection", archive.ErrUnavailable)
	case err == nil, ctx.Err() != nil, Retryable(err), errors.Is(err, ErrReplaced):
		return false, err
	case d.rejection == nil:
		return false, t.returnToServer(ctx)
	case !archive.IsAbsent(err):
		return false, fmt.Errorf("%w: %w", ErrArchive, err)
	case errors.Is(err, archive.ErrNotArchived) && d.awaitsUpload(t.cfg.Fallback.Wait):
		return true, err
	}
	// A return to the rejected GTIDs would read the same archived transactions forever.
	isNew := func() bool { return t.readGTIDs().String() != d.rejected.String() }
	if changed, err := t.skipExcluded(t.cfg.Sources); (changed && isNew()) || err != nil {
		d.rejection, d.failure = nil, nil
		return changed, err
	}
	if changed, err := t.skipErrant(ctx); (changed && isNew()) || err != nil {
		d.rejection, d.failure = nil, nil
		return changed, err
	}
	return false, fmt.Errorf("%w, and %w", err, d.rejection)
}

// refreshServer reads what the server retains. It fails if the server was reset, or still lacks the
// next archived transaction.
func (t *Tailer) refreshServer(ctx context.Context) error {
	d := t.detour
	server, err := inspectServer(ctx, t.cfg)
	if err != nil {
		return err
	}
	if server.End.CompareOffset(d.server.End) < 0 {
		return fmt.Errorf("%w (position %s)", errPositionMismatch, t.last)
	}
	d.server = server
	if d.lacking == nil || server.Has(d.lacking) {
		d.lacking = nil
		return nil
	}
	if err := t.classifyLacking(ctx); err != nil || t.isHarmless(d.lacking) {
		d.lacking = nil
		return err
	}
	if retained, _ := server.Retains(t.last); retained && t.cfg.Fallback.Lookahead { // chooseSource reports a malformed set
		d.lacking = nil
		return nil
	}
	last := d.chain
	for _, r := range d.catalog.Ranges() {
		if r.Last.Name.Chain == last.Name.Chain && r.Last.Name.Index > last.Name.Index {
			last = r.Last
		}
	}
	end, err := position.Parse(last.End)
	all := server.Lacks(end.Before).Select(t.cfg.Fallback.Required)
	return cmp.Or(err, fmt.Errorf("%w: %s, beginning with %s in segment %s", ErrArchiveAhead, all, d.lacking, d.chain.Name))
}

// isHarmless reports whether a transaction is errant, and is not needed on the server.
func (t *Tailer) isHarmless(id gtid.ID) bool {
	g, ok := id.(*gtid.MySQL)
	return ok && t.cfg.Errant.GTIDs().Contains(g)
}

// classifyLacking reads ahead in the archive if the next transaction originated on the archived server.
// It continues to the end of that segment, because more such transactions may follow.
func (t *Tailer) classifyLacking(ctx context.Context) error {
	d := t.detour
	source := d.chain.Start.Server
	if t.cfg.Errant == nil || d.lacking.Source() != source || source == t.cfg.Server {
		return nil
	}
	start := event.Position{Flavor: t.cfg.Flavor, GTIDs: t.last.GTIDs}
	cursor, err := t.cfg.Archive.ReadPreferring(ctx, start, t.cfg.Fallback.CountMissing)
	if errors.Is(err, archive.ErrUnavailable) {
		return err
	} else if err != nil {
		return nil // the caller reports the transaction
	}
	s := &survey{}
	if s.reader, err = newArchiveReader(s.readerConfig(t.cfg), cursor, start); err != nil {
		return errors.Join(err, cursor.Close())
	}
	defer func() { _ = s.reader.stream.Close() }()
	if count := t.cfg.Fallback.CountMissing; count != nil && count(cursor.Segment().Origin) > 0 {
		return nil // the chain may have dropped captured rows
	}
	var last archive.Name
	_, err = s.classify(ctx, t.cfg.Errant.ForArchive(source), func() bool {
		if last == (archive.Name{}) && t.isHarmless(d.lacking) {
			last = cursor.Segment().Name
		}
		return last != archive.Name{} && last != cursor.Segment().Name
	})
	if errors.Is(err, archive.ErrUnavailable) {
		return fmt.Errorf("%w: %w", archive.ErrUnavailable, problem.Quote(err)) // a wrapped io.EOF would mean that the stream is complete
	}
	return ctx.Err()
}

// skipErrant applies adaptErrant to t.last, and reports whether that changed it.
func (t *Tailer) skipErrant(ctx context.Context) (bool, error) {
	if t.cfg.Errant == nil || t.last.GTIDs == nil {
		return false, nil
	}
	executed, purged := mysqlSets(&t.detour.server)
	own, _ := t.cfg.Errant.Divide(t.cfg.Server)
	unread, err := Subtract(event.MySQL, own.Intersect(purged).String(), t.last.GTIDs.String(), nil)
	if unread != "" {
		err = verifyErrant(ctx, t.cfg, executed, purged)
	}
	if err != nil {
		return false, err
	}
	pos, err := adaptErrant(t.cfg, t.last, executed, purged, purged)
	if err != nil || pos.GTIDs.String() == t.last.GTIDs.String() {
		return false, err
	}
	t.last, t.detour.adapted = pos, true
	return true, nil
}

// awaitsUpload reports whether the archiver may still store what follows the position.
func (d *detour) awaitsUpload(limit time.Duration) bool {
	if d.waitUntil.IsZero() {
		d.waitUntil = time.Now().Add(limit)
	}
	if head, ok := d.catalog.Head(); ok {
		if atEnd, _ := position.Covers(d.from, head.End); !atEnd { // the catalog has parsed both
			return false
		}
	}
	d.failure = nil
	return time.Now().Before(d.waitUntil)
}

// skipExcluded applies [GTIDsAfterFailover] to t.last, and reports whether that changed it. It
// skips no purged transaction if published is nil.
func (t *Tailer) skipExcluded(published func(source string) bool) (bool, error) {
	if t.cfg.Fallback.Required == nil || t.last.GTIDs == nil {
		return false, nil
	}
	need := position.Need{From: t.last, Required: t.cfg.Fallback.Required, Published: published}
	v, err := position.Continue(need, &t.detour.server, event.Position{})
	set := event.GTIDText(v.Start.String())
	if err != nil || set.String() == t.last.GTIDs.String() {
		return false, err
	}
	t.cfg.Logger.Warn("failover: skipping transactions excluded by gtid.source.* that the new server lacks or has purged; any DDL in the purged transactions is missed",
		zap.Stringer("read", t.last.GTIDs), zap.Stringer("from", set))
	t.last.File, t.last.Offset, t.last.GTIDs, t.detour.adapted = "", 0, set, true
	return true, nil
}

func (t *Tailer) returnToServer(ctx context.Context) error {
	if _, err := t.skipExcluded(nil); err != nil {
		return err
	}
	if _, err := t.skipErrant(ctx); err != nil {
		return err
	}
	if err := t.connectOrFallBack(ctx); err != nil {
		return err
	}
	if t.detour.entered { // the server has purged the archived transactions, so only checkSeams can compare
		t.uncompared, t.uncomparedSeam = false, t.uncomparedSeam || t.detour.uncompared
	}
	if t.detour.adapted { // the caller compares its position with the server's
		t.reader.yield(event.Commit{Position: t.last})
	}
	t.detour = nil
	t.cfg.Logger.Info("leaving the binlog archive; reading from the server", zap.Stringer("position", t.last))
	t.cfg.Fallback.Switched(nil, t.last)
	return nil
}

// openChain opens a reader of the chain that continues t.last.
func (t *Tailer) openChain(ctx context.Context) error {
	d := t.detour
	if err := t.identifyTimeline(ctx); err != nil {
		return err
	}
	cursor, err := t.cfg.Archive.ReadPreferring(ctx, d.from, t.cfg.Fallback.CountMissing)
	if stored := t.cfg.Fallback.Stored; errors.Is(err, archive.ErrAmbiguous) && stored.GTIDs != nil && stored.GTIDs.String() == fmt.Sprint(d.from.GTIDs) {
		ambiguous := err
		if cursor, err = t.cfg.Archive.ReadPreferring(ctx, stored, t.cfg.Fallback.CountMissing); err == nil && cursor.Segment().Timeline != d.timeline {
			err = errors.Join(ambiguous, cursor.Close())
		}
	}
	if err != nil {
		return err
	}
	d.chain = cursor.Segment()
	rc := t.readerConfig()
	rc.lastFile = &t.lastFile
	r, err := newArchiveReader(rc, cursor, t.last)
	if err == nil {
		r.replay.stored = t.lastOffsetOn(d.chain.Start.Server)
		r.replay.lacksTables = t.cfg.Fallback.CountMissing != nil && t.cfg.Fallback.CountMissing(d.chain.Origin) > 0
		err = t.limitReplay(r.replay)
	}
	if err == nil {
		err = t.verifyPending(ctx)
	}
	if err == nil {
		err = t.checkArchivedWitnesses(ctx)
	}
	if err == nil {
		err = t.checkSeams(ctx)
	}
	if err == nil {
		err = t.checkIncident(ctx, r)
	}
	if err != nil {
		return errors.Join(err, cursor.Close())
	}
	r.witness.Errant = t.cfg.Errant.ForStream(t.cfg.Server)
	t.reader, t.connectedAt = r, time.Now()
	if !d.entered {
		d.entered = true
		t.cfg.Logger.Info("the server no longer has the position; reading from the binlog archive", zap.Stringer("position", t.last), zap.Stringer("segment", d.chain.Name))
	}
	t.cfg.Fallback.Switched(&d.chain.Origin, t.last)
	return nil
}

// identifyTimeline lists the archive, and checks whether its head lies in the server's binlog. A
// listing is reused until the Tailer has reached its head.
func (t *Tailer) identifyTimeline(ctx context.Context) error {
	d := t.detour
	if d.catalog != nil {
		head, ok := d.catalog.Head()
		if passed, err := position.Covers(d.from, head.End); err != nil || (ok && !passed) {
			return err
		}
	}
	catalog, err := t.cfg.Archive.List(ctx)
	if err != nil {
		return err
	}
	head, valid := catalog.Head()
	valid = valid && head.End.File != "" && head.End.Server == t.cfg.Server
	// Without GTIDs, checkFileIdentity detects a reset that the archiver has not seen.
	if valid && d.from.GTIDs != nil && head.End.GTIDs != nil {
		valid, err = probePosition(ctx, t.cfg, head.End)
		if err != nil && !errors.Is(err, ErrPurged) {
			return fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err)) // refreshServer reports a permanent cause
		}
	}
	d.catalog = catalog
	if valid {
		d.timeline = head.Timeline
	}
	return nil
}

// limitReplay decides how far the chain is read, and whether its offsets apply to the server.
func (t *Tailer) limitReplay(p *chainReplay) error {
	d := t.detour
	if d.chain.Timeline != d.timeline {
		if p.byOffset {
			return &archive.GapError{From: d.from, To: d.server.Oldest.Position}
		}
		if t.cfg.LocalGTIDs && d.chain.Instance != t.cfg.Instance {
			return fmt.Errorf("segment %s is from Galera node %s, and GTIDs differ between nodes; connect to that node", d.chain.Name, d.chain.Instance)
		}
		p.foreign = d.chain.Start.Server
		p.admit = func(id gtid.ID) bool {
			if !d.server.Has(id) && !t.isHarmless(id) && t.cfg.requires(id.Source()) {
				d.lacking = id
			}
			return d.lacking == nil
		}
	}
	p.rereading = len(t.xa.missingBranches(t.last.Prepared)) > 0
	at := t.last
	at.Flavor, at.Server = d.from.Flavor, d.from.Server
	for _, stop := range d.findStops(at, p.byOffset) {
		set, err := NewCover(stop)
		if err != nil {
			return err
		}
		p.stops = append(p.stops, set)
	}
	return nil
}

// findStops returns the positions after at from which another source is preferred to the open chain.
// A chain with another filter may have more tables. A later one of another timeline may have other
// transactions under the same GTIDs or sequence numbers, which the server cannot reveal.
func (d *detour) findStops(at event.Position, byOffset bool) (stops []event.Position) {
	isStop := func(p event.Position) bool { return isAhead(p, at) && (byOffset || p.GTIDs != nil) }
	if isStop(d.server.Oldest.Position) {
		stops = append(stops, d.server.Oldest.Position)
	}
	seen := map[archive.Origin]event.Position{d.chain.Origin: {}}
	for _, r := range d.catalog.Ranges() {
		h := &r.First
		start, skip := seen[h.Origin]
		if h.Timeline != d.chain.Timeline {
			skip = skip || byOffset || h.Name.Chain.Number <= d.chain.Name.Chain.Number
		} else if skip && h.Origin != d.chain.Origin { // a newer chain may start earlier
			skip, _ = position.Covers(h.Start, start)
		}
		if !skip && isStop(h.Start) {
			stops, seen[h.Origin] = append(stops, h.Start), h.Start
		}
	}
	return stops
}

// leaveChain handles an error of the archive's reader. It returns nil if another source may
// continue the stream.
func (t *Tailer) leaveChain(err error) error {
	r, d := t.reader, t.detour
	stream := r.replay.stream
	switch {
	case stream.err == nil && !errors.Is(err, errLeaveChain):
		return err
	case r.inTxn && Retryable(err):
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	d.chain = stream.cursor.Segment()
	if errors.Is(err, io.EOF) || errors.Is(err, errLeaveChain) {
		err = problem.Kind{Advice: problem.Advise("run %s", problem.VerifyArchive())}.
			Errorf("the events up to segment %s do not continue position %s", d.chain.Name, t.last)
	}
	if r.inTxn {
		return fmt.Errorf("%w: %w", ErrArchive, err)
	}
	t.last.Prepared = r.prepared
	if r.replay.byOffset && r.txn == nil && Reached(r.file, r.pos, t.last) { // include rotations
		t.last.File, t.last.Offset = r.file, r.pos
	}
	switch next, parseErr := neededFrom(t.last, t.xa); {
	case parseErr != nil:
		return parseErr
	case next.String() != d.from.String() && t.isStillRejected():
	case next.String() != d.from.String():
		d.rejection, d.waitUntil = nil, time.Time{}
	case d.lacking == nil && !Retryable(err):
		d.failure = err
	}
	if Retryable(err) {
		t.cfg.Logger.Warn("cannot read the binlog archive, retrying", zap.Stringer("position", t.last), zap.Error(err))
		t.cfg.Health(err)
	} else {
		t.switching = true
	}
	return t.disconnect()
}
