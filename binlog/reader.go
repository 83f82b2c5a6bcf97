package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog/internal/fields"
	"cdcd/binlog/internal/gtid"
	"cdcd/binlog/sqlcommenter"
	"cdcd/event"
	"cdcd/schema"
)

// Errors that end a stream for good. Each is wrapped with the position.
var (
	// ErrUnknownEvent: an event that cdcd does not know and that the server did
	// not mark as ignorable. Skipping it could lose rows.
	ErrUnknownEvent = errors.New("event type is not known to this version of cdcd")
	// ErrIncident: the server says that its binlog has a hole.
	ErrIncident = errors.New("the server wrote an incident event: its binlog is incomplete from here; take a new snapshot")
	// ErrStatementDML: a change of a captured table came as a statement.
	ErrStatementDML = errors.New("a captured table was changed in statement format; set binlog_format=ROW on the server and in all sessions, then take a new snapshot")
	// ErrNotInTable: rows of a table map that was not sent.
	ErrNotInTable = errors.New("rows event without its table map")
)

// Tables is what the reader needs of the schema tracker; *schema.Tracker
// implements it.
type Tables interface {
	Follow(schema.DDL) ([]schema.Change, error)
	// Adopt is called before the rows of a table in each statement.
	Adopt(txn schema.Transaction, id schema.ID) []schema.Change
	Resolve(*schema.TableMap) (*schema.Table, error)
	Table(schema.ID) *schema.Table
}

// readerConfig is what stays the same over the life of a reader.
type readerConfig struct {
	flavor   event.Flavor
	server   string // uuid or id of the server, for positions
	tables   Tables
	capture  func(schema.ID) bool
	sources  func(string) bool             // see Config.Sources; nil for all
	queries  bool                          // fill event.Meta.Query
	parts    bool                          // fill event.DDL.Parts
	leaveOut func(*event.Rows, error) bool // see Config.LeaveOut; nil for never
	unknown  func(group string)            // see Config.Unknown; nil for the log
	undone   map[string]bool
	proven   bool // the stream begins at the start's file and offset, which the server has confirmed
	// named tells what a table is that a statement names; nil when nobody can be asked.
	named     func(context.Context, schema.ID) (Named, error)
	hold      *hold        // rows of XA branches; outlives the reader
	temporary *temporaries // of sessions; outlives the reader
	tagger    *tagger      // outlives the reader; nil for no tags
	logger    *zap.Logger  // nil for none

	lastFile *fileIdentity // outlives the reader; nil if the stream is not a dump
}

// reader is the state machine that follows one stream: where it is, which
// transaction is open, which tables its row events mean. It has no goroutine
// and no clock: the same events give the same items.
type reader struct {
	cfg    readerConfig
	stream Stream
	format *formatDescription
	header header // of the event that is being handled
	groups groupMemory
	rows   *rowsMemory

	events   [][]byte // returned by the stream and not handled yet
	verified bool     // the stream has verified their checksums

	file     string
	pos      uint64 // end of the last event
	gtids    gtid.Set
	opening  gtidEvent      // the last one
	pending  gtid.ID        // the open group's GTID, nil if anonymous; points into opening
	prepared []event.Branch // XA branches not decided here; never changed in place

	again *catchUp        // what comes that was read before; nil when nothing does
	how   passage         // of the group that is being read
	floor *event.Position // the start, until a new group ends after it
	guard gtidGuard       // of groups that lie before the start; nil for none
	// started is the GTID set at the start of a verified MySQL dump, otherwise nil.
	started *gtid.MySQLSet

	txn      *event.Txn           // set by a GTID event or BEGIN, nil between groups
	open     bool                 // Begin was yielded, Commit not yet
	undone   bool                 // the group was read before, and ended in ROLLBACK
	foreign  bool                 // the group's rows are not wanted, because of who wrote them
	undoable bool                 // rows were yielded that a ROLLBACK takes back
	engine   engine               // of the last rows that were yielded
	idle     bool                 // the group's statement changes nothing: an ALTER that starts, or that failed
	origin   origin               // of the rows that follow
	session  sqlcommenter.Session // of the group, as far as it is known
	micros   int64                // time of the event that is being handled
	saved    savepoints           // what a ROLLBACK TO may still take back
	hold     *hold                // what waits for its transaction to be decided

	temporary *temporaries
	named     map[schema.ID]Named // answers of the server, until a statement may have changed them

	// The stream cannot return an event twice, so an event that was not handled stays here.
	unanswered *unansweredEvent // waits for the server's answer; nil for none
	failure    error            // the last event's error; every later call returns it

	tables  map[uint64]*binding
	payload *payloadStream    // events inside a TRANSACTION_PAYLOAD
	pieces  *pieces           // of a rows event that comes in parts; nil between them
	release *release          // a decided branch, which is yielded before the next event
	small   event.Transaction // has the ends of the last group
	ready   []event.Item      // items of the current event, or of a small transaction
	taken   int               // how many of them were yielded
}

