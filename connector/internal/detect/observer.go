package detect

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/internal/verify/auto"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Config holds the dependencies of an [Observer].
type Config struct {
	Connector     *config.Config
	Marks         *mark.Recorder
	Verifications *auto.Scheduler
	Logger        *zap.Logger
	WithheldReads *atomic.Int64 // counts the snapshot rows of withheld tables; may be nil
	// LoadHistory returns the schema history up to a version, and deletes the later ones.
	LoadHistory func(context.Context, schema.Version) ([]*schema.Table, error)
	IsAtomic    bool                         // the sink commits records and states together
	IsStored    func(session, n uint64) bool // see [mark.WatchConfig]
	Confirm     func(context.Context) error  // fails unless this node still owns the connector

	// These fields are nil if the sink or the store lacks the capability.
	Backup    mark.Backup
	Watchable mark.Watchable
	Ends      mark.EndsMirror
}

// Session holds the facts that are fixed once a session has a server.
type Session struct {
	Connector *config.Config // names the server and the key encoding
	Plan      plan.Plan
	Encoder   *format.Encoder
}

// Observer detects the causes of one session. Only the sink's reports of damage, Durable and
// WatchRemoved may be concurrent with its methods.
type Observer struct {
	marks *mark.Recorder
	cfg   Config
	watch mark.Watch // nil if cfg.Watchable is

	writing, tracked atomic.Bool // the takeover has ended; the recorder has the tables
	checked          sync.Map    // its keys are the outputs that FirstRecord has seen

	// Begin sets these fields.
	session Session
	keys    *keyChecker

	removals     removals
	lacksHistory bool // the result of CheckFormerPosition
}

// New returns the observer of a sink that has not taken over yet.
func New(ctx context.Context, cfg Config) *Observer {
	o := &Observer{marks: cfg.Marks, cfg: cfg, removals: removals{wake: make(chan struct{}, 1), pending: map[mark.Output]removal{}}}
	if cfg.Watchable != nil {
		o.watch = o.newWatch(context.WithoutCancel(ctx)) // closing the sink can reveal damage
	}
	return o
}

// Watch returns the watch of the sink's topics, or nil.
func (o *Observer) Watch() mark.Watch { return o.watch }

// Fenced is the result of a sink's takeover.
type Fenced struct {
	MarkStamp string // that of the newest state record
	LostState bool   // the takeover has failed, because the state topic lacks committed states
}

// Takeover calls fence, and loads the marks. It first marks any committed records that the takeover would abort.
func (o *Observer) Takeover(ctx context.Context, fence func() (Fenced, error)) error {
	if o.watch != nil {
		if err := o.marks.Load(ctx); err != nil {
			return err
		}
		if err := o.watch.Check(ctx); err != nil {
			return err
		}
	}
	fenced, err := fence()
	if err != nil {
		if o.watch != nil && fenced.LostState {
			o.watch.Confirm(ctx) // the operator should see the marks before choosing a position
		}
		return err
	}
	if err := o.marks.Load(ctx); err != nil {
		return err
	}
	if err := o.marks.Attach(ctx, o.cfg.Backup, fenced.MarkStamp); err != nil {
		return err
	}
	o.marks.EvictUnreadable()
	if o.watch != nil {
		o.watch.Resume()
		o.writing.Store(true)
		o.mirrorEnds(o.watch.PendingEnds)
	}
	return nil
}

func (o *Observer) mirrorEnds(pull mark.PullEnds) {
	if o.cfg.Ends != nil {
		o.cfg.Ends.MirrorEnds(pull)
	}
}

// Begin must precede all later events but Flush and End.
func (o *Observer) Begin(ctx context.Context, s Session) (err error) {
	o.session = s
	o.keys, err = newKeyChecker(ctx, s.Connector.Format, s.Encoder, o.marks, &o.checked)
	return err
}

// DDL passes the captured tables that a statement has changed to the recorder.
func (o *Observer) DDL(ctx context.Context, changes []schema.Change) error {
	final, created := map[schema.ID]*schema.Table{}, []*schema.Table(nil)
	for _, ch := range changes {
		for _, t := range ch.Stored() {
			if !ch.Absent && o.publishesRows(t.ID) {
				final[t.ID] = t
			}
		}
	}
	for id, t := range final { // first, so that a table never shares its topic with its former name
		if !Exists(t) {
			before := o.marks.SetTable(id, nil)
			o.keys.follow(id, before, nil)
			for _, output := range o.marks.Outputs(id, mark.Skipped) {
				o.noteRemoved(o.marks.MarksOf(output), removal{table: before, version: t.Version})
			}
			delete(final, id)
		}
	}
	for id, t := range final {
		if o.marks.IsUnknown(id) {
			created = append(created, t)
		}
		before := o.marks.SetTable(id, t)
		o.keys.follow(id, before, t)
		o.keys.checkMarked(t)
		if before == nil {
			o.cfg.Verifications.NoteCreated(t)
		}
	}
	return o.markCreated(ctx, created)
}

// Rekeys reports whether a renamed table keeps its change topic, but gets other record keys.
func (o *Observer) Rekeys(before, after *schema.Table) bool { return o.keys.rekeys(before, after) }

// FirstRecord is called before the first record of a table version, and before each repair.
func (o *Observer) FirstRecord(t *schema.Table) {
	o.keys.check(t)
	o.marks.NoteWriter(t.ID)
}

// Flush stores the marks and the remaining end offsets, after the sink is closed.
func (o *Observer) Flush(ctx context.Context) error {
	err := o.marks.Flush(ctx)
	if o.watch == nil {
		return err
	}
	return errors.Join(err, o.marks.FlushEnds(ctx, o.watch.PendingEnds))
}

// End is the last event of a session.
func (o *Observer) End() {
	o.mirrorEnds(nil)
	o.marks.EndSession()
}

func (o *Observer) publishesRows(id schema.ID) bool {
	return routing.PublishesRows(o.session.Connector.Filter, id)
}

// listOutputs returns all outputs of some tables.
func (o *Observer) listOutputs(tables []*schema.Table) (outputs []mark.Output) {
	for _, t := range tables {
		outputs = append(outputs, o.marks.Outputs(t.ID, mark.Skipped)...)
	}
	return outputs
}

// Exists reports whether a history entry is that of a table, whose definition may be unknown.
func Exists(t *schema.Table) bool { return t.IsTable() && (!t.Dropped || t.Unread != "") }
