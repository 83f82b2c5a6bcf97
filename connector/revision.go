package connector

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"cdcd/event"
	"cdcd/offsets"
	"cdcd/sink/target"
	"cdcd/source"
)

// revisions numbers the records of rows, so that a consumer can tell which of two is the
// later: see docs/revisions.md. It is a hybrid logical clock over the source's commit times.
// The zero value counts nothing.
//
// Without Kafka transactions records may be out whose state is not stored. They have to get
// the same revisions when they are written again, or a new change could get one that a
// consumer has seen. So there the clock moves only by what the binlog holds, or is stored
// before anything carries it.
type revisions struct {
	counted bool
	atomic  bool   // records and state are one Kafka transaction
	stream  string // the header cdcd.stream; "" where records get no headers
	last    int64
}

// next returns the revision of the first of so many records that rows have made. Those of
// changes go on from it, and copied rows all have it.
func (r *revisions) next(rows *event.Rows, records int) int64 {
	switch {
	case !r.counted || records == 0:
		return 0
	case rows.Op != event.Read:
		first := max(r.last+2, rows.Meta.Micros) // last+1 is left to copied rows
		r.last = first + int64(records) - 1
		return first
	case rows.Meta.Snapshot == event.IncrementalRead && r.atomic:
		r.last++
	}
	return r.last + 1
}

// errNoRevisions says that revisions are asked for where they cannot be stored yet.
var errNoRevisions = errors.New("cdcd.revision.headers needs release 0.2 on all nodes, and then: cdcd cluster finalize")

// openRevisions decides whether a session that goes on from a state counts revisions. It does
// where it can, so that the headers may be turned off and on.
func (c *Connector) openRevisions(s event.State) (revisions, error) {
	r := revisions{counted: c.cfg.Revisions, atomic: c.fenced()}
	cluster := ""
	if store, ok := c.deps.Store.(Clustered); ok {
		cluster = store.Cluster()
		r.counted = store.Level() >= offsets.Level2 || s.Revision != 0
	}
	if !c.cfg.Revisions {
		return r, nil
	}
	if !r.counted {
		return r, errNoRevisions
	}
	r.stream = cluster + "/" + c.cfg.Name
	return r, nil
}

// raise moves a state's revision above all that records have had, and to the server's time.
// That is how a connector which has lost its state finds its way back.
func (r *revisions) raise(ctx context.Context, srv *source.Server, s *event.State) error {
	if !r.counted {
		return nil
	}
	rows, err := srv.Query(ctx, "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))")
	if err != nil {
		return fmt.Errorf("ask the server for its time: %w", err)
	}
	if len(rows) != 1 {
		return fmt.Errorf("ask the server for its time: %d rows came", len(rows))
	}
	now, err := strconv.ParseInt(rows[0][0].String, 10, 64)
	if err != nil {
		return fmt.Errorf("ask the server for its time: %w", err)
	}
	s.Revision = max(s.Revision+1, now)
	return nil
}

// reviseCopy gives the rows of a view a revision of their own.
func (c *Connector) reviseCopy(ctx context.Context, b *startPoint, out target.Sink) error {
	r := &c.revisions
	if err := r.raise(ctx, b.copy.sessions[0], &b.state); err != nil || r.atomic || r.stream == "" {
		return err
	}
	return c.store(ctx, out, b.state)
}