// newReader starts at position start, between two transactions; the stream
// must be what [planResume] asks for there.
func newReader(cfg readerConfig, s Stream, start event.Position) (*reader, error) {
	r := &reader{
		cfg: cfg, stream: s, file: start.File, pos: start.Offset, tables: map[uint64]*binding{}, prepared: start.Prepared, hold: cfg.hold,
		temporary: cfg.temporary, named: map[schema.ID]Named{}, rows: &rowsMemory{},
	}
	if r.hold == nil {
		r.hold = newHold(0, "")
	}
	if r.temporary == nil {
		r.temporary = newTemporaries()
	}
	if r.cfg.tagger == nil {
		r.cfg.tagger = newTagger(nil, nil)
	}
	if start.GTIDs != nil {
		set, err := gtid.ParseSet(cfg.flavor, start.GTIDs.String())
		if err != nil {
			return nil, err
		}
		r.gtids = set
		if !cfg.proven {
			r.guard = newGTIDGuard(set)
		} else if started, ok := set.(*gtid.MySQLSet); ok {
			r.started = started
		}
	}
	return r, r.resume(start)
}

// resume prepares for a stream that may begin before start.
func (r *reader) resume(start event.Position) error {
	r.hold.retain(start.Prepared)
	if start.File == "" && start.GTIDs == nil {
		return nil // the beginning of the first file
	}
	plan, err := planResume(start, r.hold)
	if err != nil {
		return err
	}
	r.again = plan.again
	if plan.floor {
		r.floor = &start
	}
	if plan.ask.File != "" {
		r.file, r.pos = plan.ask.File, plan.ask.Offset
	}
	return nil
}

// more reads until more items are ready.
func (r *reader) more(ctx context.Context) (err error) {
	for ready := len(r.ready); len(r.ready) == ready && err == nil; {
		switch {
		case r.failure != nil:
			err = r.failure
		case r.unanswered != nil:
			e := r.unanswered
			r.unanswered = nil
			err = r.answer(ctx, e.question, e.start, e.body)
		case r.release != nil:
			if err = ctx.Err(); err == nil {
				err = r.stepRelease()
			}
		case r.payload != nil:
			err = r.stepPayload(ctx)
		default:
			err = r.step(ctx)
		}
	}
	return err
}

// step reads and handles one event of the stream.
func (r *reader) step(ctx context.Context) (err error) {
	if len(r.events) == 0 {
		if r.events, err = r.stream.Next(ctx); len(r.events) == 0 {
			return cmp.Or(err, errLate)
		}
		r.verified = r.format != nil && r.format.checksum != 0 && r.stream.Verified()
	}
	raw := r.events[0]
	r.events = r.events[1:]
	h := &r.header
	if err := h.parse(raw); err != nil {
		return r.fail(r.pos, err)
	}
	start := r.advance(h)
	end := len(raw) - checksumSize
	if f := r.format; f == nil || f.checksum == 0 || end < headerSize || h.Type == typeFormatDescription || !r.verified {
		if end, err = f.verify(h, raw); err != nil {
			return r.fail(start, err)
		}
	}
	body := raw[headerSize:end]
	if err := r.handle(h, start, body); err != nil {
		return r.answer(ctx, err, start, body)
	}
	return nil
}

// advance moves pos past the event and returns where the event starts. Headers
// hold 32 bits of the end position, MariaDB 11.4 none inside of a group, and a
// dump by GTID skips what it need not send; a server that strips checksums
// sends four bytes less than the event has in the file.
func (r *reader) advance(h *header) uint64 {
	if h.artificial() || h.Type == typeHeartbeat || h.Type == typeHeartbeatV2 {
		return r.pos
	}
	if h.Type == typeFormatDescription {
		// It stands at the start of a file, and is sent first wherever the dump
		// starts.
		r.pos = max(r.pos, uint64(h.LogPos))
		return r.pos
	}
	if h.LogPos == 0 {
		start := r.pos
		r.pos += uint64(h.Size)
		return start
	}
	end := extend(r.pos, h.LogPos)
	start := end - min(end, uint64(h.Size))
	if gap := end - r.pos; gap == uint64(h.Size)+4 {
		start = r.pos
	}
	r.pos = end
	return start
}

// extend returns the place whose low 32 bits are given: the first that is not
// before pos.
func extend(pos uint64, low uint32) uint64 {
	end := pos&^(1<<32-1) | uint64(low)
	if end < pos {
		end += 1 << 32
	}
	return end
}

// fail ends the stream with an error of the event at pos.
func (r *reader) fail(pos uint64, err error) error {
	r.failure = r.annotate(pos, err)
	return r.failure
}

// annotate adds the position and the GTID to an error.
func (r *reader) annotate(pos uint64, err error) error {
	if r.txn != nil && r.txn.GTID != "" {
		return fmt.Errorf("binlog %s:%d, GTID %s: %w", r.file, pos, r.txn.GTID, err)
	}
	return fmt.Errorf("binlog %s:%d: %w", r.file, pos, err)
}

