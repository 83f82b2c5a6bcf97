package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/mark"
	"cdcd/internal/position"
)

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
	case t.uncheckedAt != t.last.GTIDs.String(): // each reconnect repeats the check
		t.uncheckedAt = t.last.GTIDs.String()
		t.cfg.Marks.Warn(t.cfg.Logger, mark.OfAll(mark.Unverified), "cannot check the binlog archive for an incident event, which would mean that the binlog lacks changes", zap.Stringer("position", t.last), zap.Error(err))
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
	body := e.Data[headerSize:]
	switch h.Type { //nolint:exhaustive // no other type locates an incident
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
