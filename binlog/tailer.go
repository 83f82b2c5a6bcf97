package binlog

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/retry"
	"cdcd/schema"
)

// Config says which server to follow, from where, and which tables matter.
type Config struct {
	Flavor   event.Flavor
	Host     string
	Port     uint16
	User     string
	Password string
	ServerID uint32      // our id as a replica; unique among the server's replicas
	TLS      *tls.Config // nil for plaintext
	Session  []string    // statements that each connection begins with

	Start  event.Position
	Server string // id of the server at Host, written into positions
	// Instance tells servers of MariaDB apart that share a server_id: "hostname:port", as
	// the server's variables have them. It is not compared where it is "".
	Instance string

	Tables  Tables
	Capture func(schema.ID) bool // tables whose rows are yielded
	// Sources tells whose changes are yielded: it is asked with the server uuid in a
	// transaction's GTID, or with MariaDB's domain and server, as "0-1". Statements that
	// change tables count from everywhere. Nil is everybody.
	Sources func(source string) bool
	Queries bool     // fill event.Meta.Query
	Tags    []string // the names whose values event.Meta.Tags has
	Parts   bool     // fill event.DDL.Parts, also for statements that change no table

	// Undone are the groups, by [event.Txn.ID], that [event.Rollback] named: of
	// these, rows of tables with transactions are left out, and the group ends
	// with event.Commit. One that ends in COMMIT after all is [ErrUndone].
	Undone map[string]bool

	// LeaveOut is asked what becomes of rows of a captured table that cannot be read:
	// whether they are left out, or err ends the stream. The rows have no reader,
	// and of the table only its name. Nil leaves out nothing.
	LeaveOut func(rows *event.Rows, err error) bool

	// Unknown is told which group, by [event.Txn.ID], commits an XA branch that was
	// prepared before Start: of its rows nothing is known. Nil has it logged. Next calls
	// it.
	Unknown func(group string)

	// Named is asked about a table that a change in statement format names and that is not
	// captured: whether the change can have reached others. Nil stops where the binlog
	// alone does not tell. Next calls it.
	Named func(context.Context, schema.ID) (Named, error)

	// The rows of XA branches that are not decided yet are kept in memory up to
	// HoldBytes, default 16 MiB, and beyond that in a file without a name in
	// SpillDir, default [os.TempDir].
	HoldBytes int
	SpillDir  string

	ConnectTimeout time.Duration // default 10 s
	Heartbeat      time.Duration // how often an idle server reports; default 5 s
	ReadTimeout    time.Duration // silence after which the connection counts as dead; default 15 s
	Backoff        time.Duration // wait before reconnecting, default 500 ms
	QueueBytes     int64         // bound of events read ahead; 256 KiB by default and at most
	Logger         *zap.Logger
	// Health is told why there is no connection, at each attempt, and nil when
	// there is one again. Next calls it.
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
	return c
}

// ErrInterrupted says that the connection broke inside of a transaction whose
// first rows were already yielded. The caller drops what it holds of it and
// opens a new Tailer at the last committed position.
var ErrInterrupted = errors.New("the connection to the server broke inside of a transaction")

// Tailer follows a server's binlog. One goroutine at a time calls Next and Poll.
type Tailer struct {
	cfg       Config
	reader    *reader      // nil when not connected
	hold      *hold        // the prepared XA branches of last; missing ones are read again
	temps     *temporaries // as of last
	tagger    *tagger
	last      event.Position // the last boundary between transactions
	left      *leftPlace     // that of last, where the server does not have it; else nil
	since     time.Time      // when it last connected
	closed    bool
	fromFiles bool // opened by OpenFiles

	lastFile fileIdentity
	checked  time.Time // when the binlog was last checked for a reset
}

// Open connects and asks for the binlog from cfg.Start on. Errors that no
// retry can mend (login refused, position purged) are returned as they are;
// see [Retryable]. If the file and offset of the start do not match its GTIDs, the dump
// starts by GTIDs.
func Open(ctx context.Context, cfg Config) (*Tailer, error) {
	cfg = cfg.withDefaults()
	t := newTailer(cfg)
	err := t.connect(ctx)
	if errors.Is(err, errElsewhere) {
		t.leave(nil)
		err = t.connect(ctx)
	}
	return t, err
}

