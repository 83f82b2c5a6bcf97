package binlog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog/internal/fields"
	"cdcd/binlog/internal/witness"
	"cdcd/binlog/sqlcommenter"
	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/mark"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// Errors that end a stream permanently. The reader adds the binlog file and offset to each.
var (
	// ErrUnknownEvent means that an event has an unknown type and is not marked as ignorable.
	// Skipping it could lose rows.
	ErrUnknownEvent = problem.Kind{Code: "binlog.undecodable", Link: problem.BinlogLink}.
			New("event type is not supported by this version of cdcd")
	// ErrIncident means that the server reported a gap in its binlog.
	ErrIncident = problem.Kind{Code: "binlog.incident", Link: problem.BinlogLink, Advice: problem.StartOver("")}.
			New("the server wrote an incident event, so its binlog lacks changes")
	// ErrStatementDML means that a change to a captured table was logged in statement format.
	ErrStatementDML = problem.Kind{Code: "binlog.statement-format", Link: problem.BinlogLink}.
			New("a captured table was changed in statement format; " +
			"set binlog_format=ROW on the server and in all sessions, or add an unneeded table to table.exclude.list and restart the connector")
	// ErrNotInTable means that a rows event refers to a table map that was not received.
	ErrNotInTable = problem.New("binlog.undecodable", "rows event without its table map")
)

// Tables is the part of the schema tracker that the reader uses. *schema.Tracker implements it.
type Tables interface {
	Follow(schema.DDL) ([]schema.Change, error)
	// Adopt switches a table to the definition that [schema.Tracker.Give] registered for txn,
	// if there is one. Such a definition comes from outside the binlog. Adopt returns the
	// resulting changes. The reader calls it once per statement, before the table's rows.
	Adopt(txn schema.Transaction, id schema.ID) []schema.Change
	Resolve(*schema.TableMap) (*schema.Table, error)
	Table(schema.ID) *schema.Table
}

// readerConfig holds the settings that are fixed for the lifetime of a reader.
type readerConfig struct {
	flavor    event.Flavor
	server    string // server_uuid or server_id to record in positions
	tables    Tables
	capture   func(schema.ID) bool
	sources   func(string) bool // filters transactions by originating server; nil accepts all
	queries   bool              // attach the original SQL to rows (event.Meta.Query)
	exactJSON bool
	parts     bool // list the objects that DDL affects (event.DDL.Parts)
	// skipRows reports whether to skip rows that cannot be decoded. If it is nil, such rows
	// stop the stream.
	skipRows func(*event.Rows, error) bool
	// onUnknownBranch is called for an XA COMMIT whose XA PREPARE was never read. If it is nil,
	// a warning is logged instead.
	onUnknownBranch func(group string)
	undone          map[string]bool
	startVerified   bool // the start file and offset were verified on the server
	// lookupTable queries the server about a table that statement-format DML changes. It is nil
	// if the server cannot be queried.
	lookupTable func(context.Context, schema.ID) (TableLookup, error)
	xa          *xaBuffer   // rows of XA branches; kept across reconnects
	tempTables  *tempTables // temporary tables per session; kept across reconnects
	tagger      *tagger     // extracts sqlcommenter tags; nil disables them
	logger      *zap.Logger // nil disables logging
	marks       *mark.Recorder
	cascades    Cascades      // may be nil
	tracer      cascadeTracer // cascades, or nil

	// lastFile identifies the binlog file that was read last, so that a binlog reset is
	// detected after a reconnect. It is nil when reading local files.
	lastFile *fileIdentity
	instance string // Config.Instance, for fingerprints
	// verifyFile checks that the server has not replaced a file. It is nil unless a dump is read.
	verifyFile  func(context.Context, fileIdentity) error
	verifyStart func(context.Context) error // called once the server has accepted the dump; may be nil
	survey      *survey                     // nil unless the reader belongs to [Survey]
}

