package connector

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

// startPoint is where a session starts: the state to go on from, and the tables
// as they were there.
type startPoint struct {
	tracker *schema.Tracker
	tables  binlog.Tables // tracker, or what stands before it
	state   event.State
	first   bool       // no session of the connector wrote before
	anew    bool       // a copy that was not complete is thrown away for this one
	last    *event.Txn // of the stream so far; nil when it has brought none

	transcript *transcript    // of the first loading; nil where nothing is published of it
	found      event.Position // where the binlog ended when it began
	server     string         // id of the server, for positions
	instance   string         // MariaDB: which of those with the id; "" where that is not known
	tls        *tls.Config    // how the statements' connection is protected

	copy *copying // what is to be copied before the stream; nil for nothing

	setByOperator bool // an operator set the position, so no snapshot precedes the stream
}

// close ends what the beginning holds, if there is one.
func (b *startPoint) close() {
	if b != nil && b.copy != nil {
		b.copy.close()
	}
}

// begin takes the connector over and restores the last durable state, or makes
// the first one.
func (c *Connector) begin(ctx context.Context, srv *source.Server, info source.ServerInfo, out target.Sink) (*startPoint, error) {
	t := &takeover{name: c.cfg.Name, store: c.deps.Store}
	if err := out.Takeover(ctx, t); err != nil {
		return nil, err
	}
	keysChanged, err := c.chooseKeys(ctx, t)
	if err != nil {
		return nil, err
	}
	if c.revisions, err = c.openRevisions(t.state); err != nil {
		return nil, err
	}
	c.update(func(s *Status) { s.Err = nil }) // what ended the last session is over; reading the tables may take long
	if c.deps.Earliest {
		return c.earliest(ctx, srv, info, t.state)
	}
	b, err := c.goOn(ctx, srv, info, t, out)
	if err == nil {
		err = c.loadAddedDatabases(ctx, info, b, out)
	}
	// An idle connector commits nothing, and the property may be removed again. A split
	// transaction is about to commit anyway.
	if err == nil && keysChanged && !b.first && b.state.Split == nil {
		err = c.store(ctx, out, b.state)
	}
	if err != nil {
		b.close()
		return nil, err
	}
	if !c.begun && !b.first && b.copy == nil {
		if err := c.tellSkipped(ctx, b, out); err != nil {
			return nil, err
		}
	}
	c.begun, c.startOver, c.instance = true, false, b.instance
	for _, t := range c.given {
		b.tracker.Give(t)
	}
	c.warnIdle(b.tracker)
	c.warnUnread(b.tracker)
	c.warnUnlogged(b.tracker, info)
	c.advise(info, b.tracker)
	for _, f := range examineKeys(ctx, c.cfg, b.tracker.Tables()) {
		c.holds(f)
	}
	return b, nil
}

// goOn begins where the mode of snapshots says: at the stored state, or as if there
// were none, or with the tables as they are now.
func (c *Connector) goOn(ctx context.Context, srv *source.Server, info source.ServerInfo, t *takeover, out target.Sink) (*startPoint, error) {
	mode := c.cfg.Snapshot
	stored := !t.state.Position.IsZero() && t.state.Schema != 0 // else nowhere yet, or where an operator said
	copying := stored && t.state.Snapshot != nil && !t.state.Snapshot.Copied()
	switch {
	case mode.Recovers() && !c.begun && t.state.Position.IsZero():
		return nil, fmt.Errorf("%w: snapshot.mode=recovery reads the tables again for a position that is stored, and there is none: set another mode", ErrNoReset)
	case mode.Recovers() && !c.begun && copying:
		return nil, fmt.Errorf("%w: snapshot.mode=recovery cannot go on with a snapshot that is not complete: set snapshot.mode=initial", ErrNoReset)
	case stored && c.startOver, stored && !copying && !c.begun && mode.Copies(stored, copying):
		t.abandons = copying
		t.state.Position, t.state.Snapshot = event.Position{}, nil
	case stored && (c.begun || !mode.Recovers()):
		return c.resume(ctx, srv, info, t, out)
	}
	return c.first(ctx, srv, info, t, out)
}

// lost tells that the server has no such position any more.
func lost(err error) bool {
	return errors.Is(err, binlog.ErrPurged) || errors.Is(err, ErrOtherServer) || errors.Is(err, source.ErrReset)
}

