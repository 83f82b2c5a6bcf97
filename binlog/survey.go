package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/schema"
)

// Group summarizes a transaction or standalone statement.
type Group struct {
	Txn *event.Txn
	// Before is the position at which the group begins. Its Prepared field lists the XA branches
	// that were prepared during the survey.
	Before event.Position
	Body   uint64 // offset of the first event after the GTID event
	// Committed is the original commit time. If the server logs none, it is the timestamp of the
	// group's last event, and Precision is a second.
	Committed time.Time
	Precision time.Duration
	DDL       []schema.DDL
	// Tables lists the captured tables whose rows the group changes.
	Tables []schema.ID
	// Prepares is the XID of the XA branch that the group prepares. Resolves is the XID of the
	// branch that it commits or, if RollsBack is set, rolls back.
	Prepares, Resolves string
	RollsBack          bool
	Archived           bool // the group was read from the archive

	reader *reader
}

// LacksColumnNames reports whether rows of g.Tables may have been logged without
// binlog_row_metadata=FULL, in this group or earlier in the survey.
func (g *Group) LacksColumnNames() bool {
	if len(g.Tables) == 0 {
		return false
	}
	r, found := g.reader, false
	for _, b := range r.tables {
		if !slices.Contains(g.Tables, b.id) {
			continue
		}
		if m, err := parseTableMap(r.cfg.flavor, b.raw, r.format.postHeaderLen(typeTableMap)); err != nil || !m.IsFull() {
			return true
		}
		found = true
	}
	return !found
}

// Survey calls visit for each group from the start of cfg.Start.File to the first group boundary
// at or after end, and returns the position of that boundary. The Group is reused after the call.
// Positions have GTIDs if end has any.
//
// Survey decodes no rows, so it ignores cfg.Tables. It does not interrupt other dumps.
func Survey(ctx context.Context, cfg Config, query queryFunc, end event.Position, visit func(*Group) error) (event.Position, error) {
	cfg = cfg.withDefaults()
	cfg.ServerID = 0
	start := event.Position{Flavor: cfg.Flavor, Server: cfg.Server, File: cfg.Start.File, Offset: uint64(len(magic))}
	if end.GTIDs != nil {
		var err error
		if start.GTIDs, err = executedBefore(ctx, query, cfg.Flavor, start.File); err != nil {
			return start, err
		}
	}
	stream, err := openDump(ctx, cfg, resumePlan{request: start})
	if err != nil {
		return start, fmt.Errorf("open binlog file %s: %w", start.File, err)
	}
	defer func() { _ = stream.Close() }()
	s := &survey{capture: cfg.Capture, visit: visit}
	s.reader, err = newReader(s.readerConfig(cfg), stream, start)
	if err != nil {
		return start, err
	}
	return s.run(ctx, end)
}

// SurveyFrom is like [Survey], but begins at cfg.Start and changes between cfg.Archive and the
// server as a [Tailer] does. It does not retry. With an error, it returns the last position.
func SurveyFrom(ctx context.Context, cfg Config, end event.Position, visit func(*Group) error) (event.Position, error) {
	cfg.ServerID = 0
	t, err := Open(ctx, cfg)
	defer func() { _ = t.Close() }()
	s := &survey{capture: cfg.Capture, visit: visit, tailer: t}
	for err == nil {
		r := t.reader
		s.reader, r.cfg.survey, r.cfg.tables, r.cfg.capture = r, s, s, captureNothing
		var last event.Position
		if last, err = s.run(ctx, end); err == nil {
			return last, nil
		}
		if Retryable(err) {
			// A dump by GTIDs ends before the end's offset if it skips the last transactions.
			if complete, _ := position.Covers(t.last, end); complete {
				return end, nil
			}
		} else if err = t.handleStreamError(ctx, err); err == nil {
			err = t.openSource(ctx)
		}
	}
	return t.last, err
}

// SurveyChain is like [Survey], but reads one chain of the archive. Files and offsets are those of
// the chain's server. It returns io.EOF if the chain ends first.
func SurveyChain(ctx context.Context, cursor *archive.Cursor, end event.Position, visit func(*Group) error) (_ event.Position, err error) {
	s, start := &survey{visit: visit}, cursor.Segment().Start
	if s.reader, err = newArchiveReader(s.readerConfig(Config{Flavor: start.Flavor, Server: start.Server}), cursor, start); err != nil {
		return start, err
	}
	return s.run(ctx, end)
}

// OldestRetained returns the earliest position at which the server can start a dump.
func OldestRetained(ctx context.Context, cfg Config) (event.Position, error) {
	server, err := inspectServer(ctx, cfg.withDefaults())
	return server.Oldest.Position, err
}

