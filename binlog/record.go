package binlog

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"time"

	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/problem"
)

// Record appends one binlog dump, from cfg.Start, to a chain of the archive. It verifies the start
// position as [Open] does, omits the rows of tables that cfg.Capture rejects, and flushes w when
// that is due. It needs no table definitions, and keeps the events that would stop a [Tailer].
//
// Record calls progress a few times per second at most, with the commit time of the last
// transaction (zero before the first) and whether the server has sent its whole binlog. It never
// reconnects, and returns the first error. The caller then flushes and closes w.
func Record(ctx context.Context, cfg Config, w *archive.Writer, progress func(committed time.Time, idle bool)) error {
	cfg.Start.Prepared, cfg.Archive = nil, nil
	t, err := Open(ctx, cfg)
	defer func() { _ = t.Close() }()
	for err == nil {
		c := newRecorder(t, w, progress)
		switch err = c.run(ctx); {
		case errors.Is(err, errUnreadable):
			return t.resetError(ctx, err)
		case !t.prepareFallback(err):
			return err
		case c.appended: // another dump needs another chain
			return fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err))
		}
		if err = t.disconnect(); err == nil {
			err = t.connect(ctx)
		}
	}
	return err
}

// chainWriter is the part of [archive.Writer] that a recorder uses.
type chainWriter interface {
	SetFile(archive.File)
	Append(archive.Event) error
	Mark(end *event.Position, committedMicros int64)
	Due() time.Time
	Flush() error
}

const (
	progressInterval = 250 * time.Millisecond
	// flushDelay is how long a flush waits for the end of a transaction, so that reading can start
	// at the next segment.
	flushDelay = 100 * time.Millisecond
)

// recorder finds the group boundaries of a dump. Its reader tracks the file, offset, format and
// GTIDs, but interprets no statements or rows.
type recorder struct {
	tailer   *Tailer // tailer.last is the last boundary
	reader   *reader
	writer   chainWriter
	filter   rowsFilter
	payloads payloadReader

	inGroup  bool // a group has begun
	inTxn    bool // the group does not end with its first statement
	repeated bool // the start position contains the group's GTID
	rotating bool // a rotate event awaits its format description

	appended bool // the chain has events
	unmarked bool // the chain has events after its last boundary
	flushDue bool

	lastBeat event.Position // file and offset of the last heartbeat
	probedAt time.Time      // time of the last call to probeOffset

	progress   func(time.Time, bool)
	reportedAt time.Time
	committed  int64 // commit time of the last group, in microseconds
	idle       bool
}

func newRecorder(t *Tailer, w chainWriter, progress func(time.Time, bool)) *recorder {
	t.last.Flavor, t.last.Server = t.cfg.Flavor, t.cfg.Server
	c := &recorder{tailer: t, reader: t.reader, writer: w, progress: progress}
	c.filter = rowsFilter{capture: t.cfg.Capture, output: c.appendEvent, tables: map[uint64]mappedTable{}}
	return c
}

func (c *recorder) run(ctx context.Context) error {
	defer c.payloads.close()
	r := c.reader
	for {
		events, err := c.nextEvents(ctx)
		if err != nil {
			return err
		}
		r.verified = r.format != nil && r.format.checksum != 0 && r.stream.Verified()
		for i, raw := range events {
			if err := c.recordEvent(ctx, raw, i == len(events)-1); err != nil {
				return err
			}
		}
	}
}

// nextEvents waits for events. It reports progress first, and flushes the writer when that is due.
func (c *recorder) nextEvents(ctx context.Context) ([][]byte, error) {
	for {
		now, deadline := time.Now(), c.writer.Due()
		c.reportProgress(now)
		c.flushDue = !deadline.IsZero() && !now.Before(deadline)
		if !deadline.IsZero() && c.unmarked {
			deadline = deadline.Add(flushDelay)
		}
		if c.flushDue && !now.Before(deadline) {
			if err := c.writer.Flush(); err != nil {
				return nil, err
			}
			continue
		}
		c.reader.stream.SetDeadline(deadline)
		if events, err := c.reader.stream.Next(ctx); len(events) > 0 || err != nil {
			return events, err
		}
		if time.Now().Before(deadline) { // Config.ReadTimeout expired first
			return nil, fmt.Errorf("%w: %w", errConnectionLost, os.ErrDeadlineExceeded)
		}
	}
}