// warnUnread names captured tables that the next rows may stop at.
func (c *Connector) warnUnread(tracker *schema.Tracker) {
	for id, why := range tracker.Unread() {
		if c.cfg.Filter.Table(id) {
			c.deps.Logger.Warn("a captured table is not known; its next rows decide", zap.Stringer("table", id), zap.String("reason", why))
		}
	}
}

// warnIdle names what the filter lists in vain, most often a misspelt table, and what is
// captured since a list has no effect.
func (c *Connector) warnIdle(tracker *schema.Tracker) {
	var known []schema.ID
	for _, t := range tracker.Tables() {
		known = append(known, t.ID)
	}
	for _, entry := range c.cfg.Filter.Idle(known) {
		c.deps.Logger.Warn("an entry of table.include.list, or signal.data.collection, matches no table: it is misspelt, or the table is still to be created, or the account may not see it",
			zap.String("entry", entry))
	}
	if tables := c.cfg.Filter.Unasked(known); len(tables) > 0 {
		c.deps.Logger.Warn("tables are published that a list under an old name leaves out: it has no effect, as in Debezium since 2.0",
			zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), mostNamed)]))
	}
}

// mostNamed bounds how many tables one line of the log names.
const mostNamed = 100

// newTracker returns a tracker that reads DDL as the server does.
func newTracker(info source.ServerInfo, more ...schema.Option) *schema.Tracker {
	opts := append([]schema.Option{
		schema.WithFlavor(info.Flavor.Dialect()), schema.WithDefaultEngine(info.DefaultEngine),
		schema.WithRelease(info.Release.Major, info.Release.Minor, info.Release.Patch),
	}, more...)
	if info.LowerCaseTables == 1 { // 2 stores names as they are written
		opts = append(opts, schema.WithLowerCaseNames())
	}
	return schema.New(opts...)
}

// followed leaves out the tables of databases without captured ones, where the
// configuration says that nobody wants to know of them: a server may have thousands.
func (c *Connector) followed() []schema.Option {
	filter := c.cfg.Filter
	database := filter.Database
	switch {
	case c.cfg.SchemaChanges.OnlyTables:
		database = filter.CapturedDatabases()
	case !c.cfg.SchemaChanges.OnlyDatabases:
		return nil
	}
	return []schema.Option{schema.WithFilter(func(id schema.ID) bool { return database(id.Database) || filter.Signals(id) })}
}

// resume goes on from a stored state. On another server the file and offset
// mean nothing; there the GTID set alone says where to go on.
func (c *Connector) resume(ctx context.Context, srv *source.Server, info source.ServerInfo, t *takeover, out target.Sink) (*startPoint, error) {
	state := t.state
	if t.known.Tables < state.Schema {
		if err := rebuild(ctx, c.deps.Store, out, t.known.Tables); err != nil {
			return nil, err
		}
	}
	tracker := newTracker(info, c.followed()...)
	tables, err := c.restore(ctx, tracker, state.Schema)
	if err != nil {
		return nil, err
	}
	if gone := tracker.Untrack(); len(gone) > 0 {
		if err := keep(c.deps.Store, out)(ctx, gone); err != nil {
			return nil, err
		}
		tables, state.Schema = append(tables, gone...), tracker.Version()
	}
	if state.Position, err = c.translate(ctx, srv, info, state.Position); err != nil {
		return nil, err
	}
	if t.kept() {
		if err := keepAgain(out, tables); err != nil {
			return nil, err
		}
	}
	b := &startPoint{tracker: tracker, tables: tracker, state: state, server: info.ServerID, instance: info.Instance, tls: srv.TLS()}
	if state.Snapshot == nil || state.Snapshot.Copied() {
		return b, nil
	}
	return b, c.resumeCopy(ctx, srv, info, b, tables)
}

// restore has a tracker know the tables as they were at a version, and returns the
// history up to it.
func (c *Connector) restore(ctx context.Context, tracker *schema.Tracker, v schema.Version) ([]*schema.Table, error) {
	tables, err := c.history(ctx, v)
	if err != nil {
		return nil, err
	}
	if err := tracker.Restore(tables, v); err != nil {
		return nil, fmt.Errorf("restore table versions: %w", err)
	}
	return tables, nil
}

// history returns the table versions up to one, and has the store forget later ones.
func (c *Connector) history(ctx context.Context, v schema.Version) ([]*schema.Table, error) {
	tables, err := c.deps.Store.Tables(ctx, v)
	if err != nil {
		return nil, fmt.Errorf("load table versions: %w", err)
	}
	return tables, nil
}