// handle dispatches one event. Every type is handled or named as one that
// changes no row; what is left stops the stream.
func (r *reader) handle(h *header, start uint64, body []byte) error {
	if r.how == passedOver && !h.Type.betweenGroups() {
		return nil
	}
	r.micros = int64(h.Timestamp) * 1e6
	if r.pieces != nil && h.Type.interrupts() {
		return errPieces
	}
	switch h.Type {
	case typeTableMap:
		if r.foreign {
			return nil // rows of any other group have their own
		}
		return r.onTableMap(body)
	case typeWriteRowsV1, typeUpdateRowsV1, typeDeleteRowsV1, typeWriteRows, typeUpdateRows, typeDeleteRows, typePartialUpdateRows,
		typeMariaWriteRowsZ1, typeMariaUpdateRowsZ1, typeMariaDeleteRowsZ1,
		typeMariaWriteRowsZ2, typeMariaUpdateRowsZ2, typeMariaDeleteRowsZ2:
		if r.foreign {
			return nil
		}
		return r.onRows(h, start, body)
	case typeMariaPartialRows:
		if r.foreign {
			return nil
		}
		return r.onPiece(start, body)
	case typeQuery, typeMariaQueryCompressed, typeExecuteLoadQuery:
		return r.onQuery(h, start, body)
	case typeXID:
		return r.commit()
	case typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID:
		return r.onGTID(h, start, body)
	case typeRowsQuery, typeMariaAnnotateRows:
		r.onStatement(h, body)
		return nil
	case typeXAPrepare:
		x, onePhase, err := parseXAPrepare(body)
		if err != nil {
			return err
		}
		return r.onPrepared(x, onePhase)
	case typeTransactionPayload:
		return r.onPayload(h, start, body)
	case typeRotate:
		return r.onRotate(body)
	case typeFormatDescription:
		return r.onFormat(body)
	case typeHeartbeat, typeHeartbeatV2:
		r.onHeartbeat(h)
		return nil
	case typeIncident:
		return ErrIncident
	case typeStop, typePreviousGTIDs, typeIgnorable, typeTransactionContext, typeViewChange,
		typeMariaCheckpoint, typeMariaGTIDList, typeMariaStartEncryption:
		return nil // bookkeeping of the server
	case typeIntvar, typeRand, typeUserVar, typeBeginLoadQuery, typeAppendBlock, typeDeleteFile:
		return nil // parts of a statement, whose QUERY event follows and is judged itself
	}
	if h.Flags&flagIgnorable != 0 {
		return nil
	}
	return fmt.Errorf("type %d: %w", h.Type, ErrUnknownEvent)
}

func (r *reader) onFormat(body []byte) error {
	f, err := parseFormat(retain(body))
	if err != nil {
		return err
	}
	if err := r.checkFileIdentity(); err != nil {
		return err
	}
	if f.created != 0 {
		r.temporary.restarted(r.format != nil && r.again == nil)
	}
	r.format = f
	clear(r.tables) // numbers start again when the server does
	r.pieces = nil
	if r.txn != nil {
		return r.broken()
	}
	return nil
}

// betweenGroups tells the events that are read in a group that is passed over:
// they begin another one, or belong to none.
func (t eventType) betweenGroups() bool {
	return slices.Contains([]eventType{
		typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID, typeRotate, typeFormatDescription, typeHeartbeat, typeHeartbeatV2,
	}, t)
}

// onRotate follows the stream into another file; the artificial one at the
// start of a dump tells where it starts.
func (r *reader) onRotate(body []byte) error {
	f := fields.Reader{Data: body}
	pos := f.U64()
	file := cstring(f.Rest())
	if f.Err != nil || file == "" {
		return fmt.Errorf("rotate event: %w", fields.ErrTruncated)
	}
	if r.again != nil && file != r.file {
		r.again.left(r.file)
	}
	r.file, r.pos = file, pos
	return nil
}

// onHeartbeat reports that the server is alive. A heartbeat's own position is
// no place to resume from; the reader's is, once it is past what it knew.
func (r *reader) onHeartbeat(h *header) {
	beat := event.Heartbeat{File: r.file, Offset: extend(r.pos, h.LogPos)}
	switch {
	case r.txn != nil || r.catchingUp():
		return
	case r.floor != nil:
		beat.Position = *r.floor
	default:
		r.locate(&beat.Position)
	}
	r.rows.end() // an idle connector keeps no block
	r.emit(beat)
}

// catchingUp reports whether groups may come that were read before.
func (r *reader) catchingUp() bool {
	if r.again == nil {
		return false
	}
	r.again.at(r.file, r.pos)
	if r.again.done() {
		r.again = nil
	}
	return r.again != nil
}

// locate makes p where the reader stands; meaningful between transactions only.
// Another server may have its groups in another order: while some are to come
// that were read before, a place in its files is none to resume from.
func (r *reader) locate(p *event.Position) {
	p.Flavor, p.Server, p.File, p.Offset, p.GTIDs, p.Prepared = r.cfg.flavor, r.cfg.server, r.file, r.pos, r.gtids, r.prepared
	if r.catchingUp() {
		p.File, p.Offset = "", 0
	}
}
