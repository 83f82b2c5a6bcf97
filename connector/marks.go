package connector

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/scope"
	"cdcd/internal/base/message"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
)

func (c *Connector) newRecorder() *mark.Recorder {
	store, _ := c.deps.Store.(mark.Store)
	return mark.NewRecorder(mark.Config{
		Store: store, Scope: scope.New(&c.cfg), Logger: c.deps.Logger, Commit: c.inbox.RequestCommit, Position: c.status.describePosition,
		HasLevel5: func() bool { return levelOf(c.deps.Store) >= offsets.Level5 },
	})
}

// Marks returns the recorder of a connector that runs in this process, or nil.
func (m *Manager) Marks(name string) *mark.Recorder {
	if c := m.findRunning(name); c != nil {
		return c.marks
	}
	return nil
}

// describeUnstored returns [Status.Incomplete].
func (c *Connector) describeUnstored() string {
	if c.marks.IsDurable() || c.marks.Len() == 0 {
		return ""
	}
	return "topics may differ from their tables, and a restart loses these marks until the cluster is finalized; " +
		"run cdcd marks list " + message.ShellWord(c.cfg.Name)
}

// loadMarks reads the marks after a takeover. last is the newest state record, or nil.
func (o *output) loadMarks(ctx context.Context, last *target.StateRecord) error {
	if err := o.marks.Load(ctx); err != nil {
		return err
	}
	if err := o.marks.Attach(ctx, o.backup, cmp.Or(last, &target.StateRecord{}).MarkStamp); err != nil {
		return err
	}
	o.marks.EvictUnreadable()
	return nil
}

// trackTables passes the captured tables of a start point to the recorder.
func (s *session) trackTables(b *startPoint) {
	tables := b.tracker.Tables()
	for id := range b.tracker.Unread() {
		tables = append(tables, &schema.Table{ID: id})
	}
	maps.DeleteFunc(s.out.dropped, func(id schema.ID, _ schema.Version) bool { return !routing.PublishesRows(s.cfg.Filter, id) })
	if gtids := s.info.Position.GTIDs; gtids != nil {
		executed, _ := position.ParseSet(s.info.Flavor, gtids.String()) // a verification checks this again
		s.marks.SetOmitsSources(executed.HasOther(s.cfg.Sources.Published()))
	}
	s.marks.SetTables(slices.DeleteFunc(tables, func(t *schema.Table) bool { return !routing.PublishesRows(s.cfg.Filter, t.ID) }), s.out.dropped)
	if b.state.Split == nil { // otherwise the configuration is not committed yet
		s.marks.Prune()
	}
}

// trackChanges passes the captured tables that a statement has changed to the recorder.
func (s *session) trackChanges(ctx context.Context, changes []schema.Change) error {
	final, created := map[schema.ID]*schema.Table{}, map[schema.ID]*schema.Table{}
	for _, ch := range changes {
		for _, t := range ch.Stored() {
			if !ch.Absent && routing.PublishesRows(s.cfg.Filter, t.ID) {
				final[t.ID] = t
			}
		}
	}
	for id, t := range final { // first, so that a table never shares its topic with its former name
		if !isExisting(t) {
			s.keys.follow(id, s.marks.SetTable(id, nil), nil)
			delete(final, id)
		}
	}
	for id, t := range final {
		if s.marks.IsUnknown(id) {
			created[id] = t
		}
		before := s.marks.SetTable(id, t)
		if s.keys.follow(id, before, t); before == nil {
			s.verifications.NoteCreated(t)
		}
	}
	return s.markCreated(ctx, created)
}

// findDropped returns the version that last removed each table of a schema history.
func findDropped(history []*schema.Table) map[schema.ID]schema.Version {
	dropped, exists := map[schema.ID]schema.Version{}, map[schema.ID]bool{}
	for _, t := range history {
		now := isExisting(t)
		if exists[t.ID] && !now {
			dropped[t.ID] = t.Version
		}
		exists[t.ID] = now
	}
	return dropped
}

// isExisting reports whether a history entry is that of a table, whose definition may be unknown.
func isExisting(t *schema.Table) bool { return t.IsTable() && (!t.Dropped || t.Unread != "") }
