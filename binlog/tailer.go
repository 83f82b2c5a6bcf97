package binlog

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/position/errant"
	"cdcd/internal/problem"
	"cdcd/retry"
	"cdcd/schema"
)

// Config specifies the server, the start position and the captured tables of a Tailer.
type Config struct {
	Flavor   event.Flavor
	Host     string
	Port     uint16
	User     string
	Password string
	ServerID uint32      // our id as a replica; unique among the server's replicas
	TLS      *tls.Config // nil for plaintext
	Session  []string    // statements to run on each new connection
	// Account, if set, replaces User and Password for one connection.
	Account func() (user, password string)
	// Token, if set, returns the password for one connection. It requires TLS.
	Token func(context.Context) (string, error)
	// RefuseCleartext fails a login that would send the password unencrypted to another machine.
	RefuseCleartext bool

	Start  event.Position
	Server string // expected server_uuid or server_id; recorded in positions
	// Instance is the expected "@@hostname:@@port" of a MariaDB server. It is checked on each
	// connection, because several servers may share a server_id. If it is "", the check is
	// skipped.
	Instance string
	// LocalGTIDs is set if the server's GTIDs may identify other transactions on other servers. Only
	// the archived binlog of Instance is then read.
	LocalGTIDs bool

	// Archive is read if the server no longer has the position. It may be nil.
	Archive  *archive.Archive
	Fallback ArchiveOptions

	// Errant is extended with the harmless errant transactions that are read, and is stored in each
	// position. If it is nil, positions keep those of Start.
	Errant *errant.Registry

	Tables  Tables
	Capture func(schema.ID) bool // reports whether a table's rows are captured
	// Sources filters row changes by the server that generated the GTID, and returns true to
	// include them. Its argument is a MySQL server UUID, or MariaDB's domain and server id,
	// such as "0-1". DDL is applied regardless of the result. If Sources is nil, all row
	// changes are included.
	Sources func(source string) bool
	Queries bool     // attach the original SQL to rows (event.Meta.Query)
	Tags    []string // sqlcommenter tags to extract into event.Meta.Tags
	// ExactJSON prints the values of JSON columns as SELECT does, and not as Debezium does.
	ExactJSON bool
	// Parts makes the Tailer fill in event.DDL.Parts, which is needed for schema change
	// records. The Tailer then also emits DDL statements that change no table.
	Parts bool

	// Undone contains the [event.Txn.ID] of each transaction that an earlier [event.Rollback]
	// reported. When the Tailer reads such a transaction again, it skips the rows of
	// transactional tables and emits event.Commit at the end. If the binlog now shows the
	// transaction as committed, the stream fails with [ErrUndone].
	Undone map[string]bool

	// LeaveOut is called if a captured table's rows event cannot be decoded. It returns true to
	// skip the event, or false to end the stream with err. In the call, rows.Reader is nil and
	// rows.Table has only a name. If LeaveOut is nil, nothing is skipped.
	LeaveOut func(rows *event.Rows, err error) bool

	// Unknown is called from Next for an XA COMMIT whose rows were never read, because the
	// branch was prepared before Config.Start. The argument is the commit's [event.Txn.ID]. If
	// Unknown is nil, a warning is logged.
	Unknown func(group string)

	// Named is called from Next when statement-format DML changes an uncaptured table. It
	// queries the server to determine whether the change may affect other tables, for example
	// through a trigger. If Named is nil, such DML stops the stream unless the binlog shows
	// that no captured table is affected.
	Named func(context.Context, schema.ID) (TableLookup, error)

	// Rows of unresolved XA branches are buffered in memory up to HoldBytes (default 16 MiB).
	// The rest spills to an unlinked file in SpillDir (default [os.TempDir]).
	HoldBytes int
	SpillDir  string

	ConnectTimeout time.Duration // default 10 s
	Heartbeat      time.Duration // heartbeat interval of an idle server; default 5 s
	ReadTimeout    time.Duration // silence after which the connection counts as dead; default 15 s
	Backoff        time.Duration // wait before reconnecting, default 500 ms
	QueueBytes     int64         // read-ahead limit; the default and maximum is 256 KiB
	Logger         *zap.Logger
	Marks          *mark.Recorder // receives the changes that cannot be published; may be nil
	Cascades       Cascades       // may be nil
	// Health is called from Next with the error of each lost connection or failed reconnect,
	// and with nil after a successful reconnect.
	Health func(error)
}

