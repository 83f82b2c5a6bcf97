package rewind

import (
	"cmp"
	"context"
	"errors"
	"io"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
)

// planPosition proves the definitions at r.Position. It reads only the binlog that the connector
// skips or, for an earlier position, the binlog that it will read.
func (p *planner) planPosition(ctx context.Context) (Result, error) {
	read, err := binlog.NewCover(p.Read)
	if err != nil {
		return Result{}, err
	}
	switch forward, err := read.PassedBy(p.Position); {
	case err != nil:
		return Result{}, err
	case forward && !p.Read.IsZero() && p.Version != 0:
		if found, err := p.skip(ctx); err == nil || !p.Archived {
			return found, err
		}
	}
	if err := p.inspectServer(ctx); err != nil {
		return Result{}, err
	}
	if p.Archived {
		return p.searchArchive(ctx)
	}
	s, err := newSearch(p.Request, p.prepared)
	if err != nil {
		return Result{}, err
	}
	s.target, s.first = binlog.ExecutedSet{}, p.Position // the first group follows the position
	if s.result.End, err = p.survey(ctx, p.Position, p.end, s.visit); err != nil {
		return Result{}, err
	}
	s.result.Position = p.Position
	return p.prove(ctx, s)
}

// skip applies the DDL between the connector's position and a later one to the stored definitions.
func (p *planner) skip(ctx context.Context) (Result, error) {
	s, err := newSearch(p.Request, nil)
	if err != nil {
		return Result{}, err
	}
	info, err := p.Server.Inspect(ctx)
	if err != nil {
		return Result{}, err
	}
	s.first = p.Read
	end := info.Position
	if p.Position.File != "" && !p.Archived {
		end = p.Position
	}
	var next *event.Position
	reached, err := p.survey(ctx, p.Read, end, func(g *binlog.Group) error {
		if g.Txn.File == p.Position.File && g.Body == p.Position.Offset { // Debezium's offsets point just after a GTID event
			next = new(p.Position)
			next.Prepared = g.Before.Prepared
			return io.EOF
		}
		if skipped, err := s.target.HasTxn(g.Txn); !skipped {
			next = new(g.Before)
			return cmp.Or(err, io.EOF)
		}
		for i := range g.DDL {
			g.DDL[i].RowsLeftOut = true
		}
		return s.visit(g)
	})
	if next != nil && errors.Is(err, io.EOF) {
		reached, err = *next, nil
	}
	if err != nil {
		return Result{}, err
	}
	if passed, err := s.target.PassedBy(reached); !passed {
		return Result{}, cmp.Or(err, refusef("the binlog has other transactions before the position; check that the position is from this server"))
	}
	s.result = Result{Position: p.Position, End: info.Position}
	s.result.Position.Prepared = reached.Prepared
	s.result.Version, s.result.Tables, err = proveDefinitions(ctx, s, nil, end)
	return s.result, err
}

// survey visits the groups from start to end, on the server or in the archive.
func (p *planner) survey(ctx context.Context, start, end event.Position, visit func(*binlog.Group) error) (_ event.Position, err error) {
	cfg := p.Binlog
	if p.Archive != nil {
		if cfg.Archive, err = archive.Open(ctx, *p.Archive); err != nil {
			return start, err
		}
		defer cfg.Archive.Close()
	}
	cfg.Start, cfg.Fallback.Stored = start, start
	if start.Server != cfg.Server {
		cfg.Start.Server, cfg.Start.File, cfg.Start.Offset = cfg.Server, "", 0
	}
	return binlog.SurveyFrom(ctx, cfg, end, visit)
}