// reader is the state machine for one stream. It tracks the position, the open transaction and
// the table maps. It uses no goroutine or clock, so the same events always produce the same
// items.
type reader struct {
	cfg        readerConfig
	stream     Stream
	replay     *chainReplay // nil unless the stream reads the archive
	format     *formatDescription
	header     header // header of the current event
	allocator  txnAllocator
	rows       *rowsAllocator
	tracedRows rowsAllocator // separate, because the tracer recycles nothing

	events   [][]byte // raw events received but not handled yet
	verified bool     // the checksums in r.events are already verified

	file      string
	pos       uint64 // offset in the binlog file after the last event
	gtids     gtid.Set
	lastGTID  gtidEvent // the most recent GTID event
	witness   witness.Log
	identity  fileIdentity // the file of format
	rotatedAt uint32       // the time of the last rotate event that the server logged
	// pendingGTID is the GTID of the current transaction, or nil if it has none. It may point
	// into lastGTID.
	pendingGTID gtid.ID
	prepared    []event.Branch // XA branches awaiting commit or rollback; never modified in place

	// catchUp recognises already-read transactions that the server sends again after a resume.
	// It is nil once only new ones remain.
	catchUp *catchUp
	action  groupAction // whether to emit, skip or reread the current transaction
	// minPosition keeps the reported position from moving backwards if the binlog dump begins
	// before the start position. It holds the start position, which heartbeats report until the
	// first new transaction ends.
	minPosition *event.Position
	guard       gtidGuard // rejects MariaDB GTIDs that were already read; may be nil
	// startGTIDs is the GTID set of the start position, used to skip transactions that were
	// already read. It is nil unless a MySQL dump starts at a verified file and offset.
	startGTIDs *gtid.MySQLSet

	txn            *event.Txn           // the current transaction; nil between transactions
	inTxn          bool                 // event.Begin was emitted, but event.Commit was not yet
	undone         bool                 // an earlier read showed that txn ends in ROLLBACK
	excludedSource bool                 // Config.Sources excludes the server that wrote txn
	undoable       bool                 // txn has emitted rows that a ROLLBACK would undo
	engine         engine               // cached storage engine of the last emitted rows
	noOpAlter      bool                 // txn is MariaDB's START ALTER or ROLLBACK ALTER, a no-op
	origin         origin               // the statement that produced the next rows
	session        sqlcommenter.Session // sql_mode and character set of txn, if known
	micros         int64                // timestamp of the current event
	savepoints     savepoints           // items that a ROLLBACK TO may still undo
	xa             *xaBuffer            // rows of unresolved XA branches

	tempTables *tempTables
	lookups    map[schema.ID]TableLookup // cached results of lookupTable; cleared by DDL
	isolated   map[schema.ID]bool        // the tables that were created after the last trigger or foreign key

	// An event cannot be read from the stream twice, so the next two fields remember an event
	// whose handling failed.
	deferred *deferredEvent // event to retry after a failed lookupTable call, or nil
	failure  error          // fatal error, returned by every later read

	// watched holds the bindings for an excludedWatcher, of the current transaction.
	watched map[uint64]*tableBinding

	tables    map[uint64]*tableBinding
	payload   *payloadStream    // events inside a TRANSACTION_PAYLOAD
	fragments *fragmentedEvent  // the rows event being reassembled, or nil
	resolved  *resolvedBranch   // committed or rolled-back XA branch being emitted, or nil
	smallTxn  event.Transaction // reused for each Begin and Commit, to avoid allocations
	ready     []event.Item      // items queued for the caller
	returned  int               // index in r.ready of the next item to return
}

// newReader returns a reader that resumes at the given position, which must be between
// transactions. The stream must begin at the point that [planResume] chooses for that position.
func newReader(cfg readerConfig, s Stream, start event.Position) (*reader, error) {
	r, err := newReaderAt(cfg, s, start)
	if err != nil {
		return nil, err
	}
	return r, r.prepareResume(start)
}