func (c Config) withDefaults() Config {
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 10*time.Second)
	c.Heartbeat = cmp.Or(c.Heartbeat, 5*time.Second)
	c.ReadTimeout = cmp.Or(c.ReadTimeout, 15*time.Second)
	c.Backoff = cmp.Or(c.Backoff, 500*time.Millisecond)
	c.QueueBytes = cmp.Or(c.QueueBytes, maxReadBuffer)
	if c.Logger == nil {
		c.Logger = zap.NewNop()
	}
	if c.Health == nil {
		c.Health = func(error) {}
	}
	if c.Fallback.Switched == nil {
		c.Fallback.Switched = func(*archive.Origin, event.Position) {}
	}
	return c
}

// ErrInterrupted means that the connection was lost after part of a transaction was emitted.
// The caller must discard that part and open a new Tailer at the last committed position.
var ErrInterrupted = problem.Kind{Code: "source.connection-lost", Generic: true, Retry: problem.Always, Class: problem.Source}.
	New("the connection to the server was lost in the middle of a transaction")

// Tailer follows a server's binlog. One goroutine at a time calls Next and Poll.
type Tailer struct {
	cfg    Config
	reader *reader // nil when not connected
	// xa buffers the rows of the prepared XA branches in Tailer.last. A branch that is not
	// buffered is read from the binlog again.
	xa         *xaBuffer
	tempTables *tempTables // temporary tables of MySQL sessions, as of Tailer.last
	tagger     *tagger
	last       event.Position // position after the last complete transaction
	// abandoned is set if the server lacked the requested file and offset, so the Tailer fell
	// back to GTIDs.
	abandoned   *abandonedOffset
	detour      *detour // nil unless the server lacks the position
	switching   bool    // the last stream ended without a fault
	connectedAt time.Time
	closed      bool
	fromFiles   bool // opened by OpenFiles

	lastFile       fileIdentity
	beatFile       fingerprint  // the binlog up to the last heartbeat, while last has no offset
	checkedAt      time.Time    // time of the last check for RESET MASTER
	witnessPending bool         // see verifyPending
	uncompared     bool         // the caller has yet to learn of an errUncompared
	uncomparedSeam bool         // likewise, for a seam in the archive
	storedFile     fileIdentity // the file in the fingerprint of the caller's position
	uncheckedAt    string       // the last GTID set at which checkIncident has failed
}

// Open connects and requests the binlog from cfg.Start. Permanent errors, such as a denied
// login or a purged position, are returned unchanged; see [Retryable].
//
// cfg.Start may have both a file offset and GTIDs. If the two disagree on this server, Open
// uses the GTIDs.
func Open(ctx context.Context, cfg Config) (*Tailer, error) {
	cfg = cfg.withDefaults()
	t := newTailer(cfg)
	if stored, ok := parseFingerprint(cfg.Start, cfg.Server); ok && witness.Parse(cfg.Start.Fingerprint).Verified {
		t.storedFile = stored.fileIdentity
	}
	return t, t.connectOrFallBack(ctx)
}

// HasOffset reports whether the Tailer's position has a file and offset. It has none if [Open] has
// found that they are invalid on this server.
func (t *Tailer) HasOffset() bool { return t.last.File != "" }

func (t *Tailer) connectOrFallBack(ctx context.Context) error {
	err := t.connect(ctx)
	if errors.Is(err, errPositionMismatch) {
		t.fallBackToGTIDs(nil)
		err = t.connect(ctx)
	}
	return err
}

