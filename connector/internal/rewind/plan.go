package rewind

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// Request describes a connector and the time to rewind it to.
type Request struct {
	Time   time.Time
	Server *source.Server
	Binlog binlog.Config // the connection and the captured tables
	// Read is the connector's position. It is zero if there is none that is valid on this server.
	Read       event.Position
	Version    schema.Version  // the table version at Read, or 0 if it is unknown
	History    []*schema.Table // oldest first
	NewTracker func() *schema.Tracker
}

// Result is a proven start point.
type Result struct {
	Position    event.Position
	Transaction string // the ID of the first transaction after Position
	Committed   time.Time
	Version     schema.Version  // the table version at Position
	Tables      []*schema.Table // the entries to append to the history
	End         event.Position  // the end of the binlog
}

// Plan finds the first transaction that committed at or after r.Time. If the connector cannot
// start there, the error wraps [source.ErrNoPlace].
func Plan(ctx context.Context, r Request) (Result, error) {
	oldest, err := checkRetained(ctx, r)
	if err != nil {
		return Result{}, err
	}
	before, err := r.Server.Inspect(ctx)
	if err != nil {
		return Result{}, err
	}
	// The definitions and branches are read first, so that the search covers concurrent changes.
	current, err := schema.Reload(ctx, r.Server, r.NewTracker(), nil)
	if err != nil {
		return Result{}, fmt.Errorf("read table definitions: %w", err)
	}
	prepared, err := listPrepared(ctx, r.Server, r.Read)
	if err != nil {
		return Result{}, err
	}
	info, err := r.Server.Inspect(ctx)
	if err != nil {
		return Result{}, err
	}
	s, err := newSearch(r, prepared)
	if err != nil {
		return Result{}, err
	}
	r.Binlog.Start.File = oldest
	if s.result.End, err = binlog.Survey(ctx, r.Binlog, r.Server.Query, info.Position, s.visit); err != nil {
		return Result{}, fmt.Errorf("search the binlog: %w", err)
	}
	if err := s.finish(); err != nil {
		return Result{}, err
	}
	s.result.Version, s.result.Tables, err = proveDefinitions(ctx, s, current, before.Position)
	return s.result, err
}

// checkRetained returns the oldest binlog file. It fails if a purged transaction may have
// committed at or after r.Time.
func checkRetained(ctx context.Context, r Request) (string, error) {
	files, err := r.Server.Query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return "", fmt.Errorf("list the server's binlog files: %w", err)
	}
	if len(files) == 0 || len(files[0]) == 0 {
		return "", errors.New("the server has no binlog file")
	}
	oldest := files[0][0].String
	created, err := binlog.FileCreated(ctx, r.Binlog, oldest)
	if earliest := created.Add(time.Second); err == nil && r.Time.Before(earliest) {
		err = refusef("the oldest binlog file, %s, is complete only from %s; choose that time or a later one", oldest, formatTime(earliest))
	}
	return oldest, err
}

func refusef(format string, args ...any) error {
	return fmt.Errorf("%w: %s", source.ErrNoPlace, fmt.Sprintf(format, args...))
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