func (c *recorder) reportProgress(now time.Time) {
	if c.progress == nil || (c.committed == 0 && !c.idle) || now.Sub(c.reportedAt) < progressInterval {
		return
	}
	var committed time.Time
	if c.committed != 0 {
		committed = time.UnixMicro(c.committed)
	}
	c.reportedAt = now
	c.progress(committed, c.idle)
}

// recordEvent verifies and records an event of the dump. last is set for the last of a batch.
func (c *recorder) recordEvent(ctx context.Context, raw []byte, last bool) (err error) {
	r := c.reader
	h, before := &r.header, r.pos
	if err := h.parse(raw); err != nil {
		return r.annotateError(before, err)
	}
	start, size := r.advancePosition(h), len(raw)-checksumSize
	if !r.verified || size < headerSize || h.Type == typeFormatDescription {
		if size, err = r.format.verifyChecksum(h, raw); err != nil {
			return r.annotateError(start, err)
		}
	}
	e := archive.Event{Start: start, End: r.pos, Data: raw[:size]}
	c.idle = false
	switch h.Type { //nolint:exhaustive // recordGroupEvent accepts every other type
	case typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID:
		err = c.onGTID(e, before)
	case typeTransactionPayload:
		err = c.onPayload(ctx, e)
	case typeRotate:
		c.rotating, c.repeated = true, false
		if err = r.onRotate(e.Data[headerSize:]); err == nil {
			err = c.appendEvent(e)
		}
	case typeFormatDescription:
		e.Start = before
		if err = r.checkFileSwitch(ctx); err == nil {
			err = c.onFormat(e)
		}
	case typeHeartbeat, typeHeartbeatV2:
		if last && !c.inGroup && !c.rotating {
			return c.onHeartbeat(ctx)
		}
	case typePreviousGTIDs, typeStop, typeMariaGTIDList, typeMariaCheckpoint:
		if err = c.appendEvent(e); err == nil && !c.inGroup {
			err = c.markOffset()
		}
	default:
		err = c.recordGroupEvent(e)
	}
	if err != nil {
		return r.annotateError(start, err)
	}
	return nil
}

// recordGroupEvent records an event that may also occur in a compressed transaction.
func (c *recorder) recordGroupEvent(e archive.Event) error {
	t := c.reader.header.Type
	if rowsEvents[t].op != 0 {
		kind := witness.Captured
		dropped, err := c.filter.filterRows(e, e.Data)
		if dropped {
			kind = witness.Uncaptured
		}
		c.reader.witness.AddEvent(kind, c.reader.header.Timestamp, e.Data[headerSize:])
		return err
	}
	switch t { //nolint:exhaustive // every other type is kept
	case typeTableMap:
		return c.filter.onTableMap(e)
	case typeMariaPartialRows:
		c.reader.witness.AddHidden()
		return c.filter.onFragment(e)
	case typeRowsQuery, typeMariaAnnotateRows:
		c.filter.holdQuery(e)
		return nil
	}
	if t == typeQuery && !c.inGroup && c.reader.format.omitsAnonymousGTIDs() {
		c.reader.witness.Begin("", 0, e.Start)
	}
	role := eventRole(t, e.Data[headerSize:])
	if role.resolvesXA(c.inTxn) {
		c.reader.witness.AddEvent(witness.Empty, c.reader.header.Timestamp, nil)
	}
	if role == roleStatement { // DDL inside a transaction reports the last rows query too
		c.reader.witness.AddEvent(witness.Uncaptured, c.reader.header.Timestamp, nil)
		if err := c.filter.releaseQuery(e.Start); err != nil {
			return err
		}
	}
	switch err := c.appendEvent(e); {
	case err != nil:
		return err
	case t == typeIncident && !c.inGroup: // in a dump by GTIDs, skipped transactions may follow
		return c.markOffset()
	case role == roleBegin:
		c.inGroup, c.inTxn = true, true
	case role == roleEnd, role == roleStatement && !c.inTxn:
		return c.endGroup(e.End)
	}
	return nil
}

func (c *recorder) appendEvent(e archive.Event) error {
	if c.repeated {
		return nil
	}
	c.appended, c.unmarked = true, true
	return c.writer.Append(e)
}

