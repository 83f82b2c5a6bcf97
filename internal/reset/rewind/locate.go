package rewind

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/source"
)

// Locate is like [source.Locate], but also accepts a position that only the archive has, unless
// store is nil. The result has only Position and Origins.
func Locate(ctx context.Context, login source.Config, store *archive.Config, text string) (Result, error) {
	at, refusal := source.Locate(ctx, login, text)
	if store == nil || !errors.Is(refusal, source.ErrNoPlace) {
		return Result{Position: at}, refusal
	}
	server, err := inspectBinlog(ctx, login, at.Server)
	if err != nil {
		return Result{}, err
	}
	if at.File != "" { // any file and offset may be archived, because they may be those of a previous server
		at.GTIDs = nil
	} else if v, err := position.Continue(position.Need{From: at}, &server, event.Position{}); v.Outcome != position.Purged || !server.HasGTIDs {
		return Result{Position: at}, cmp.Or(err, refusal)
	}
	found, err := locateArchived(ctx, *store, at, &server)
	switch {
	case errors.Is(err, archive.ErrUnavailable):
		return Result{}, err
	case err != nil:
		return Result{}, fmt.Errorf("%w; %w", refusal, err)
	}
	return found, nil
}

// inspectBinlog prefers the given server of a list.
func inspectBinlog(ctx context.Context, login source.Config, serverID string) (none position.Facts, err error) {
	if login, err = login.Choose(ctx, serverID); err != nil {
		return none, err
	}
	srv, err := source.Dial(ctx, login)
	if err != nil {
		return none, err
	}
	defer srv.Close()
	return binlog.Inspect(ctx, srv.Query, login.Flavor, position.Files)
}

// locateArchived verifies that the archive has no gap from a position to the server's oldest one.
func locateArchived(ctx context.Context, store archive.Config, at event.Position, server *position.Facts) (Result, error) {
	a, err := archive.Open(ctx, store)
	if err != nil {
		return Result{}, err
	}
	defer a.Close()
	catalog, err := a.List(ctx)
	if err != nil {
		return Result{}, err
	}
	if at.GTIDs == nil {
		if at, err = resolveOffset(ctx, a, catalog, at); err != nil {
			return Result{}, err
		}
	}
	last, ok, err := catalog.Reach(ctx, at)
	if err != nil {
		return Result{}, err
	}
	if !ok {
		return Result{}, notArchivedError(catalog, "the binlog archive does not contain the position")
	}
	if joined, _ := server.Retains(last.End); !joined { // the catalog has parsed it
		return Result{}, notArchivedError(catalog, "the binlog archive has a gap after "+last.End.String())
	}
	return Result{Position: at, Origins: originsAfter(catalog, at)}, nil
}

// notArchivedError adds the earliest available position and time to a reason.
func notArchivedError(catalog *archive.Catalog, reason string) error {
	spans := catalog.Spans()
	if len(spans) == 0 {
		return errors.Join(errors.New("the binlog archive has no readable segment"), describeLastGap(catalog))
	}
	s := spans[len(spans)-1]
	return fmt.Errorf("%s; it is complete from %s (%s) to %s", reason, s.First.Start, formatTime(s.Earliest), s.Last.End)
}

// resolveOffset returns the position for a file and offset of any archived server. It keeps them
// only if they belong to the connected server, which is at.Server.
func resolveOffset(ctx context.Context, a *archive.Archive, catalog *archive.Catalog, at event.Position) (found event.Position, err error) {
	head, _ := catalog.Head()
	timeline := ""
	for _, r := range slices.Backward(catalog.Ranges()) {
		current := r.Last.Timeline == head.Timeline && r.Last.End.Server == at.Server
		if r.Last.Timeline == timeline || (!current && r.Last.End.GTIDs == nil) {
			continue
		}
		p, err := findBoundary(ctx, a, r, at, at.Offset)
		if err == nil && p.IsZero() && r.First.Start.File == "" { // the chain's first transaction may begin there
			p, err = findBoundary(ctx, a, r, at, at.Offset+1)
		}
		switch {
		case err != nil:
			return at, err
		case p.IsZero():
			continue
		case timeline != "":
			return at, fmt.Errorf("%w, as GTID sets %s and %s; specify one of them", archive.ErrAmbiguous, p.GTIDs, found.GTIDs)
		case !current:
			p.Server, p.File, p.Offset = at.Server, "", 0
		}
		found, timeline = p, r.Last.Timeline
	}
	if timeline == "" {
		return at, notArchivedError(catalog, "no transaction in the binlog archive begins or ends at that offset; find an offset with cdcd archive cat and mysqlbinlog")
	}
	found.Prepared = nil // the part that was read does not show all branches
	return found, nil
}

// findBoundary returns the position between transactions at a file and offset in r, or zero. It
// reads the transactions that begin before limit.
func findBoundary(ctx context.Context, a *archive.Archive, r archive.Range, at event.Position, limit uint64) (none event.Position, err error) {
	compare := func(file string, offset uint64) int { return binlog.ComparePlaces(at.File, at.Offset, file, offset) }
	start, end := r.First.Start, r.Last.End
	switch {
	case compare(end.File, end.Offset) == 0:
		return end, nil
	case compare(start.File, start.Offset) < 0, compare(end.File, end.Offset) > 0:
		return none, nil
	}
	at.Server = end.Server
	cursor, err := readTimeline(ctx, a, r.Last.Timeline, at, start)
	if cursor == nil {
		return none, err
	}
	defer cursor.Close()
	// A dump by GTIDs skips transactions, so its offsets count only from its first one.
	anchored := cursor.Segment().Start.File != ""
	var before event.Position
	after, err := binlog.SurveyChain(ctx, cursor, event.Position{File: at.File, Offset: limit}, func(g *binlog.Group) error {
		// Debezium's offsets point just after a GTID event.
		anchored = true
		if compare(g.Txn.File, g.Txn.Pos) == 0 || compare(g.Txn.File, g.Body) == 0 {
			before = g.Before
		}
		return nil
	})
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return none, err
	case anchored && compare(after.File, after.Offset) == 0:
		return after, nil
	}
	return before, nil
}

// readTimeline returns a cursor in a timeline for the first position that has one, or nil.
func readTimeline(ctx context.Context, a *archive.Archive, timeline string, positions ...event.Position) (*archive.Cursor, error) {
	for _, from := range positions {
		cursor, err := a.Read(ctx, from)
		_, inGap := errors.AsType[*archive.GapError](err)
		switch {
		case inGap, errors.Is(err, archive.ErrNotArchived), errors.Is(err, archive.ErrAmbiguous):
		case err != nil, cursor.Segment().Timeline == timeline:
			return cursor, err
		default:
			_ = cursor.Close()
		}
	}
	return nil, nil
}