// translate returns a stored position as it is on the server at hand.
func (c *Connector) translate(ctx context.Context, srv *source.Server, info source.ServerInfo, pos event.Position) (event.Position, error) {
	if pos.Server != info.ServerID && pos.GTIDs == nil {
		return pos, fmt.Errorf("%w: the stored position %s is of server %s, this is %s, and without GTIDs it means nothing here",
			ErrOtherServer, pos, pos.Server, info.ServerID)
	}
	here, err := source.HasOffset(ctx, srv, info, pos)
	if err != nil {
		return pos, err
	}
	// The owner before may have read on between the inspection and the takeover.
	if !here || pos.File == "" || binlog.ComparePlaces(pos.File, pos.Offset, info.Position.File, info.Position.Offset) > 0 {
		if err := errors.Join(source.InspectBinlogEnd(ctx, srv, &info), source.InspectGTIDSets(ctx, srv, &info)); err != nil {
			return pos, fmt.Errorf("inspect the server: %w", err)
		}
	}
	if !here {
		if pos, err = c.elsewhere(info, pos); err != nil {
			return pos, err
		}
	}
	if err := source.CheckExecuted(ctx, srv, info, pos, c.mayLag(info, pos)); err != nil {
		return pos, err
	}
	c.left = ""
	if !here {
		c.left = fmt.Sprintf("%s:%d", pos.File, pos.Offset)
		c.deps.Logger.Info("the stored file and offset are not of this server: going on by GTIDs", zap.Stringer("position", pos))
		pos.File, pos.Offset = "", 0
	}
	return pos, nil
}

// elsewhere adapts the GTID set of a position to another server, where not all
// sources count. What the server has deleted of those that do not counts as read only
// if their rows are not published: else it stays a reason to stop.
func (c *Connector) elsewhere(info source.ServerInfo, pos event.Position) (event.Position, error) {
	if !c.cfg.Sources.IsSet() || info.Position.GTIDs == nil {
		return pos, nil
	}
	purged := info.Purged
	if c.cfg.Sources.Published() == nil {
		purged = ""
	}
	set, err := binlog.Elsewhere(info.Flavor, pos.GTIDs, info.Position.GTIDs, purged, c.cfg.Sources.Allows)
	if err != nil {
		return pos, err
	}
	if set.String() != pos.GTIDs.String() {
		c.deps.Logger.Warn("another server: transactions that gtid.source.* leaves out are passed over, as far as it lacks them or has deleted them; a change of tables among what it has deleted is not known",
			zap.Stringer("read", pos.GTIDs), zap.Stringer("from", set))
	}
	pos.GTIDs = set
	return pos, nil
}

// ErrOtherServer says that a stored position is of another server and cannot be
// translated.
var ErrOtherServer = errors.New("the server was exchanged: point database.hostname back, or start the connector under a new name, with snapshot.mode=initial, which copies the tables anew")

// errServerMoved says that DDL ran while the tables were read; trying again
// helps.
var errServerMoved = errors.New("tables were changed while their definitions were read")

// loads is how often the first load is tried on a server with running DDL.
const loads = 5

// first reads the tables and stores them with the position that they belong to.
// A definition read from the server is not tied to a position, so the binlog
// between the positions before and after the reading must hold no DDL. A position
// without tables is an operator's: whoever gave it vouches that the tables were
// there as they are now.
func (c *Connector) first(ctx context.Context, srv *source.Server, info source.ServerInfo, t *takeover, out target.Sink) (*startPoint, error) {
	given, err := c.chosen(ctx, srv, info, t)
	if err != nil {
		return nil, err
	}
	history, err := c.earlier(ctx, t, out)
	if err != nil {
		return nil, err
	}
	for range loads {
		b, fresh, err := c.found(ctx, srv, info, history, given)
		if err == nil {
			b.first, b.anew, b.state.Signals, b.state.Revision = true, t.abandons, t.state.Signals, t.state.Revision
			b.state.Keys = t.state.Keys
			b.setByOperator = !given.IsZero() && t.state.Schema == 0
			if err := c.raiseRevision(ctx, srv, &b.state); err != nil {
				return b, err
			}
			return b, c.storeFirst(ctx, b, fresh, out)
		}
		if !errors.Is(err, errServerMoved) {
			return nil, err
		}
		c.deps.Logger.Info("DDL ran while table definitions were read, reading them again")
	}
	return nil, errServerMoved
}