// newReaderAt returns a reader for a stream that begins exactly at start.
func newReaderAt(cfg readerConfig, s Stream, start event.Position) (*reader, error) {
	r := &reader{
		cfg: cfg, stream: s, file: start.File, pos: start.Offset, tables: map[uint64]*tableBinding{}, prepared: start.Prepared, xa: cfg.xa,
		tempTables: cfg.tempTables, lookups: map[schema.ID]TableLookup{}, isolated: map[schema.ID]bool{}, rows: &rowsAllocator{},
	}
	r.witness.Resume(start.Fingerprint)
	if r.xa == nil {
		r.xa = newXABuffer(0, "")
	}
	if r.tempTables == nil {
		r.tempTables = newTempTables()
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
		if !cfg.startVerified {
			r.guard = newGTIDGuard(set)
		} else if started, ok := set.(*gtid.MySQLSet); ok {
			r.startGTIDs = started
		}
	}
	return r, nil
}

// prepareResume sets up the reader to skip transactions that were already read. The stream may
// begin before the start position, for example to reread prepared XA branches.
func (r *reader) prepareResume(start event.Position) error {
	r.xa.retainOnly(start.Prepared)
	if start.File == "" && start.GTIDs == nil {
		return nil // start at the beginning of the first file
	}
	plan, err := planResume(start, r.xa)
	if err != nil {
		return err
	}
	r.catchUp = plan.catchUp
	if plan.mayRewind {
		r.minPosition = &start
	}
	if plan.request.File != "" {
		r.file, r.pos = plan.request.File, plan.request.Offset
	}
	return nil
}

// readItems processes events until at least one more item is ready.
func (r *reader) readItems(ctx context.Context) (err error) {
	for ready := len(r.ready); len(r.ready) == ready && err == nil; {
		switch {
		case r.failure != nil:
			err = r.failure
		case r.deferred != nil:
			e := r.deferred
			r.deferred = nil
			err = r.handleEventError(ctx, e.lookup, e.start, e.body)
		case r.resolved != nil:
			if err = ctx.Err(); err == nil {
				err = r.stepResolvedBranch()
			}
		case r.payload != nil:
			err = r.stepPayload(ctx)
		default:
			err = r.stepEvent(ctx)
		}
	}
	return err
}

// stepEvent reads and handles one event of the stream.
func (r *reader) stepEvent(ctx context.Context) (err error) {
	if len(r.events) == 0 {
		if r.events, err = r.stream.Next(ctx); len(r.events) == 0 {
			return cmp.Or(err, errNoEventYet)
		}
		r.verified = r.format != nil && r.format.checksum != 0 && r.stream.Verified()
	}
	raw := r.events[0]
	if len(raw) >= largebuf.Threshold {
		r.events[0] = nil // the stream would keep the event in memory until the next read
	}
	r.events = r.events[1:]
	h := &r.header
	if err := h.parse(raw); err != nil {
		return r.failAt(r.pos, err)
	}
	if r.replay != nil {
		return r.stepArchived(ctx, raw[headerSize:])
	}
	start := r.advancePosition(h)
	end := len(raw) - checksumSize
	if f := r.format; f == nil || f.checksum == 0 || end < headerSize || h.Type == typeFormatDescription || !r.verified {
		if end, err = f.verifyChecksum(h, raw); err != nil {
			return r.failAt(start, err)
		}
	}
	if h.Type == typeFormatDescription {
		if r.failure = r.checkFileSwitch(ctx); r.failure != nil {
			return r.failure
		}
	}
	body := raw[headerSize:end]
	if err := r.handleEvent(h, start, body); err != nil {
		return r.handleEventError(ctx, err, start, body)
	}
	return nil
}

