package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
)

// A position has two forms: a file and offset, and a GTID set. If the server cannot start a
// dump from one form, the Tailer falls back to the other.

// missingFileError is the [ErrPurged] for a binlog file that the server does not have.
type missingFileError struct{ error }

// Unwrap returns the ErrPurged.
func (e *missingFileError) Unwrap() error { return e.error }

// errAnonymous means that a binlog dump that was requested by GTID set reached a transaction
// that has no GTID.
var errAnonymous = fmt.Errorf("%w from a GTID set", ErrDump)

// abandonedOffset is a binlog position whose file the server does not have. The Tailer keeps it
// after falling back to GTIDs.
type abandonedOffset struct {
	at  event.Position
	err error // MySQL's error for the missing file; nil on MariaDB
}

// prepareFallback reports whether a dump that failed with err can be requested another way: by
// GTIDs if the binlog file is missing, or by file and offset if a transaction has no GTID. In
// the first case it also switches t.last to GTIDs.
func (t *Tailer) prepareFallback(err error) bool {
	if t.reader.inTxn || t.last.File == "" || t.last.GTIDs == nil {
		return false
	}
	if _, gone := errors.AsType[*missingFileError](err); gone {
		t.cfg.Logger.Info("the position's binlog file was purged; resuming by GTIDs", zap.Stringer("position", t.last))
		t.fallBackToGTIDs(err)
		return true
	}
	if !errors.Is(err, errAnonymous) {
		return false
	}
	plan, planErr := planResume(t.last, t.xa)
	return planErr == nil && plan.request.File != ""
}

// fallBackToGTIDs removes the file and offset from t.last, so that the next dump is requested
// by GTIDs.
func (t *Tailer) fallBackToGTIDs(err error) {
	if t.cfg.Flavor == event.MariaDB {
		err = nil
	}
	t.abandoned = &abandonedOffset{t.last, err}
	t.last.File, t.last.Offset = "", 0
}

// verifyPurged returns an error unless the missing MySQL binlog file was purged, rather than
// lost in a binlog reset. After a purge, gtid_purged contains every transaction read so far. If
// unread transactions were purged too, the server itself rejects the dump, so that case is not
// checked here.
func (l *abandonedOffset) verifyPurged(ctx context.Context, query queryFunc) error {
	if l.err == nil {
		return nil
	}
	server, err := Inspect(ctx, query, event.MySQL, position.Retained)
	if err != nil {
		return err
	}
	if purged, err := position.Covers(server.Oldest.Position, l.at); !purged || !server.HasGTIDs {
		return errors.Join(err, l.err)
	}
	return nil
}

// describeRequest returns the requested position for error messages.
func (r resumePlan) describeRequest() string {
	if r.abandoned == nil || r.request.File != "" {
		return r.request.String()
	}
	return fmt.Sprintf("%s:%d (not found) and then %s", r.abandoned.at.File, r.abandoned.at.Offset, r.request)
}

// AdaptErrant converts a MySQL position for a dump by GTIDs. It removes the transactions of cfg.Errant
// that the server lacks. It adds the server's own ones that precede the first file with other unread
// transactions, so that the dump does not start in an old or purged file.
func AdaptErrant(ctx context.Context, cfg Config, pos event.Position) (event.Position, error) {
	cfg = cfg.withDefaults()
	executed, purged, err := queryGTIDSets(ctx, cfg)
	if err != nil {
		return pos, err
	}
	read, err := gtid.ParseMySQLSet(pos.GTIDs.String())
	if err != nil {
		return pos, err
	}
	skipped := purged
	if own, _ := cfg.Errant.Divide(cfg.Server); !read.Includes(own) {
		if err := verifyErrant(ctx, cfg, executed, purged); err != nil {
			return pos, err
		}
		own, _ = cfg.Errant.Divide(cfg.Server)
		own.Merge(read)
		if skipped, err = executedBeforeUnread(ctx, cfg, own); err != nil {
			return pos, err
		}
		skipped.Merge(purged)
	}
	return adaptErrant(cfg, pos, executed, purged, skipped)
}

