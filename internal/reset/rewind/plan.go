package rewind

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/schema"
	"cdcd/source"
)

// Request describes a connector and the time to rewind it to.
type Request struct {
	Time     time.Time
	Position event.Position  // replaces Time unless it is zero; the result of [Locate]
	Archived bool            // only the archive has Position
	Archive  *archive.Config // nil if the archive is off
	Server   *source.Server
	Binlog   binlog.Config // the connection and the captured tables
	// Read is the connector's position. It is zero if there is none that is valid on this server.
	Read       event.Position
	Version    schema.Version  // the table version at Read, or 0 if it is unknown
	History    []*schema.Table // oldest first
	NewTracker func() *schema.Tracker
}

// Result is a proven start point.
type Result struct {
	Position    event.Position
	Transaction string // the ID of the first transaction after Position; "" after a forward skip
	Committed   time.Time
	Version     schema.Version  // the table version at Position
	Tables      []*schema.Table // the entries to append to the history
	End         event.Position  // the end of the binlog
	// Origins describes the archived chains after Position. It is empty if the server has Position.
	Origins []archive.Origin
	// OmitsBranches is set if Position lacks an XA branch that was prepared before it. The stream
	// sets a mark if that branch commits.
	OmitsBranches bool

	// Loaded holds the server's definitions, if Tables is derived from them instead of the history.
	Loaded []*schema.Table
	// Skipped holds the unread statements before Position or Loaded. Repeated holds those after Position
	// that were read, or that precede Loaded.
	Skipped, Repeated []schema.DDL
}

// Plan proves the definitions at r.Position, or at the first transaction that committed at or after
// r.Time. If the connector cannot start there, the error wraps [source.ErrNoPlace].
func Plan(ctx context.Context, r Request) (Result, error) {
	p := &planner{Request: r}
	if !r.Position.IsZero() {
		return p.planPosition(ctx)
	}
	if err := p.inspectServer(ctx); err != nil {
		return Result{}, err
	}
	found, err := p.searchServer(ctx)
	if r.Archive == nil || !errors.Is(err, source.ErrNoPlace) {
		return found, err
	}
	found, archiveErr := p.searchArchive(ctx)
	switch {
	case errors.Is(archiveErr, errNothingOlder):
		return found, err
	case archiveErr != nil && !errors.Is(archiveErr, source.ErrNoPlace):
		return found, fmt.Errorf("%w. The binlog archive cannot be used: %w", err, archiveErr)
	}
	return found, archiveErr
}

// planner holds the facts about the server that each search needs. They are read first, because
// the connection is idle during a search and may time out.
type planner struct {
	Request
	oldestFile     string
	earliest       time.Time // every purged transaction committed before this time
	current        history   // the definitions, read between loadStart and end
	prepared       []string
	loadStart, end event.Position
}

func (p *planner) inspectServer(ctx context.Context) error {
	files, err := p.Server.Query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return fmt.Errorf("list the server's binlog files: %w", err)
	}
	// A file that was deleted without PURGE BINARY LOGS is listed with size 0. A search cannot cross it.
	for _, file := range slices.Backward(files) {
		if len(file) < 2 || file[1].String == "0" {
			break
		}
		p.oldestFile = file[0].String
	}
	if p.oldestFile == "" {
		return errors.New("the server has no binlog file; check that log_bin is on")
	}
	created, err := binlog.FileCreated(ctx, p.Binlog, p.oldestFile)
	if err != nil {
		return err
	}
	before, err := p.Server.Inspect(ctx)
	if err != nil {
		return err
	}
	// The definitions and branches are read before the end, so that the search covers concurrent changes.
	if p.current, err = schema.Reload(ctx, source.Servers{p.Server}, p.NewTracker(), nil); err != nil {
		return fmt.Errorf("read table definitions: %w", err)
	}
	if p.prepared, err = listPrepared(ctx, p.Server, p.Read); err != nil {
		return err
	}
	after, err := p.Server.Inspect(ctx)
	p.earliest, p.loadStart, p.end = created.Add(time.Second), before.Position, after.Position
	return err
}

func (p *planner) searchServer(ctx context.Context) (Result, error) {
	if p.Time.Before(p.earliest) {
		return Result{}, refusef("the oldest binlog file, %s, is complete only from %s; choose that time or a later one", p.oldestFile, formatTime(p.earliest))
	}
	s, err := newSearch(p.Request, p.prepared)
	if err != nil {
		return Result{}, err
	}
	cfg := p.Binlog
	cfg.Start.File = p.oldestFile
	if s.result.End, err = binlog.Survey(ctx, cfg, p.Server.Query, p.end, s.visit); err != nil {
		return Result{}, fmt.Errorf("search the binlog: %w", err)
	}
	return p.prove(ctx, s)
}

func (p *planner) prove(ctx context.Context, s *search) (_ Result, err error) {
	if err := s.finish(); err != nil {
		return Result{}, err
	}
	s.result.Version, s.result.Tables, err = proveDefinitions(ctx, s, p.current, p.loadStart)
	return s.result, err
}

func refusef(format string, args ...any) error {
	return fmt.Errorf("%w: %s", source.ErrNoPlace, fmt.Sprintf(format, args...))
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