// advancePosition moves r.pos past the event and returns the event's start offset in the binlog
// file. It uses both the end position and the size in the header, because neither is
// sufficient:
//   - The end position has only 32 bits, and MariaDB 11.4 omits it inside a transaction.
//   - Sizes cannot simply be added up, because a dump by GTIDs skips events.
//   - If the server strips checksums, an event is four bytes shorter than in the file.
func (r *reader) advancePosition(h *header) uint64 {
	if h.isArtificial() || h.Type == typeHeartbeat || h.Type == typeHeartbeatV2 {
		return r.pos
	}
	if h.Type == typeFormatDescription {
		// The server always sends this event from the start of the file, even if the dump
		// starts later, so it must not move the position backwards.
		r.pos = max(r.pos, uint64(h.LogPos))
		return r.pos
	}
	if h.LogPos == 0 {
		start := r.pos
		// A dump that starts inside a file repeats START_ENCRYPTION from the file's beginning.
		// Source: MariaDB sql/sql_repl.cc, send_format_descriptor_event.
		if h.Type != typeMariaStartEncryption {
			r.pos += uint64(h.Size)
		}
		return start
	}
	end := extendOffset(r.pos, h.LogPos)
	start := end - min(end, uint64(h.Size))
	if gap := end - r.pos; gap == uint64(h.Size)+4 {
		start = r.pos
	}
	r.pos = end
	return start
}

// extendOffset returns the smallest offset at or after pos that has the given low 32 bits.
func extendOffset(pos uint64, low uint32) uint64 {
	end := pos&^(1<<32-1) | uint64(low)
	if end < pos {
		end += 1 << 32
	}
	return end
}

// failAt ends the stream with an error for the event at pos.
func (r *reader) failAt(pos uint64, err error) error {
	r.failure = r.annotateError(pos, err)
	return r.failure
}

// annotateError adds the position and the GTID to an error.
func (r *reader) annotateError(pos uint64, err error) error {
	if r.txn != nil && r.txn.GTID != "" {
		return problem.Locatef("binlog %s:%d, GTID %s: %w", r.file, pos, r.txn.GTID, err)
	}
	return problem.Locatef("binlog %s:%d: %w", r.file, pos, err)
}

// handleEvent dispatches one event. Types that change no rows are listed explicitly. An unknown
// type stops the stream unless the event is marked as ignorable.
func (r *reader) handleEvent(h *header, start uint64, body []byte) error {
	if r.action == actionSkip && !h.Type.betweenGroups() {
		return nil
	}
	r.micros = int64(h.Timestamp) * 1e6
	if r.fragments != nil && h.Type.interruptsFragments() {
		return errFragments
	}
	switch h.Type {
	case typeTableMap:
		if r.excludedSource {
			r.onExcludedTableMap(body)
			return nil
		}
		return r.onTableMap(body)
	case typeWriteRowsV1, typeUpdateRowsV1, typeDeleteRowsV1, typeWriteRows, typeUpdateRows, typeDeleteRows, typePartialUpdateRows,
		typeMariaWriteRowsZ1, typeMariaUpdateRowsZ1, typeMariaDeleteRowsZ1,
		typeMariaWriteRowsZ2, typeMariaUpdateRowsZ2, typeMariaDeleteRowsZ2:
		if r.excludedSource {
			r.onExcludedRows(h, start, body)
			return nil
		}
		return r.onRows(h, start, body)
	case typeMariaPartialRows:
		if r.excludedSource {
			r.onExcludedFragment()
			return nil
		}
		return r.onFragment(start, body)
	case typeQuery, typeMariaQueryCompressed, typeExecuteLoadQuery:
		return r.onQuery(h, start, body)
	case typeXID:
		return r.commitGroup()
	case typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID:
		return r.onGTID(h, start, body)
	case typeRowsQuery, typeMariaAnnotateRows:
		r.onRowsQuery(h, body)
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
		return nil // these events change no data
	case typeIntvar, typeRand, typeUserVar, typeBeginLoadQuery, typeAppendBlock, typeDeleteFile:
		return nil // these only supply values to the following QUERY event
	}
	if h.Flags&flagIgnorable != 0 {
		return nil
	}
	return fmt.Errorf("type %d: %w", h.Type, ErrUnknownEvent)
}

