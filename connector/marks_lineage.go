package connector

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// lacksFormerPosition reports whether a start at the end of the binlog replaces a position that the server
// has not reached. The operator may have pointed the connector at another database.
func (s *session) lacksFormerPosition(ctx context.Context) (bool, error) {
	former := s.plan.Stored.Position
	if former.IsZero() {
		former = note.FormerPosition.Get(s.marks)
	}
	if s.plan.Action != plan.Initialize || !s.marks.IsDurable() || former.IsZero() {
		return false, nil
	}
	probe := serverProbe{translator{cfg: &s.cfg}, s.srv, s.info}
	valid, err := probe.validPositions(ctx, false, former)
	if err != nil && isRetryable(err) {
		return false, err
	}
	return len(valid) == 0, ctx.Err()
}

const omitsNothing = "none"

// noteStart updates the notes after a start is committed.
func (s *session) noteStart() {
	note.FormerPosition.Delete(s.marks)
	if note.SnapshotOmits.Get(s.marks) == "" {
		note.SnapshotOmits.Set(s.marks, describeOmission(s.cfg.Snapshot))
	}
}

// describeOmission identifies the tables of which an initial snapshot omits rows.
func describeOmission(cfg config.SnapshotConfig) string {
	tables := cfg.Tables.Idle(nil) // all patterns
	for id := range cfg.Selects {
		tables = append(tables, "override "+id.String())
	}
	switch slices.Sort(tables); {
	case !cfg.EverCopies():
		return "all"
	case len(tables) == 0:
		return omitsNothing
	}
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(fmt.Appendf(nil, "%q", tables)))
}

// hasOmittedRows reports whether the topics may lack rows that the current configuration would publish.
func (s *session) hasOmittedRows() bool {
	omitted := note.SnapshotOmits.Get(s.marks)
	return omitted != omitsNothing && omitted != describeOmission(s.cfg.Snapshot)
}

// markCreated is like markUsed for the tables that the stream has created. It ignores the records since
// the start of the history, which a replayed statement also finds.
func (s *session) markCreated(ctx context.Context, created map[schema.ID]*schema.Table) error {
	start := note.HistoryStart.Get(s.marks)
	if len(created) == 0 || start.IsZero() {
		return nil
	}
	var outputs []mark.Output
	for id := range created {
		outputs = append(outputs, s.marks.Outputs(id, mark.Skipped)...)
	}
	used, err := s.filterUsedBefore(ctx, outputs, func(id schema.ID) *schema.Table { return created[id] }, start)
	for topic, outputs := range s.groupByTopic(used) {
		// The connector has already written to it before a rewind, or for a contract whose table is renamed.
		if !s.marks.HasTopic(topic) {
			s.marks.Add(mark.Cause{Reason: mark.Skipped, Outputs: outputs}, "the topic had records before its table was created")
			s.marks.Distrust(outputs)
		}
	}
	return err
}

// distrustRerouted covers the used topics that filterUsed omits, because a transform names them. They get
// no mark, since several tables or connectors may share them by design.
func (s *session) distrustRerouted(ctx context.Context, outputs []mark.Output, tracker *schema.Tracker) error {
	if s.out.watchable == nil || len(outputs) == 0 || len(s.cfg.Format.Transforms) == 0 {
		return nil
	}
	topics, err := routing.NewTopics(ctx, &s.cfg)
	if err != nil {
		return err
	}
	groups := map[string][]mark.Output{}
	for _, o := range outputs {
		if t := cmp.Or(tracker.Table(o.Table), &schema.Table{ID: o.Table}); o.Contract == "" && !topics.KeepsTopic(t) {
			for _, name := range topics.ListFixed(t, o) {
				groups[name] = append(groups[name], o)
			}
		}
	}
	if len(groups) == 0 {
		return nil
	}
	used, err := s.out.watchable.FilterUsed(ctx, slices.Collect(maps.Keys(groups)), time.Time{})
	for _, name := range used {
		s.marks.Distrust(groups[name])
	}
	return err
}