// adaptErrant removes the harmless transactions that are not in executed from pos, and adds the
// server's own ones that are in skipped. It adds no later ones, because a read transaction of the
// server after the position's offset looks like a binlog reset.
func adaptErrant(cfg Config, pos event.Position, executed, purged, skipped *gtid.MySQLSet) (event.Position, error) {
	read, err := gtid.ParseMySQLSet(pos.GTIDs.String())
	if err != nil {
		return pos, err
	}
	own, foreign := cfg.Errant.Divide(cfg.Server)
	removed, added := read.Intersect(foreign).Without(executed), own.Intersect(skipped).Without(read)
	if removed.Empty() && added.Empty() {
		return pos, nil
	}
	cfg.Logger.Info("failover: ignoring errant transactions that changed no captured row and no definition",
		zap.Stringer("missing", removed), zap.Stringer("skipped", added))
	if unverified := added.Intersect(purged); !unverified.Empty() {
		cfg.Logger.Warn("skipping purged errant transactions; if the replica was rebuilt since they were classified, run cdcd verify NAME --repair",
			zap.Stringer("gtids", unverified))
	}
	if unverified := cfg.Errant.SelectArchived(removed); !unverified.Empty() {
		cfg.Logger.Warn("ignoring errant transactions that were classified in the archive; if you have added tables since then, run cdcd verify NAME --repair",
			zap.Stringer("gtids", unverified))
	}
	cfg.Errant.MarkRead(removed)
	read = read.Without(removed)
	read.Merge(added)
	f := witness.Parse(pos.Fingerprint)
	f.Errant, f.Offset = cfg.Errant.Line(), 0
	f.Txns = slices.DeleteFunc(f.Txns, func(w witness.Txn) bool {
		id, err := gtid.ParseMySQLSet(w.GTID)
		gone := err == nil && removed.Includes(id)
		if gone && read.HasSource(w.Source()) { // the source's other transactions lose their witness
			cfg.Logger.Warn("the server lacks the last transaction of a source, so a restored primary may go undetected; if it was restored, run cdcd verify NAME --repair",
				zap.String("gtid", w.GTID))
		}
		return gone
	})
	pos.File, pos.Offset, pos.GTIDs, pos.Fingerprint = "", 0, read, f.String()
	return pos, nil
}

// executedBeforeUnread returns the GTIDs before the first file that has a transaction outside read.
// The result is empty if that file is purged.
func executedBeforeUnread(ctx context.Context, cfg Config, read *gtid.MySQLSet) (*gtid.MySQLSet, error) {
	before := &gtid.MySQLSet{}
	err := onNewConnection(ctx, cfg, func(q queryFunc) error {
		file, err := OldestNeeded(ctx, q, cfg.Server, event.Position{Flavor: cfg.Flavor, GTIDs: read})
		if err != nil || file.Name == "" {
			return err
		}
		previous, err := previousGTIDs(ctx, q, file.Name)
		before = cmp.Or(previous, before)
		return err
	})
	if err != nil { // the file may have been purged after the listing
		return nil, fmt.Errorf("%w: %s", errConnectionLost, err.Error())
	}
	return before, nil
}

// queryGTIDSets returns MySQL's gtid_executed and gtid_purged.
func queryGTIDSets(ctx context.Context, cfg Config) (executed, purged *gtid.MySQLSet, _ error) {
	server, err := inspectServer(ctx, cfg)
	executed, purged = mysqlSets(&server)
	return executed, purged, err
}

// mysqlSets returns gtid_executed with the committing transactions, and gtid_purged.
func mysqlSets(s *position.Facts) (executed, purged *gtid.MySQLSet) {
	return s.Logged.Union(s.Applied).MySQL(), s.Oldest.Before.MySQL()
}

// checkIncident makes r fail if the archive contains an incident between t.last and the next
// transaction. MariaDB logs an incident without a GTID, so a dump or chain that is chosen by GTIDs
// may begin after it. An unavailable store does not prevent reading from the server.
func (t *Tailer) checkIncident(ctx context.Context, r *reader) error {
	if t.cfg.Archive == nil || t.cfg.Flavor != event.MariaDB || t.last.GTIDs == nil || t.cfg.ServerID == 0 { // 0 in a survey
		return nil
	}
	switch err := t.findIncident(ctx, r); {
	case err == nil:
	case errors.Is(err, ErrIncident):
		r.failure = err
	case ctx.Err() != nil:
		return ctx.Err()
	case r.replay != nil && errors.Is(err, archive.ErrUnavailable):
		return err
	default:
		t.cfg.Logger.Warn("cannot check the binlog archive for an incident event", zap.Stringer("position", t.last), zap.Error(err))
	}
	return nil
}

