package connector

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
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
func (s *session) begin(ctx context.Context) (*startPoint, error) {
	t := &takeover{name: s.cfg.Name, store: s.deps.Store}
	if err := s.out.Takeover(ctx, t); err != nil {
		return nil, err
	}
	keysChanged, err := s.chooseKeys(ctx, t)
	if err != nil {
		return nil, err
	}
	if s.revisions, err = s.openRevisions(t.state); err != nil {
		return nil, err
	}
	s.update(func(st *Status) { st.Err = nil }) // what ended the last session is over; reading the tables may take long
	if s.deps.Earliest {
		return s.earliest(ctx, t.state)
	}
	b, err := s.goOn(ctx, t)
	if err == nil {
		err = s.loadAddedDatabases(ctx, b)
	}
	// An idle connector commits nothing, and the property may be removed again. A split
	// transaction is about to commit anyway.
	if err == nil && keysChanged && !b.first && b.state.Split == nil {
		err = s.store(ctx, b.state)
	}
	if err != nil {
		b.close()
		return nil, err
	}
	if !s.begun && !b.first && b.copy == nil {
		if err := s.tellSkipped(ctx, b); err != nil {
			return nil, err
		}
	}
	s.begun, s.startOver, s.instance = true, false, b.instance
	for _, t := range s.given {
		b.tracker.Give(t)
	}
	s.advisor.advise(ctx, s.info, b.tracker)
	return b, nil
}

// goOn begins where the mode of snapshots says: at the stored state, or as if there
// were none, or with the tables as they are now.
func (s *session) goOn(ctx context.Context, t *takeover) (*startPoint, error) {
	mode := s.cfg.Snapshot
	stored := !t.state.Position.IsZero() && t.state.Schema != 0 // else nowhere yet, or where an operator said
	copying := stored && t.state.Snapshot != nil && !t.state.Snapshot.Copied()
	switch {
	case mode.Recovers() && !s.begun && t.state.Position.IsZero():
		return nil, fmt.Errorf("%w: snapshot.mode=recovery reads the tables again for a position that is stored, and there is none: set another mode", ErrNoReset)
	case mode.Recovers() && !s.begun && copying:
		return nil, fmt.Errorf("%w: snapshot.mode=recovery cannot go on with a snapshot that is not complete: set snapshot.mode=initial", ErrNoReset)
	case stored && s.startOver, stored && !copying && !s.begun && mode.Copies(stored, copying):
		t.abandons = copying
		t.state.Position, t.state.Snapshot = event.Position{}, nil
	case stored && (s.begun || !mode.Recovers()):
		return s.resume(ctx, t)
	}
	return s.first(ctx, t)
}

// lost tells that the server has no such position any more.
func lost(err error) bool {
	return errors.Is(err, binlog.ErrPurged) || errors.Is(err, ErrOtherServer) || errors.Is(err, source.ErrReset)
}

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
func (s *session) followed() []schema.Option {
	filter := s.cfg.Filter
	database := filter.Database
	switch {
	case s.cfg.SchemaChanges.OnlyTables:
		database = filter.CapturedDatabases()
	case !s.cfg.SchemaChanges.OnlyDatabases:
		return nil
	}
	return []schema.Option{schema.WithFilter(func(id schema.ID) bool { return database(id.Database) || filter.Signals(id) })}
}

// resume goes on from a stored state. On another server the file and offset
// mean nothing; there the GTID set alone says where to go on.
func (s *session) resume(ctx context.Context, t *takeover) (*startPoint, error) {
	state := t.state
	if t.known.Tables < state.Schema {
		if err := rebuild(ctx, s.deps.Store, s.out, t.known.Tables); err != nil {
			return nil, err
		}
	}
	tracker := newTracker(s.info, s.followed()...)
	tables, err := s.restore(ctx, tracker, state.Schema)
	if err != nil {
		return nil, err
	}
	if gone := tracker.Untrack(); len(gone) > 0 {
		if err := s.storeTables(ctx, gone); err != nil {
			return nil, err
		}
		tables, state.Schema = append(tables, gone...), tracker.Version()
	}
	if state.Position, err = s.translate(ctx, s.srv, s.info, state.Position); err != nil {
		return nil, err
	}
	if t.kept() {
		if err := keepAgain(s.out, tables); err != nil {
			return nil, err
		}
	}
	b := &startPoint{tracker: tracker, tables: tracker, state: state, server: s.info.ServerID, instance: s.info.Instance, tls: s.srv.TLS()}
	if state.Snapshot == nil || state.Snapshot.Copied() {
		return b, nil
	}
	return b, s.resumeCopy(ctx, b, tables)
}

// restore has a tracker know the tables as they were at a version, and returns the
// history up to it.
func (s *session) restore(ctx context.Context, tracker *schema.Tracker, v schema.Version) ([]*schema.Table, error) {
	tables, err := s.history(ctx, v)
	if err != nil {
		return nil, err
	}
	if err := tracker.Restore(tables, v); err != nil {
		return nil, fmt.Errorf("restore table versions: %w", err)
	}
	return tables, nil
}