// OpenFiles replays binlog files from disk, starting at cfg.Start.Offset in the first file.
// Next returns io.EOF after the last file. A start position with prepared XA branches is
// rejected.
func OpenFiles(cfg Config, paths ...string) (*Tailer, error) {
	cfg = cfg.withDefaults()
	if len(cfg.Start.Prepared) > 0 {
		return nil, errors.New("cannot replay binlog files from a start position with prepared XA branches")
	}
	s, err := openFiles(int64(cfg.Start.Offset), paths...)
	if err != nil {
		return nil, err
	}
	t := newTailer(cfg)
	t.fromFiles = true
	t.reader, err = newReader(t.readerConfig(), s, cfg.Start)
	return t, err
}

func newTailer(cfg Config) *Tailer {
	return &Tailer{cfg: cfg, last: cfg.Start, xa: newXABuffer(cfg.HoldBytes, cfg.SpillDir), tempTables: newTempTables(), tagger: newTagger(cfg.Tags, cfg.Logger)}
}

func (t *Tailer) readerConfig() readerConfig {
	c := &t.cfg
	tracer, _ := c.Cascades.(cascadeTracer)
	return readerConfig{
		flavor: c.Flavor, server: c.Server, instance: c.Instance, tables: c.Tables, capture: c.Capture, sources: c.Sources, queries: c.Queries, exactJSON: c.ExactJSON, parts: c.Parts,
		undone: c.Undone, skipRows: c.LeaveOut, onUnknownBranch: c.Unknown, xa: t.xa, lookupTable: c.Named, tempTables: t.tempTables, tagger: t.tagger, logger: c.Logger,
		marks: c.Marks, cascades: c.Cascades, tracer: tracer,
	}
}

func (t *Tailer) connect(ctx context.Context) error {
	t.xa.retainOnly(t.last.Prepared)
	plan, err := planResume(t.last, t.xa)
	if err != nil {
		return err
	}
	plan.abandoned = t.abandoned
	verified, err := verifyFingerprint(ctx, t.cfg, t.last)
	var s *dumpStream
	if t.acceptFingerprint(err) {
		t.last.Fingerprint = verified
		s, err = t.openVerified(ctx, &plan)
	}
	if err != nil {
		return problem.Kind{Code: "source.unreachable", Generic: true, Locates: true}.Errorf("open binlog of %s:%d at %s: %w", t.cfg.Host, t.cfg.Port, t.last, err)
	}
	rc := t.readerConfig()
	rc.startVerified, rc.lastFile = !plan.verify.IsZero(), &t.lastFile
	rc.verifyFile, rc.verifyStart = t.verifyFile, t.verifyStart
	r, err := newReader(rc, s, t.last)
	if err == nil && plan.request.File == "" {
		err = t.checkIncident(ctx, r)
	}
	if err != nil {
		return errors.Join(err, s.Close())
	}
	r.witness.Errant = t.cfg.Errant.ForStream(t.cfg.Server)
	t.reader, t.connectedAt, t.checkedAt = r, time.Now(), time.Now()
	return nil
}

// openVerified opens the dump of a plan. For a MySQL dump by GTIDs, it first verifies that the server still has
// those that were read. It may be a replica that was restored from a backup after the caller's check. Such a
// replica accepts the dump, and silently skips the transactions that receive those GTIDs later.
func (t *Tailer) openVerified(ctx context.Context, plan *resumePlan) (_ *dumpStream, err error) {
	if t.cfg.Flavor == event.MySQL && plan.request.File == "" && (t.witnessPending || !t.connectedAt.IsZero()) {
		if plan.verify, err = t.requiredPosition(); err != nil {
			return nil, err
		}
	}
	return openDump(ctx, t.cfg, *plan)
}

// requiredPosition returns the GTIDs of t.last that the server must have. A position in the archive also
// contains excluded and harmless errant ones.
func (t *Tailer) requiredPosition() (event.Position, error) {
	pos := t.last
	if t.cfg.Errant == nil { // skipErrant does not adapt the position of a scan
		pos = errant.Required(pos, t.cfg.Server)
	}
	if !t.connectedAt.IsZero() {
		return event.Position{GTIDs: pos.GTIDs}, nil
	}
	read, err := position.ParseSet(event.MySQL, pos.GTIDs.String())
	if err != nil {
		return event.Position{}, err
	}
	required := read.Select(t.cfg.requires).Without(position.MySQLSet(t.cfg.Errant.GTIDs()))
	return event.Position{GTIDs: required.MySQL()}, nil
}