// onGTID begins a group. before is the end of the previous event.
func (c *recorder) onGTID(e archive.Event, before uint64) (err error) {
	if c.inGroup { // the previous group ended with an incident or an unknown event
		if err := c.endGroup(before); err != nil {
			return err
		}
	}
	r := c.reader
	g, maria := &r.lastGTID, r.header.Type == typeMariaGTID
	if err := g.parse(&r.header, e.Data[headerSize:]); err != nil {
		return err
	}
	if g.gtid != nil && maria != (r.cfg.flavor == event.MariaDB) {
		return fmt.Errorf("the binlog was not written by a %s server: GTID %s; check connector.class", r.cfg.flavor, g.gtid)
	}
	if c.repeated, err = r.wasRead(g.gtid); err != nil {
		return err
	}
	if err := r.guard.checkNew(g.gtid); err != nil {
		return err
	}
	r.pendingGTID, r.micros = g.gtid, cmp.Or(g.commitMicros, g.anonymousMicros)
	c.inGroup, c.inTxn = true, g.beginsTxn(r.header.Type)
	var text string
	if g.gtid != nil {
		text = r.allocator.gtids.Text(g.gtid)
	}
	r.witness.Begin(text, r.micros, e.Start)
	return c.appendEvent(e)
}

// onPayload records the events of a compressed transaction with the offsets of e.
func (c *recorder) onPayload(ctx context.Context, e archive.Event) (err error) {
	if err := c.payloads.open(e.Data[headerSize:]); err != nil {
		return err
	}
	h := &c.reader.header
	for ctx.Err() == nil {
		if e.Data, err = c.payloads.next(); e.Data == nil {
			return err
		}
		if err := h.parse(e.Data); err != nil {
			return err
		}
		if !h.Type.insidePayload() {
			return fmt.Errorf("compressed transaction contains an unexpected event of type %d; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog", h.Type)
		}
		if err := c.recordGroupEvent(e); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// onFormat begins a file. An open group was truncated by a crash and rolled back, so its GTID is
// not recorded.
func (c *recorder) onFormat(e archive.Event) error {
	r := c.reader
	if err := r.onFormat(e.Data[headerSize:]); err != nil {
		return err
	}
	c.resetGroup()
	c.filter.setFormat(r.format)
	c.rotating, r.verified = false, false
	if err := c.appendEvent(e); err != nil {
		return err
	}
	// A segment that begins with this event is read from the last boundary, in the previous file.
	c.writer.SetFile(archive.File{Name: r.file, Format: e.Data})
	return c.markOffset()
}

// onHeartbeat handles a heartbeat between groups. The server is idle, or is skipping the
// transactions that a dump by GTIDs excludes.
func (c *recorder) onHeartbeat(ctx context.Context) error {
	r, t := c.reader, c.tailer
	beat := event.Heartbeat{File: r.file, Offset: extendOffset(r.pos, r.header.LogPos)}
	if err := t.checkIdleDump(ctx, beat); err != nil {
		return err
	}
	c.idle = beat.Offset == r.pos || (beat.File == c.lastBeat.File && beat.Offset == c.lastBeat.Offset)
	c.lastBeat.File, c.lastBeat.Offset = beat.File, beat.Offset
	switch {
	case r.minPosition != nil && c.probeOffset(ctx, beat):
		r.minPosition, c.idle = nil, true
		return c.mark(beat.Offset, 0)
	case !c.unmarked:
		return nil
	case r.minPosition == nil:
		return c.mark(r.pos, 0)
	}
	c.writer.Mark(&t.last, 0)
	c.unmarked = false
	return nil
}

// probeOffset reports whether a dump could resume at the offset of a heartbeat. Until a dump by
// GTIDs sends a transaction, excluded ones may follow any offset, so only the server can confirm
// that. After an error, a later heartbeat repeats the check.
func (c *recorder) probeOffset(ctx context.Context, beat event.Heartbeat) bool {
	cfg, at := &c.tailer.cfg, c.tailer.last
	if time.Since(c.probedAt) < cfg.Heartbeat/2 {
		return false
	}
	at.File, at.Offset = beat.File, beat.Offset
	valid, err := probePosition(ctx, *cfg, at)
	c.probedAt = time.Now()
	return valid && err == nil
}

func (c *recorder) endGroup(offset uint64) error {
	r := c.reader
	if c.repeated {
		c.resetGroup()
		return nil
	}
	c.committed = cmp.Or(r.micros, int64(r.header.Timestamp)*1e6)
	r.recordGTID()
	r.witness.Commit()
	r.minPosition = nil
	c.resetGroup()
	return c.mark(offset, c.committed)
}

func (c *recorder) resetGroup() {
	c.inGroup, c.inTxn, c.repeated = false, false, false
	c.reader.pendingGTID, c.reader.micros = nil, 0
	c.reader.witness.Discard()
	c.filter.resetGroup()
}

// markOffset marks a boundary after an event outside a group, if the offset is safe to resume from.
// It ignores an unchanged offset, so that a dump that fails at once stores no segment.
func (c *recorder) markOffset() error {
	r, last := c.reader, &c.tailer.last
	if r.minPosition != nil || (r.file == last.File && r.pos <= last.Offset) {
		return nil
	}
	return c.mark(r.pos, 0)
}

// mark ends the appended events with a boundary at an offset of the current file.
func (c *recorder) mark(offset uint64, committedMicros int64) error {
	last := &c.tailer.last
	c.reader.fillPosition(last)
	last.Offset, c.unmarked = offset, false
	c.writer.Mark(last, committedMicros)
	if !c.flushDue {
		return nil
	}
	c.flushDue = false
	return c.writer.Flush()
}

// groupRole is the effect of an event on group boundaries.
type groupRole uint8

const (
	roleNone      groupRole = iota
	roleBegin               // begins a transaction or an XA branch
	roleEnd                 // ends the group
	roleStatement           // ends the group unless a transaction has begun
)

// resolvesXA reports whether the event is an XA COMMIT or XA ROLLBACK in its own group.
func (r groupRole) resolvesXA(inTxn bool) bool { return r == roleEnd && !inTxn }

// beginsTxn reports whether the GTID event, which has type t, also acts as BEGIN or XA START.
func (e *gtidEvent) beginsTxn(t eventType) bool {
	return e.preparesXA || (t == typeMariaGTID && !e.standalone && !e.resolvesXA && !e.noOpAlter)
}

// eventRole classifies an event that follows a group's GTID event.
func eventRole(t eventType, body []byte) groupRole {
	switch t { //nolint:exhaustive // no other type is a boundary
	case typeQuery, typeMariaQueryCompressed, typeExecuteLoadQuery:
		return queryRole(t, body)
	case typeXID, typeXAPrepare:
		return roleEnd
	case typeIncident:
		return roleStatement
	}
	return roleNone
}

// queryRole classifies a query event as [reader.onQuery] does.
func queryRole(t eventType, body []byte) groupRole {
	// The server generates the frequent statements, so their first bytes identify them without
	// an allocation. See parseBegin for the layout.
	const database, variables, head, prefix = 8, 11, 13, 32
	if t == typeQuery && len(body) >= head {
		text := body[min(len(body), head+int(binary.LittleEndian.Uint16(body[variables:]))+int(body[database])+1):]
		switch {
		case string(text) == "BEGIN":
			return roleBegin
		case len(text) > 0 && text[0] >= 'A' && text[0] <= 'Z':
			return statementRole(string(text[:min(len(text), prefix)]))
		}
	}
	q, _ := parseQuery(t, body) // a malformed event has no text, and stops only the connector
	return statementRole(q.text)
}

func statementRole(text string) groupRole {
	nextWord := func() string {
		word, rest := queryEvent{text: text}.firstKeyword()
		text = rest[len(word):]
		return word
	}
	switch nextWord() {
	case "BEGIN":
		return roleBegin
	case "COMMIT":
		return roleEnd
	case "SAVEPOINT":
		return roleNone
	case "ROLLBACK":
		if second, third := nextWord(), nextWord(); second == "TO" || third == "TO" {
			return roleNone
		}
		return roleEnd
	case "XA":
		switch nextWord() {
		case "START", "BEGIN":
			return roleBegin
		case "PREPARE", "COMMIT", "ROLLBACK":
			return roleEnd
		}
		return roleNone
	}
	return roleStatement
}