// history returns the table versions up to one, and has the store forget later ones.
func (s *session) history(ctx context.Context, v schema.Version) ([]*schema.Table, error) {
	tables, err := s.deps.Store.Tables(ctx, v)
	if err != nil {
		return nil, fmt.Errorf("load table versions: %w", err)
	}
	return tables, nil
}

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
func (s *session) first(ctx context.Context, t *takeover) (*startPoint, error) {
	given, err := s.chosen(ctx, t)
	if err != nil {
		return nil, err
	}
	history, err := s.earlier(ctx, t)
	if err != nil {
		return nil, err
	}
	for range loads {
		b, fresh, err := s.found(ctx, history, given)
		if err == nil {
			b.first, b.anew, b.state.Signals, b.state.Revision = true, t.abandons, t.state.Signals, t.state.Revision
			b.state.Keys = t.state.Keys
			b.setByOperator = !given.IsZero() && t.state.Schema == 0
			if err := s.raiseRevision(ctx, s.srv, &b.state); err != nil {
				return b, err
			}
			return b, s.storeFirst(ctx, b, fresh)
		}
		if !errors.Is(err, errServerMoved) {
			return nil, err
		}
		s.deps.Logger.Info("DDL ran while table definitions were read, reading them again")
	}
	return nil, errServerMoved
}

// chosen is the position that an operator chose, the zero Position for now.
func (s *session) chosen(ctx context.Context, t *takeover) (event.Position, error) {
	if t.state.Position.IsZero() {
		return event.Position{}, nil
	}
	return s.translate(ctx, s.srv, s.info, t.state.Position)
}

// earlier returns the table versions of a connector that was told to begin anew,
// whose numbers go on, also above those in the state topic. What a first load has
// left that did not come to an end is forgotten.
func (s *session) earlier(ctx context.Context, t *takeover) ([]*schema.Table, error) {
	newest := t.known.Tables
	switch {
	case t.state.N == 0:
		newest = 0
	case t.last != nil && t.last.State.Schema > newest:
		if err := rebuild(ctx, s.deps.Store, s.out, newest); err != nil {
			return nil, err
		}
		newest = t.last.State.Schema
	}
	return s.history(ctx, newest)
}

// found is the beginning with the tables as they are now: where they were read, or at
// a position that is given. What is to be copied is seen through a view.
func (s *session) found(ctx context.Context, history []*schema.Table, given event.Position) (*startPoint, []*schema.Table, error) {
	b, fresh, err := s.load(ctx, history)
	switch {
	case err != nil:
		return nil, nil, err
	case given.IsZero() && s.cfg.Snapshot.EverCopies():
		return b, fresh, s.startCopy(ctx, b)
	}
	after, err := s.srv.Inspect(ctx)
	if err != nil {
		return nil, nil, err
	}
	if b.moved(after.Position) {
		err = s.checkNoDDL(ctx, b, after.Position)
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
func (s *session) load(ctx context.Context, history []*schema.Table) (*startPoint, []*schema.Table, error) {
	before, err := s.srv.Inspect(ctx)
	if err != nil {
		return nil, nil, err
	}
	tracker := newTracker(before, s.followed()...)
	all, err := source.DialPool(ctx, s.cfg.Source(), s.srv)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = all.Close() }()
	turn := &permit{limiter: s.deps.Turns}
	var asked schema.Querier = yieldingQuerier{all, turn, yieldAfter}
	var said *transcript
	if s.cfg.SchemaChanges.Publish {
		said = &transcript{Querier: asked, answers: map[string]string{}}
		asked = said
	}
	var fresh []*schema.Table
	s.deps.Logger.Info("reading the definitions of tables")
	begun := time.Now()
	err = turn.do(ctx, func() (err error) {
		fresh, err = schema.Reload(ctx, asked, tracker, history)
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read table definitions: %w", err)
	}
	if took := time.Since(begun); took > slowLoad && s.followed() == nil {
		s.deps.Logger.Info("the definitions of all tables were read: schema.history.internal.store.only.captured.tables.ddl=true leaves out databases without captured ones",
			zap.Int("tables", len(tracker.Tables())), zap.Duration("took", took))
	}
	return &startPoint{
		tracker: tracker, tables: tracker, server: before.ServerID, instance: before.Instance, tls: s.srv.TLS(),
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
func (s *session) checkNoDDL(ctx context.Context, b *startPoint, end event.Position) error {
	found, err := s.firstDDL(ctx, b, end, func(schema.DDL) bool { return true })
	if err == nil && found != nil {
		err = errServerMoved
	}
	return err
}

// storeFirst makes the first state durable, so that a crash before the first
// record starts from the same position. It goes on with the tables as the store
// gives them: connectors of one process share what is equal there.
func (s *session) storeFirst(ctx context.Context, b *startPoint, tables []*schema.Table) error {
	turn := &permit{limiter: s.deps.Turns}
	if err := turn.do(ctx, func() error { return s.storeTables(ctx, tables) }); err != nil {
		return err
	}
	if err := s.tellFirst(ctx, b); err != nil {
		return err
	}
	b.transcript = nil
	if err := s.store(ctx, b.state); err != nil {
		return fmt.Errorf("store the first state: %w", err)
	}
	b.tracker.Forget() // or the tables would be in memory twice
	if _, err := s.restore(ctx, b.tracker, b.state.Schema); err != nil {
		return err
	}
	s.deps.Logger.Info("starting with the tables as they are now", zap.Stringer("position", b.state.Position), zap.Int("tables", len(b.tracker.Tables())))
	return nil
}