func (t *Tailer) findIncident(ctx context.Context, r *reader) error {
	at := event.Position{Flavor: t.cfg.Flavor, GTIDs: t.last.GTIDs}
	read, err := NewCover(at)
	if err != nil {
		return err
	}
	var catalog *archive.Catalog
	if r.replay != nil {
		catalog = t.detour.catalog
	} else {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, t.cfg.ReadTimeout)
		defer cancel()
		if catalog, err = t.cfg.Archive.List(ctx); err != nil {
			return err
		}
	}
	foreign := map[string]bool{} // timelines whose events contradict the position's offset
	var unread error             // an unreadable range must not hide an incident in another
	for _, segments := range slices.Backward(catalog.Ranges()) {
		started, _ := position.Covers(at, segments.First.Start) // the catalog has parsed its positions
		if reaches, _ := position.Covers(segments.Last.End, at); !started || !reaches {
			continue
		}
		s := incidentScan{archive: t.cfg.Archive, read: read}
		if !foreign[segments.First.Timeline] {
			s.stored = t.lastOffsetOn(segments.First.Start.Server)
		}
		err := s.scanRange(ctx, segments, at)
		if errors.Is(err, ErrIncident) || errors.Is(err, archive.ErrUnavailable) {
			return err
		}
		unread = cmp.Or(unread, err)
		foreign[segments.First.Timeline] = s.stored.File == ""
	}
	return unread
}

// lastOffsetOn returns t.last with the file and offset that it had on a server, or zero.
func (t *Tailer) lastOffsetOn(server string) event.Position {
	var abandoned event.Position
	if t.abandoned != nil {
		abandoned = t.abandoned.at
	}
	for _, p := range []event.Position{t.last, abandoned, t.cfg.Fallback.Stored} {
		if p.File != "" && p.Server == server && fmt.Sprint(p.GTIDs) == fmt.Sprint(t.last.GTIDs) {
			return p
		}
	}
	return event.Position{}
}

// incidentScan reads the events between a position's last transaction and the next one.
type incidentScan struct {
	archive *archive.Archive
	read    ExecutedSet
	stored  event.Position // incidents before its file and offset are ignored

	incident event.Position // the last incident, unless a transaction in read follows it
	done     bool
}

// scanRange returns an [ErrIncident] if an incident follows at, which must lie in r.
func (s *incidentScan) scanRange(ctx context.Context, r archive.Range, at event.Position) error {
	name, err := searchRange(ctx, s.archive, r, func(h *archive.Header) (bool, error) { return position.Covers(h.End, at) })
	if err != nil {
		return err
	}
	for ; !s.done && name.Index <= r.Last.Name.Index; name.Index++ {
		if err := s.scanSegment(ctx, name); err != nil {
			return err
		}
	}
	if i := s.incident; i.Offset != 0 && (i.File == "" || !precedes(i.File, i.Offset, s.stored)) {
		return fmt.Errorf("archived binlog %s:%d: %w", i.File, i.Offset, ErrIncident)
	}
	return nil
}

func (s *incidentScan) scanSegment(ctx context.Context, name archive.Name) error {
	var err error
	readErr := s.archive.ScanEvents(ctx, name, func(file string, e archive.Event) {
		if err == nil && !s.done {
			err = s.scanEvent(file, e)
		}
	})
	if s.done { // the rest of the segment does not affect the result
		return nil
	}
	return cmp.Or(err, readErr)
}

func (s *incidentScan) scanEvent(file string, e archive.Event) error {
	var h header
	if err := h.parse(e.Data); err != nil {
		return err
	}
	switch body := e.Data[headerSize:]; h.Type { //nolint:exhaustive // no other type locates an incident
	case typeIncident:
		s.incident = event.Position{File: file, Offset: e.Start}
	case typeMariaGTID:
		var g gtidEvent
		if err := g.parse(&h, body); err != nil {
			return err
		}
		if s.done = !s.read.containsGTID(g.gtid); !s.done {
			s.incident = event.Position{}
		} else if precedes(file, e.Start, s.stored) {
			s.stored = event.Position{} // its offset is from another server with the same server_id
		}
	}
	return nil
}