// OpenFiles replays binlog files from disk: the first from cfg.Start.Offset on,
// the others whole. Next returns io.EOF at the end.
// A start with prepared XA branches is refused.
func OpenFiles(cfg Config, paths ...string) (*Tailer, error) {
	cfg = cfg.withDefaults()
	if len(cfg.Start.Prepared) > 0 {
		return nil, errors.New("files cannot be read from a position with prepared XA branches")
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
	return &Tailer{cfg: cfg, last: cfg.Start, hold: newHold(cfg.HoldBytes, cfg.SpillDir), temps: newTemporaries(), tagger: newTagger(cfg.Tags, cfg.Logger)}
}

func (t *Tailer) readerConfig() readerConfig {
	c := &t.cfg
	return readerConfig{
		flavor: c.Flavor, server: c.Server, tables: c.Tables, capture: c.Capture, sources: c.Sources, queries: c.Queries, parts: c.Parts,
		undone: c.Undone, leaveOut: c.LeaveOut, unknown: c.Unknown, hold: t.hold, named: c.Named, temporary: t.temps, tagger: t.tagger, logger: c.Logger,
	}
}

func (t *Tailer) connect(ctx context.Context) error {
	t.hold.retain(t.last.Prepared)
	plan, err := planResume(t.last, t.hold)
	if err != nil {
		return err
	}
	plan.left = t.left
	if t.cfg.Flavor == event.MySQL && plan.ask.File == "" && !t.since.IsZero() {
		// A replica that is being reloaded accepts a dump by GTIDs before its gtid_purged is
		// set, and would then never report the transactions that it lacks.
		plan.place = event.Position{GTIDs: t.last.GTIDs}
	}
	s, err := openDump(ctx, t.cfg, plan)
	if err != nil {
		return fmt.Errorf("open binlog of %s:%d at %s: %w", t.cfg.Host, t.cfg.Port, t.last, err)
	}
	rc := t.readerConfig()
	rc.proven, rc.lastFile = !plan.place.IsZero(), &t.lastFile
	r, err := newReader(rc, s, t.last)
	if err != nil {
		return errors.Join(err, s.Close())
	}
	t.reader, t.since, t.checked = r, time.Now(), time.Now()
	return nil
}

// Next returns the next item. It waits for one as long as it takes; a break
// between two transactions is mended here, out of sight. After any error but
// ctx's the Tailer can only be closed.
func (t *Tailer) Next(ctx context.Context) (event.Item, error) {
	for {
		if t.reader == nil {
			if err := t.reconnect(ctx); err != nil {
				return nil, err
			}
		}
		item, err := t.reader.next(ctx)
		if beat, idle := item.(event.Heartbeat); idle {
			err = t.checkIdleDump(ctx, beat)
		}
		if err == nil {
			t.note(item)
			return item, nil
		}
		if err := t.mend(ctx, err); err != nil {
			return nil, err
		}
	}
}

// Poll is Next for an item that is on its way. It returns nil at once where the server has
// sent all it has, and nil with more where the next item has not come by the deadline. A small
// transaction is one item, except after [OpenFiles].
//
// A server sends what it has whenever its buffer is full, and when it reaches the end of its
// binlog. So a dump that pauses within an event or a group is not at that end.
func (t *Tailer) Poll(ctx context.Context, deadline time.Time) (item event.Item, more bool, err error) {
	if t.reader == nil {
		return nil, false, nil
	}
	r := t.reader
	behind := func() bool { return r.txn != nil || len(r.events) > 0 || r.stream.Pending() }
	if !behind() {
		deadline = longAgo()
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
		t.note(item)
		return item, false, nil
	case errors.Is(err, errLate):
		return nil, behind(), nil
	}
	return nil, false, t.mend(ctx, err)
}

// mend returns nil where the stream goes on after an error, on another connection.
func (t *Tailer) mend(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil && Retryable(err): // The next call gets the error again.
		return err
	case t.otherwise(err):
		return t.disconnect()
	case errors.Is(err, errUnreadable):
		return t.resetError(ctx, err)
	case !Retryable(err):
		return err
	case t.reader.open:
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	t.cfg.Logger.Warn("binlog connection lost, reconnecting", zap.Stringer("position", t.last), zap.Error(err))
	t.cfg.Health(err)
	return t.disconnect()
}

// note remembers the boundary that an item marks.
func (t *Tailer) note(item event.Item) {
	switch i := item.(type) {
	case *event.Transaction:
		t.last, t.left = i.Commit.Position, nil
	case event.Commit:
		t.last, t.left = i.Position, nil
	case event.Rollback:
		t.last, t.left = i.Position, nil
	case event.Heartbeat:
		if t.last.File != "" { // else what the server skips by GTID would come again by file
			t.last = i.Position
		}
	}
}

// logEvery is how often an outage that lasts is logged.
const logEvery = 10 * time.Second

// reconnect tries until it is connected again, the error is final, or ctx ends.
// It waits before it tries a server that ended the last dump at once.
func (t *Tailer) reconnect(ctx context.Context) error {
	if t.closed {
		return errClosed
	}
	began, logged := time.Now(), time.Time{}
	if retry.Sleep(ctx, t.cfg.Backoff-time.Since(t.since)) != nil {
		return ctx.Err()
	}
	backoff := retry.Backoff{Min: t.cfg.Backoff}
	return backoff.Do(ctx, func() (bool, error) {
		err := t.connect(ctx)
		if err == nil {
			t.cfg.Logger.Info("binlog connection is back", zap.Duration("after", time.Since(began)))
			t.cfg.Health(nil)
			return false, nil
		}
		if ctx.Err() != nil || !Retryable(err) {
			return false, err
		}
		t.cfg.Health(err)
		if time.Since(logged) > logEvery {
			logged = time.Now()
			t.cfg.Logger.Warn("cannot reconnect to the binlog, trying again", zap.Duration("for", time.Since(began)), zap.Error(err))
		}
		return true, err
	})
}

var errClosed = errors.New("the tailer is closed")

// Close cuts the connection. It may be called
// more than once.
func (t *Tailer) Close() error {
	t.closed = true
	return errors.Join(t.disconnect(), t.hold.close())
}

func (t *Tailer) disconnect() error {
	if t.reader == nil {
		return nil
	}
	s := t.reader.stream
	t.reader = nil
	return s.Close()
}