// Next blocks until the next item is available. It reconnects transparently if the connection
// is lost between transactions. After any error other than ctx's, only Close may be called.
func (t *Tailer) Next(ctx context.Context) (event.Item, error) {
	for {
		if t.reader == nil {
			if err := t.reconnect(ctx); err != nil {
				return nil, err
			}
		}
		item, err := t.reader.next(ctx)
		if beat, idle := item.(event.Heartbeat); idle {
			t.recordHeartbeat(beat)
			item, err = t.replaceHeartbeat(beat), t.checkIdleDump(ctx, beat)
		}
		if err == nil {
			t.recordPosition(item)
			return item, nil
		}
		if err := t.handleStreamError(ctx, err); err != nil {
			return nil, err
		}
	}
}

// recordHeartbeat saves the offset for verifyHeartbeats.
func (t *Tailer) recordHeartbeat(beat event.Heartbeat) {
	if t.last.File == "" && beat.File == t.reader.identity.name {
		t.beatFile = fingerprint{fileIdentity: t.reader.identity, size: beat.Offset}
	}
}

// replaceHeartbeat returns a commit instead of beat if the fingerprint has changed since the last one,
// because the caller stores nothing while the server is idle.
func (t *Tailer) replaceHeartbeat(beat event.Heartbeat) event.Item {
	if pos, ok := t.moveFingerprint(); ok {
		return event.Commit{Position: pos}
	}
	line := t.cfg.Errant.Line()
	if t.cfg.Errant == nil || line == errant.Line(t.last.Fingerprint) {
		return beat
	}
	t.reader.witness.SetErrant(line)
	pos := t.last
	pos.Fingerprint = errant.WithLine(pos.Fingerprint, line)
	return event.Commit{Position: pos}
}

// moveFingerprint returns t.last with the file of the last heartbeat, if the position has no offset and the
// caller knows another file. A purge of that file would leave nothing to compare.
func (t *Tailer) moveFingerprint() (_ event.Position, ok bool) {
	_, stores := t.cfg.Tables.(historyChecker)
	file, pos := t.beatFile, t.last
	if !stores || pos.File != "" || t.witnessPending || file.fileIdentity != t.reader.identity || file.fileIdentity == t.storedFile || t.reader.replay != nil {
		return pos, false
	}
	f := witness.Parse(pos.Fingerprint)
	file.server, file.instance = t.cfg.Server, t.cfg.Instance
	f.File, f.Verified, f.Offset = file.String(), true, 0
	pos.Server, pos.Fingerprint, t.storedFile = t.cfg.Server, f.String(), file.fileIdentity
	return pos, true
}

// Poll is like Next, but does not wait for an idle server. It returns a nil item:
//   - immediately, if the server has sent its whole binlog;
//   - with more=true, if pending data does not arrive by the deadline.
//
// Data is pending if the stream pauses inside an event or a transaction. The server must have
// more to send then, because it flushes only when its buffer is full or its binlog ends.
//
// Poll returns a small transaction as one event.Transaction, unless the Tailer is from
// [OpenFiles].
func (t *Tailer) Poll(ctx context.Context, deadline time.Time) (item event.Item, more bool, err error) {
	if t.reader == nil {
		return nil, false, nil
	}
	r := t.reader
	behind := func() bool { return r.txn != nil || len(r.events) > 0 || r.stream.Pending() }
	if !behind() {
		deadline = expiredDeadline()
	}
	r.stream.SetDeadline(deadline)
	if t.fromFiles {
		item, err = r.next(ctx)
	} else {
		item, err = r.nextSmall(ctx)
	}
	r.stream.SetDeadline(time.Time{})
	switch {
	case err == nil:
		if beat, idle := item.(event.Heartbeat); idle {
			t.recordHeartbeat(beat)
		}
		t.recordPosition(item)
		return item, false, nil
	case errors.Is(err, errNoEventYet):
		return nil, behind(), nil
	}
	return nil, false, t.handleStreamError(ctx, err)
}

