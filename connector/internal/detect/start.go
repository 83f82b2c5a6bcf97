package detect

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/position"
	"cdcd/schema"
	"cdcd/source"
)

// Point describes the position from which a session starts, at one step of that start.
type Point struct {
	Server  source.ServerInfo
	Tracker *schema.Tracker
	State   event.State
	Dropped map[schema.ID]schema.Version // the version that last removed each former table

	Recorder routing.Recorder
	// PreviousLists and PreviousContracts are the encoded configuration of the last run, if the start has
	// loaded the tables from the server.
	PreviousLists, PreviousContracts string

	Snapshots    bool // an initial snapshot precedes the stream
	Reconfigured bool // State has changes that the start has yet to store
}

// Start holds the steps of a start that can set marks. A step precedes the commit of its change, unless its
// comment states otherwise.
type Start struct {
	Point

	observer  *Observer
	marks     *mark.Recorder
	connector *config.Config
}

// Start returns the steps for a point.
func (o *Observer) Start(p Point) *Start { return &Start{p, o, o.marks, o.session.Connector} }

// CheckFormerPosition checks whether a start at the end of the binlog replaces a position that the server
// has not reached. The operator may have pointed the connector at another database.
func (o *Observer) CheckFormerPosition(ctx context.Context, hasReached func(context.Context, event.Position) (bool, error)) error {
	former := o.session.Plan.Stored.Position
	if former.IsZero() {
		former = note.FormerPosition.Get(o.marks)
	}
	if o.session.Plan.Action != plan.Initialize || !o.marks.IsDurable() || former.IsZero() {
		return nil
	}
	reached, err := hasReached(ctx, former)
	o.lacksHistory = !reached
	return err
}

// NewPosition marks the topics whose records precede a start with the server's table definitions.
func (s *Start) NewPosition(ctx context.Context) error {
	o, p := s.observer, &s.observer.session.Plan
	if p.Action == plan.Initialize {
		o.keys.adopt(s.Tracker.Tables())
		note.SnapshotOmits.Set(s.marks, describeOmission(s.connector.Snapshot))
	}
	switch {
	case p.Action != plan.Initialize:
	case !p.Stored.Position.IsZero():
		s.marks.Put(mark.After(p.Stored, mark.Output{}, mark.Skipped, "snapshot.mode replaced the position with a new snapshot, which publishes no deletes"))
	case p.History == 0: // otherwise the reset has marked them
		o.cfg.Verifications.NoteFirstStart()
		s.marks.NoteFirstStart()
		s.marks.BeginHistory()
		o.tryMarkUsed(ctx, s.Tracker.Tables())
	}
	if p.Action == plan.ReloadTables && !p.SetByOperator { // otherwise the reset has set its marks
		if err := s.doubtReloaded(ctx, p.Stored.Schema); err != nil {
			return err
		}
	}
	if o.lacksHistory {
		s.marks.BeginHistory()
		s.marks.Distrust(o.listOutputs(s.Tracker.Tables()))
	}
	return cmp.Or(ctx.Err(), s.markReturnedDropped(ctx))
}

// Committed follows the commit of the start. It passes the captured tables to the recorder.
func (s *Start) Committed(ctx context.Context) error {
	if gtids := s.Server.Position.GTIDs; gtids != nil {
		executed, _ := position.ParseSet(s.Server.Flavor, gtids.String()) // a verification checks this again
		s.marks.SetOmitsSources(executed.HasOther(s.connector.Sources.Published()))
	}
	dropped := maps.Clone(s.Dropped)
	maps.DeleteFunc(dropped, func(id schema.ID, _ schema.Version) bool { return !s.observer.publishesRows(id) })
	tables := slices.DeleteFunc(s.listTables(), func(t *schema.Table) bool { return !s.observer.publishesRows(t.ID) })
	s.marks.SetTables(tables, dropped, s.observer.cfg.Verifications.KeepHandled())
	s.marks.SetLossyOptions(describeLossyOptions(s.connector, s.observer.cfg.IsAtomic))
	if s.State.Split == nil { // otherwise the configuration is not committed yet
		s.marks.Prune()
	}
	for _, t := range tables {
		s.observer.keys.checkMarked(t)
	}
	s.observer.noteRemoved(slices.DeleteFunc(s.marks.List(), func(m mark.Mark) bool { return m.Dropped.IsZero() }), removal{})
	note.FormerPosition.Delete(s.marks)
	if note.SnapshotOmits.Get(s.marks) == "" { // as after an upgrade
		note.SnapshotOmits.Set(s.marks, describeOmission(s.connector.Snapshot))
	}
	return s.markUnclaimed(ctx)
}

// listTables includes the tables whose definitions are unknown, which have only an ID.
func (s *Start) listTables() []*schema.Table {
	tables := s.Tracker.Tables()
	for id := range s.Tracker.Unread() {
		tables = append(tables, &schema.Table{ID: id})
	}
	return tables
}

// describeLossyOptions identifies the options that let a topic differ from its table without a mark.
func describeLossyOptions(cfg *config.Config, isAtomic bool) (options []string) {
	if f := &cfg.Format; !f.ExactValues { // see [format.KeyHazards]
		options = append(options, fmt.Sprintf("keys:%t,%t", f.KeysAsStreamed, f.TimeAdjuster))
	}
	skipsRows := slices.ContainsFunc(cfg.Format.Skip, func(op event.Op) bool { return op != event.Truncate })
	if skipsRows || len(cfg.Format.Transforms) > 0 || cfg.Sources.Published() != nil {
		options = append(options, cfg.DropOptions())
	}
	if len(cfg.Format.Transforms) > 0 && !cfg.Format.Tombstones { // a transform may drop the only record of a delete
		options = append(options, "no-tombstones")
	}
	if patterns := cfg.Repair.ExcludeList; patterns != "" {
		options = append(options, fmt.Sprintf("%04x", uint16(crc32.ChecksumIEEE([]byte(patterns)))))
	}
	if !isAtomic {
		options = append(options, "at-least-once")
	}
	return options
}

const omitsNothing = "none"

// describeOmission identifies the tables of which an initial snapshot omits rows.
func describeOmission(cfg config.SnapshotConfig) string {
	tables := cfg.Tables.Idle(nil) // all patterns
	for id := range cfg.Selects {
		tables = append(tables, "override "+id.String())
	}
	slices.Sort(tables)
	switch {
	case !cfg.EverCopies():
		return "all"
	case len(tables) == 0:
		return omitsNothing
	}
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(fmt.Appendf(nil, "%q", tables)))
}

// HasOmittedRows reports whether the topics may lack rows that the current configuration would publish.
func (o *Observer) HasOmittedRows() bool {
	omitted := note.SnapshotOmits.Get(o.marks)
	return omitted != omitsNothing && omitted != describeOmission(o.session.Connector.Snapshot)
}