// executedBefore returns the GTID set at the start of a file. It includes MySQL's gtid_purged,
// because Previous_gtids omits the transactions that were restored from a backup.
func executedBefore(ctx context.Context, query queryFunc, flavor event.Flavor, file string) (event.GTIDSet, error) {
	logged, err := gtidsBefore(ctx, query, flavor, file)
	if err != nil || flavor == event.MariaDB {
		return logged, err
	}
	server, err := Inspect(ctx, query, flavor, position.Retained)
	if err != nil {
		return nil, err
	}
	return gtid.ParseMySQLSet(logged.String() + "," + server.Oldest.Before.String())
}

// survey collects groups from a reader that captures no table.
type survey struct {
	Tables  // nil: without captured tables, the reader calls only Follow and Table
	reader  *reader
	tailer  *Tailer              // opens the readers of SurveyFrom; otherwise nil
	capture func(schema.ID) bool // may be nil
	visit   func(*Group) error
	group   Group
	// captured caches the results of capture.
	captured map[schema.ID]bool
}

func captureNothing(schema.ID) bool { return false }

func (s *survey) readerConfig(cfg Config) readerConfig {
	return readerConfig{flavor: cfg.Flavor, server: cfg.Server, sources: cfg.Sources, tables: s, capture: captureNothing, survey: s}
}

// advanceTailer sets the position at which the next source continues.
func (s *survey) advanceTailer() {
	if t := s.tailer; t != nil {
		s.reader.fillPosition(&t.last)
		t.abandoned = nil
	}
}

func (s *survey) run(ctx context.Context, end event.Position) (last event.Position, err error) {
	r, g := s.reader, &s.group
	r.guard, s.captured = nil, map[schema.ID]bool{}
	for err == nil && (r.txn != nil || r.isForeign() || !Reached(r.file, r.pos, end)) {
		between := r.txn == nil
		if between {
			*g = Group{Tables: g.Tables[:0], reader: r}
			r.fillPosition(&g.Before)
		}
		err = s.step(ctx)
		if between {
			g.Txn, g.Body = r.txn, g.Before.Offset
			if r.header.Type.betweenGroups() {
				g.Body = r.pos
			}
		}
		if err == nil && s.endsGroup() {
			err = s.finishGroup()
		}
	}
	if r.payload != nil {
		r.payload.close()
	}
	r.fillPosition(&last)
	return last, err
}

// step handles one event.
func (s *survey) step(ctx context.Context) error {
	r := s.reader
	r.clearReady()
	if r.payload != nil {
		return r.stepPayload(ctx)
	}
	err := r.stepEvent(ctx)
	if errors.Is(err, ErrIncident) { // an incident stops only a connector that streams it
		r.witness.Errant.Reject()
		r.endGroup()
		s.advanceTailer()
		return nil
	}
	return err
}

// endsGroup reports whether the last event completed a group.
func (s *survey) endsGroup() bool {
	r := s.reader
	ended := len(r.ready) > 0 || r.resolved != nil
	r.resolved = nil // the branch has no buffered rows
	return ended && r.txn == nil && !r.header.Type.betweenGroups()
}

func (s *survey) finishGroup() error {
	r, g := s.reader, &s.group
	if g.Txn == nil { // a single event, on a server that logs no GTID events
		g.Txn = &event.Txn{File: g.Before.File, Pos: g.Before.Offset}
	}
	s.advanceTailer()
	g.Archived = r.replay != nil
	if g.Before.File != "" {
		g.Before.File, g.Before.Offset = g.Txn.File, g.Txn.Pos
	}
	g.Committed, g.Precision = time.UnixMicro(r.micros), time.Second
	if micros := cmp.Or(g.Txn.CommitMicros, r.lastGTID.anonymousMicros); micros != 0 {
		g.Committed, g.Precision = time.UnixMicro(micros), time.Microsecond
	}
	return s.visit(g)
}

// maxCachedTables limits survey.captured, because some applications keep creating new tables.
const maxCachedTables = 1 << 16

// recordTable adds the table of a rows event to the current group.
func (s *survey) recordTable(id schema.ID) {
	captured, known := s.captured[id]
	if !known {
		if len(s.captured) >= maxCachedTables {
			clear(s.captured)
		}
		captured = s.capture != nil && s.capture(id)
		s.captured[id] = captured
	}
	if captured && !slices.Contains(s.group.Tables, id) {
		s.group.Tables = append(s.group.Tables, id)
	}
}

// Follow adds a statement to the current group.
func (s *survey) Follow(d schema.DDL) ([]schema.Change, error) {
	s.group.DDL = append(s.group.DDL, d)
	return nil, nil
}

// Table returns nil, because a survey tracks no definitions.
func (s *survey) Table(schema.ID) *schema.Table { return nil }

// FileCreated returns the creation time of a binlog file, rounded down to a second. It does not
// interrupt other dumps.
func FileCreated(ctx context.Context, cfg Config, file string) (time.Time, error) {
	times, err := readFileTimes(ctx, cfg, file, 0)
	return time.Unix(int64(times.created), 0), err
}