// chosen is the position that an operator chose, the zero Position for now.
func (c *Connector) chosen(ctx context.Context, srv *source.Server, info source.ServerInfo, t *takeover) (event.Position, error) {
	if t.state.Position.IsZero() {
		return event.Position{}, nil
	}
	return c.translate(ctx, srv, info, t.state.Position)
}

// earlier returns the table versions of a connector that was told to begin anew,
// whose numbers go on, also above those in the state topic. What a first load has
// left that did not come to an end is forgotten.
func (c *Connector) earlier(ctx context.Context, t *takeover, out target.Sink) ([]*schema.Table, error) {
	newest := t.known.Tables
	switch {
	case t.state.N == 0:
		newest = 0
	case t.last != nil && t.last.State.Schema > newest:
		if err := rebuild(ctx, c.deps.Store, out, newest); err != nil {
			return nil, err
		}
		newest = t.last.State.Schema
	}
	return c.history(ctx, newest)
}

// found is the beginning with the tables as they are now: where they were read, or at
// a position that is given. What is to be copied is seen through a view.
func (c *Connector) found(ctx context.Context, srv *source.Server, info source.ServerInfo, history []*schema.Table, given event.Position) (*startPoint, []*schema.Table, error) {
	b, fresh, err := c.load(ctx, srv, history)
	switch {
	case err != nil:
		return nil, nil, err
	case given.IsZero() && c.cfg.Snapshot.EverCopies():
		return b, fresh, c.startCopy(ctx, srv, info, b)
	}
	after, err := srv.Inspect(ctx)
	if err != nil {
		return nil, nil, err
	}
	if b.moved(after.Position) {
		err = c.checkNoDDL(ctx, b, after.Position)
	}
	if !given.IsZero() {
		b.state.Position = given
	}
	return b, fresh, err
}

// slowLoad is how long reading definitions may take without a word on how to read fewer.
const slowLoad = 5 * time.Second

// load reads the tables, and returns the versions that are new. What happened beside
// is to be looked for.
func (c *Connector) load(ctx context.Context, srv *source.Server, history []*schema.Table) (*startPoint, []*schema.Table, error) {
	before, err := srv.Inspect(ctx)
	if err != nil {
		return nil, nil, err
	}
	tracker := newTracker(before, c.followed()...)
	all, err := source.DialPool(ctx, c.cfg.Source(), srv)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = all.Close() }()
	turn := &permit{limiter: c.deps.Turns}
	var asked schema.Querier = yieldingQuerier{all, turn, yieldAfter}
	var said *transcript
	if c.cfg.SchemaChanges.Publish {
		said = &transcript{Querier: asked, answers: map[string]string{}}
		asked = said
	}
	var fresh []*schema.Table
	c.deps.Logger.Info("reading the definitions of tables")
	begun := time.Now()
	err = turn.do(ctx, func() (err error) {
		fresh, err = schema.Reload(ctx, asked, tracker, history)
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read table definitions: %w", err)
	}
	if took := time.Since(begun); took > slowLoad && c.followed() == nil {
		c.deps.Logger.Info("the definitions of all tables were read: schema.history.internal.store.only.captured.tables.ddl=true leaves out databases without captured ones",
			zap.Int("tables", len(tracker.Tables())), zap.Duration("took", took))
	}
	return &startPoint{
		tracker: tracker, tables: tracker, server: before.ServerID, instance: before.Instance, tls: srv.TLS(),
		state:      event.State{Position: now(before), Schema: tracker.Version()},
		transcript: said, found: before.Position,
	}, fresh, nil
}

// moved reports whether there may be anything between where the tables were read and
// where the binlog ended after that. Where MySQL's set alone says where to begin, equal
// positions do not tell: a statement that changed a table is after the set for as long
// as gtid_executed lags, also when the binlog ended after that statement both times.
func (b *startPoint) moved(after event.Position) bool {
	return b.state.Position.File != b.found.File || b.found.String() != after.String()
}

// now is where a connector begins that has no position. MySQL's gtid_executed
// lags behind the end of its binlog, and a transaction between the two would
// stay a hole in the set for ever: there the set alone says where to begin.
func now(info source.ServerInfo) event.Position {
	p := info.Position
	if info.Flavor == event.MySQL && p.GTIDs != nil {
		p.File, p.Offset = "", 0
	}
	return p
}