// handleStreamError returns nil if the stream can resume on a new connection after err.
func (t *Tailer) handleStreamError(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil && Retryable(err): // Do not reconnect with a canceled context. The next read returns the same error, and it is handled then.
		return err
	case t.reader.replay != nil:
		return t.leaveChain(err)
	case t.prepareFallback(err), t.beginDetour(err):
		t.switching = t.cfg.Archive != nil
		return t.disconnect()
	case errors.Is(err, errUnreadable):
		return t.resetError(ctx, err)
	case !Retryable(err):
		return err
	case t.reader.inTxn:
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	t.cfg.Logger.Warn("binlog connection lost, reconnecting", zap.Stringer("position", t.last), zap.Error(err))
	t.cfg.Health(err)
	return t.disconnect()
}

// recordPosition updates t.last if item marks a transaction boundary.
func (t *Tailer) recordPosition(item event.Item) {
	switch i := item.(type) {
	case *event.Transaction:
		t.last, t.abandoned = i.Commit.Position, nil
	case event.Commit:
		t.last, t.abandoned = i.Position, nil
	case event.Rollback:
		t.last, t.abandoned = i.Position, nil
	case event.Heartbeat:
		// Do not add a file and offset to a GTID-only position. A later dump from that offset
		// would resend transactions that the server skipped by GTID.
		if t.last.File != "" {
			t.last = i.Position
		}
	}
}

// outageLogInterval is the minimum time between warnings during an outage.
const outageLogInterval = 10 * time.Second

// reconnect retries until it connects, a permanent error occurs or ctx ends. If the last dump
// ended right after it started, reconnect backs off first.
func (t *Tailer) reconnect(ctx context.Context) error {
	if t.closed {
		return errClosed
	}
	if t.switching {
		err := t.openSource(ctx)
		if t.switching = err != nil && ctx.Err() != nil; t.switching || !Retryable(err) {
			return err
		}
	}
	began, logged := time.Now(), time.Time{}
	if retry.Sleep(ctx, t.cfg.Backoff-time.Since(t.connectedAt)) != nil {
		return ctx.Err()
	}
	backoff := retry.Backoff{Min: t.cfg.Backoff}
	return backoff.Do(ctx, func() (bool, error) {
		err := t.openSource(ctx)
		if err == nil {
			t.cfg.Logger.Info("binlog connection restored", zap.Duration("after", time.Since(began)))
			t.cfg.Health(nil)
			return false, nil
		}
		// Only the caller can reload the store's credentials, or choose a server that has the position.
		if ctx.Err() != nil || !Retryable(err) || errors.Is(err, archive.ErrUnavailable) {
			return false, err
		}
		t.cfg.Health(err)
		if time.Since(logged) > outageLogInterval {
			logged = time.Now()
			t.cfg.Logger.Warn("cannot reconnect to the binlog, retrying", zap.Duration("for", time.Since(began)), zap.Error(err))
		}
		return true, err
	})
}

// verifyHeartbeats returns errPositionMismatch if the offsets of the returned heartbeats are no longer
// valid. A dump by GTIDs would not notice that, but the caller compares them with later ones.
func (t *Tailer) verifyHeartbeats(ctx context.Context) error {
	if t.last.File != "" || t.beatFile.name == "" {
		return nil
	}
	result, err := t.beatFile.compare(ctx, t.cfg)
	if err != nil || result == offsetValid {
		return err
	}
	return t.checkOnlyPurged(ctx, t.beatFile.name, errPositionMismatch)
}

var errClosed = errors.New("the binlog reader is closed")

// Close closes the connection. It may be called more than once.
func (t *Tailer) Close() error {
	t.closed = true
	return errors.Join(t.disconnect(), t.xa.close())
}

func (t *Tailer) disconnect() error {
	if t.reader == nil {
		return nil
	}
	s := t.reader.stream
	t.reader = nil
	return s.Close()
}