func (r *reader) onFormat(body []byte) error {
	f, err := parseFormat(retainBytes(body))
	if err != nil {
		return err
	}
	if err := r.checkFileIdentity(); err != nil {
		return err
	}
	r.identity = (fileIdentity{r.file, r.header.Timestamp})
	if r.cfg.lastFile != nil && r.cfg.server != "" {
		r.witness.SetFile(fingerprint{fileIdentity: r.identity, server: r.cfg.server, instance: r.cfg.instance}.String())
	}
	if f.created != 0 {
		r.tempTables.onServerRestart(r.format != nil && r.catchUp == nil)
	}
	r.format = f
	clear(r.tables) // table ids are reassigned after a server restart
	r.fragments = nil
	if r.txn != nil {
		return r.abortTruncatedGroup()
	}
	return nil
}

// betweenGroups reports whether events of type t begin a transaction or occur outside of
// transactions. They are handled even while a transaction is being skipped.
func (t eventType) betweenGroups() bool {
	return slices.Contains([]eventType{
		typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID, typeRotate, typeFormatDescription, typeHeartbeat, typeHeartbeatV2,
	}, t)
}

// onRotate switches to the next file. The artificial rotate event at the start of a dump
// carries the start position.
func (r *reader) onRotate(body []byte) error {
	f := fields.Reader{Data: body}
	pos := f.U64()
	file := parseCString(f.Rest())
	if f.Err != nil || file == "" {
		return fmt.Errorf("rotate event: %w", fields.ErrTruncated)
	}
	if r.catchUp != nil && file != r.file {
		r.catchUp.finishFile(r.file)
	}
	r.file, r.pos = file, pos
	if !r.header.isArtificial() {
		r.rotatedAt = r.header.Timestamp
	}
	return nil
}

// onHeartbeat emits an event.Heartbeat, unless a transaction is open or the server is still
// resending transactions that were already read. It reports the reader's position, because the
// position in the server's heartbeat event is not safe to resume from.
func (r *reader) onHeartbeat(h *header) {
	beat := event.Heartbeat{File: r.file, Offset: extendOffset(r.pos, h.LogPos)}
	switch {
	case r.txn != nil || r.catchingUp():
		return
	case r.minPosition != nil:
		beat.Position = *r.minPosition
	default:
		r.fillPosition(&beat.Position)
	}
	if r.cfg.tracer != nil && r.replay == nil {
		r.cfg.tracer.Heartbeat(beat)
	}
	r.tracedRows.finishBlock()
	r.rows.finishBlock() // release the row buffer while idle
	r.yieldOrBuffer(beat)
}

// catchingUp reports whether the stream may still contain transactions that were read before
// the resume.
func (r *reader) catchingUp() bool {
	if r.catchUp == nil {
		return false
	}
	r.catchUp.advanceTo(r.file, r.pos)
	if r.catchUp.done() {
		r.catchUp = nil
	}
	return r.catchUp != nil
}

// fillPosition sets p to the current position, which is valid only between transactions. While
// the server is still resending already-read transactions, the file and offset are omitted.
// They are not safe to resume from, because after a failover the server may have logged
// transactions in a different order.
func (r *reader) fillPosition(p *event.Position) {
	p.Flavor, p.Server, p.File, p.Offset, p.GTIDs, p.Prepared = r.cfg.flavor, r.cfg.server, r.file, r.pos, r.gtids, r.prepared
	p.Fingerprint = r.witness.String()
	if r.catchingUp() || r.isForeign() {
		p.File, p.Offset, p.Fingerprint = "", 0, r.witness.WithoutFile()
	}
}