// checkNoDDL reads the binlog from b to end and fails with errServerMoved when
// a statement there may have changed a table.
func (c *Connector) checkNoDDL(ctx context.Context, b *startPoint, end event.Position) error {
	found, err := c.firstDDL(ctx, b, end, func(schema.DDL) bool { return true })
	if err == nil && found != nil {
		err = errServerMoved
	}
	return err
}

// firstDDL reads the binlog from b to end and returns the first statement there that
// counts, nil where there is none. See scan.
func (c *Connector) firstDDL(ctx context.Context, b *startPoint, end event.Position, counts func(schema.DDL) bool) (*schema.DDL, error) {
	watch := &ddlWatch{counts: counts}
	// What comes of the statement may be the last item, too.
	found := func(event.Item) (bool, error) { return watch.found != nil, nil }
	err := c.scan(ctx, b, end, watch, func(schema.ID) bool { return false }, found)
	if err != nil {
		return nil, err
	}
	return watch.found, nil
}

// done reports whether the binlog was read up to end: by a commit, or because the
// server is there and has nothing more. Any other heartbeat says less: the server
// has left groups out, and sends next what is after them.
func done(item event.Item, end event.Position) bool {
	switch i := item.(type) {
	case event.Heartbeat:
		return binlog.Reached(i.File, i.Offset, end)
	case event.Commit:
		return binlog.Reached(i.Position.File, i.Position.Offset, end)
	}
	return false
}

// ddlWatch stands for the tracker while only DDL is looked for.
type ddlWatch struct {
	counts func(schema.DDL) bool
	found  *schema.DDL
}

var _ scanTables = (*ddlWatch)(nil)

// Unknown has nothing to note.
func (w *ddlWatch) Unknown(string) {}

// Follow notes the first statement that counts.
func (w *ddlWatch) Follow(d schema.DDL) ([]schema.Change, error) {
	if w.found == nil && w.counts(d) {
		w.found = &d
	}
	return nil, nil
}

// Adopt is never called: nothing is captured.
func (w *ddlWatch) Adopt(schema.Transaction, schema.ID) []schema.Change { return nil }

// Resolve is never called: nothing is captured.
func (w *ddlWatch) Resolve(*schema.TableMap) (*schema.Table, error) { return nil, io.ErrUnexpectedEOF }

// Table knows no table.
func (w *ddlWatch) Table(schema.ID) *schema.Table { return nil }

// storeFirst makes the first state durable, so that a crash before the first
// record starts from the same position. It goes on with the tables as the store
// gives them: connectors of one process share what is equal there.
func (c *Connector) storeFirst(ctx context.Context, b *startPoint, tables []*schema.Table, out target.Sink) error {
	turn := &permit{limiter: c.deps.Turns}
	if err := turn.do(ctx, func() error { return keep(c.deps.Store, out)(ctx, tables) }); err != nil {
		return err
	}
	if err := c.tellFirst(ctx, b, out); err != nil {
		return err
	}
	b.transcript = nil
	if err := c.store(ctx, out, b.state); err != nil {
		return fmt.Errorf("store the first state: %w", err)
	}
	b.tracker.Forget() // or the tables would be in memory twice
	if _, err := c.restore(ctx, b.tracker, b.state.Schema); err != nil {
		return err
	}
	c.deps.Logger.Info("starting with the tables as they are now", zap.Stringer("position", b.state.Position), zap.Int("tables", len(b.tracker.Tables())))
	return nil
}

// tail is the source's configuration.
func (c *Connector) tail(b *startPoint) binlog.Config {
	return binlog.Config{
		Flavor: c.cfg.Flavor, Host: c.cfg.Host, Port: c.cfg.Port, User: c.cfg.User, Password: c.cfg.Password.Reveal(),
		ServerID: c.cfg.ServerID, TLS: b.tls, ConnectTimeout: c.cfg.ConnectTimeout, Session: source.SessionSettings(),
		Start: b.state.Position, Server: b.server, Instance: b.instance,
		Tables: b.tables, Capture: c.cfg.Filter.Table, Sources: c.cfg.Sources.Published(), Queries: c.cfg.Format.Query, Tags: c.cfg.Format.Tags, Logger: c.deps.Logger, Health: c.sourceHealth,
		Undone: c.rolledBack, SpillDir: c.deps.SpillDir, Heartbeat: c.cfg.Heartbeat.ServerPeriod(),
		Parts:    c.cfg.SchemaChanges.Publish,
		LeaveOut: c.leaveOut(), Named: c.named,
	}
}
