package rewind

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/problem"
)

var errNothingOlder = problem.New("archive.starts-late", "the readable part of the binlog archive starts too late")

// searchArchive searches the archive and then the server. If a part of the archive expires, is
// damaged, or was lost in a failover, the search restarts after that part.
func (p *planner) searchArchive(ctx context.Context) (Result, error) {
	a, err := archive.Open(ctx, *p.Archive)
	if err != nil {
		return Result{}, err
	}
	defer a.Close()
	var from, last event.Position
	var failure error
	for tried := map[string]bool{}; ; tried[from.String()] = true {
		catalog, err := a.List(ctx)
		if err != nil {
			return Result{}, err
		}
		oldest, ok := catalog.Oldest()
		if errors.Is(failure, binlog.ErrArchiveAhead) {
			oldest = archive.Header{Start: last, Written: p.earliest}
		}
		if from = oldest.Start; !ok || tried[from.String()] || (from.GTIDs == nil && from.Server != p.Binlog.Server) {
			return Result{}, cmp.Or(failure, describeLastGap(catalog), errNothingOlder)
		}
		s, err := newSearch(p.Request, p.prepared)
		if err != nil {
			return Result{}, err
		}
		last, err = p.surveyFrom(ctx, a, oldest, s)
		switch {
		case err == nil:
			s.result.End = last
			if s.archived {
				s.result.Origins = originsAfter(catalog, s.result.Position)
			}
			return p.prove(ctx, s)
		case !errors.Is(err, binlog.ErrArchive) && !errors.Is(err, binlog.ErrArchiveAhead) && !errors.Is(err, binlog.ErrPurged):
			return Result{}, errors.Join(err, cmp.Or(failure, describeLastGap(catalog)))
		}
		failure = err
	}
}

// describeLastGap returns the archive's newest gap, or nil.
func describeLastGap(catalog *archive.Catalog) error {
	if gaps := catalog.Gaps(); len(gaps) > 0 {
		return gaps[len(gaps)-1]
	}
	return nil
}

// surveyFrom runs s from the start of a segment to the end of the server's binlog.
func (p *planner) surveyFrom(ctx context.Context, a *archive.Archive, first archive.Header, s *search) (event.Position, error) {
	if !p.Position.IsZero() {
		if inside, err := position.Covers(p.Position, first.Start); !inside {
			return first.Start, cmp.Or(err, errNothingOlder)
		}
	}
	cfg := p.Binlog
	s.first, cfg.Archive, cfg.Start, cfg.Fallback.Stored = first.Start, a, first.Start, first.Start
	if cfg.Start.GTIDs != nil { // the file may be another server's
		cfg.Start.Server, cfg.Start.File, cfg.Start.Offset = cfg.Server, "", 0
	}
	checked := !p.Position.IsZero()
	return binlog.SurveyFrom(ctx, cfg, p.end, func(g *binlog.Group) error {
		if !checked {
			checked = true
			if err := p.checkArchived(g, first.Written); err != nil {
				return err
			}
		}
		return s.visit(g)
	})
}

// checkArchived fails if a transaction before the archive may have committed at or after the
// requested time. Such a transaction precedes both the first group and the first upload.
func (p *planner) checkArchived(first *binlog.Group, uploaded time.Time) error {
	earliest := first.Committed
	if first.Precision == time.Second {
		earliest = earliest.Add(time.Second)
	}
	if uploaded.Before(earliest) {
		earliest = uploaded
	}
	switch {
	case !p.Time.Before(earliest):
		return nil
	case p.earliest.Before(earliest):
		return errNothingOlder
	}
	return refusef("the binlog archive is complete only from %s; choose that time or a later one", formatTime(earliest))
}

// originsAfter returns the distinct origins of the chains that end after a position.
func originsAfter(catalog *archive.Catalog, at event.Position) (origins []archive.Origin) {
	for _, r := range catalog.Ranges() {
		passed, _ := position.Covers(at, r.Last.End) // both were parsed before
		if !passed && !slices.Contains(origins, r.Last.Origin) {
			origins = append(origins, r.Last.Origin)
		}
	}
	return origins
}
