package connector

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/scope"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// maxLoggedTopics limits the topics in a log message.
const maxLoggedTopics = 20

// openWatch makes the sink report the topics that lose committed records, if it can.
func (o *output) openWatch(ctx context.Context, cfg *config.Config) {
	if o.watchable == nil {
		return
	}
	ctx = context.WithoutCancel(ctx) // closing the sink can reveal damage
	newTopics := sync.OnceValues(func() (*routing.Topics, error) { return routing.NewTopics(ctx, cfg) })
	newCause := func(names []string, keyChanged bool) mark.Cause {
		c := mark.OfAll(mark.Target)
		c.Rekeys = keyChanged
		topics, err := newTopics()
		switch tables, known := o.listTables(ctx); {
		case !known || err != nil:
		case keyChanged:
			c.Outputs = topics.FindKeyed(scope.New(cfg), tables, names)
		default:
			c.Outputs = topics.FindOutputs(scope.New(cfg), tables, names)
			o.noteUnclaimed(topics, tables, names)
		}
		return c
	}
	o.watch = o.watchable.NewWatch(mark.WatchConfig{
		Recorder:      o.marks,
		Ignores:       func(topic string) bool { return routing.IsAuxiliary(cfg, topic) },
		Repartitioned: func(cause string, names []string) { o.marks.Add(newCause(names, true), cause) },
		Damaged: func(cause string, names []string) {
			if c := newCause(names, false); len(c.Outputs) > 0 {
				o.log.Warn("topics may lack committed records; repair them with cdcd verify --marked --repair", zap.String("cause", cause), zap.Int("count", len(names)),
					zap.Strings("topics", names[:min(len(names), maxLoggedTopics)]))
				o.markDamaged(c, cause)
			}
		},
	})
}

// markDamaged adds a cause, and sets [note.KeyDamaged] for the outputs that the session does not write to yet.
func (o *output) markDamaged(c mark.Cause, cause string) {
	o.marks.Add(c, cause)
	for _, damaged := range c.Outputs {
		_, writes := o.checked.Load(damaged)
		_, hasKeys := note.KeyFormat.Of(damaged).Lookup(o.marks)
		if hasKeys && !writes {
			note.KeyDamaged.Of(damaged).Set(o.marks, true)
		}
	}
}

// noteUnclaimed remembers the damaged topics that an uncommitted configuration lacks. If the edit is
// reverted, no other mark covers them.
func (o *output) noteUnclaimed(topics *routing.Topics, tables []*schema.Table, names []string) {
	if o.marks.Tables() != nil { // the start is committed
		return
	}
	claimed := map[string]bool{}
	for _, t := range tables {
		for _, output := range o.marks.Outputs(t.ID, mark.Target) {
			for _, name := range topics.ListFixed(t, output) {
				claimed[name] = true
			}
		}
	}
	for _, name := range names {
		if !claimed[name] {
			note.Damaged.Of(name).Set(o.marks, true)
		}
	}
}

// markUnclaimed applies the notes of noteUnclaimed to the configuration of a start.
func (s *session) markUnclaimed(ctx context.Context, b *startPoint) error {
	var names []string
	for name := range note.Damaged.All(s.marks) {
		names = append(names, name)
	}
	if len(names) == 0 {
		return nil
	}
	topics, err := routing.NewTopics(ctx, &s.cfg)
	if err != nil {
		return err
	}
	outputs := topics.FindOutputs(scope.New(&s.cfg), s.marks.Tables(), names)
	s.out.markDamaged(mark.Cause{Reason: mark.Target, Outputs: outputs}, "the topic lost records before the connector's last start")
	if b.state.Split != nil { // the configuration is not committed yet
		return nil
	}
	for _, name := range names {
		note.Damaged.Of(name).Delete(s.marks)
	}
	return nil
}

// listTables returns the session's tables or, during the takeover, the newest stored ones. Later, a
// request to the store would block the sink.
func (o *output) listTables(ctx context.Context) (_ []*schema.Table, known bool) {
	if tables := o.marks.Tables(); tables != nil || o.writing.Load() {
		return tables, o.tracked.Load() || tables != nil
	}
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	history, err := o.store.Tables(ctx, math.MaxInt64) // deletes no version
	newest := map[schema.ID]*schema.Table{}
	for _, t := range history {
		if newest[t.ID] = t; !isExisting(t) {
			delete(newest, t.ID)
		}
	}
	return slices.Collect(maps.Values(newest)), err == nil && len(history) > 0
}

// takeOverSink fences the previous writer, and loads the marks. It first marks any committed records that
// the takeover would abort.
func (o *output) takeOverSink(ctx context.Context, t *takeover) error {
	if o.watch != nil {
		if err := o.marks.Load(ctx); err != nil {
			return err
		}
		if err := o.watch.Check(ctx); err != nil {
			return err
		}
	}
	if err := o.sink.Takeover(ctx, t); err != nil {
		if o.watch != nil && (errors.Is(err, ErrStateLost) || errors.Is(err, ErrStateBehind)) {
			o.watch.Confirm(ctx) // the operator should see the marks before choosing a position
		}
		return err
	}
	if err := o.loadMarks(ctx, t.last); err != nil || o.watch == nil {
		return err
	}
	o.watch.Resume()
	o.writing.Store(true)
	o.mirrorEnds(o.watch.PendingEnds)
	return nil
}

func (o *output) mirrorEnds(pull mark.PullEnds) {
	if store, ok := o.store.(mark.EndsMirror); ok {
		store.MirrorEnds(pull)
	}
}

// clearEmptied removes the marks that deleting the topics and the offsets has set. A topic that is empty
// before an initial snapshot equals its table afterwards.
func (s *session) clearEmptied(ctx context.Context) error {
	if s.out.watch == nil || s.plan.Action != plan.Initialize || s.at.snapshot == nil {
		return nil
	}
	s.out.watch.Confirm(ctx) // otherwise the snapshot's first record would set the mark
	marks := slices.DeleteFunc(s.marks.List(), func(m mark.Mark) bool { return m.Reason != mark.Target && m.Reason != mark.Skipped })
	if len(marks) == 0 {
		return nil
	}
	topics, err := routing.NewTopics(ctx, &s.cfg)
	if err != nil {
		return err
	}
	covers := s.queueIn(&s.at.state).Snapshot(s.listInitialJobs()...).Covers
	fixed, selected := map[mark.Output][]string{}, mark.Selector{}
	for _, m := range marks {
		if t := s.at.tracker.Table(m.Output.Table); t != nil && covers(m.Output) {
			fixed[m.Output], selected.Through = topics.ListFixed(t, m.Output), max(selected.Through, m.Serial)
		}
	}
	empty, err := s.out.watch.FilterEmpty(ctx, slices.Concat(slices.Collect(maps.Values(fixed))...))
	for o, names := range fixed {
		if len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !empty[name] }) {
			selected.Outputs = append(selected.Outputs, o)
		}
	}
	for _, o := range selected.Outputs {
		s.marks.Trust(o, math.MaxUint64)
	}
	for _, selected.Reason = range []mark.Reason{mark.Target, mark.Skipped} {
		if err == nil && len(selected.Outputs) > 0 {
			_, err = s.marks.Clear(ctx, selected, "initial snapshot into an empty topic")
		}
	}
	return err
}

// startWatch starts the background checks of the topics.
func (s *session) startWatch() {
	if s.out.watch == nil {
		return
	}
	s.out.tracked.Store(true)
	var outputs []mark.Output
	selected := scope.New(&s.cfg)
	for _, t := range s.marks.Tables() {
		outputs = append(outputs, selected.Outputs(t, mark.Target)...)
	}
	s.out.watch.Start(slices.Collect(maps.Keys(s.groupByTopic(outputs))))
}

// flushEnds stores the remaining end offsets after the sink is closed.
func (o *output) flushEnds(ctx context.Context) error {
	if o.watch == nil {
		return nil
	}
	return o.marks.FlushEnds(ctx, o.watch.PendingEnds)
}

// groupByTopic groups outputs by their topic before transforms.
func (s *session) groupByTopic(outputs []mark.Output) map[string][]mark.Output {
	groups := map[string][]mark.Output{}
	for _, o := range outputs {
		if o.Contract != "" {
			groups[o.Contract] = append(groups[o.Contract], o)
		} else if topic, err := s.encoder.Topic(&schema.Table{ID: o.Table}); err == nil {
			groups[topic] = append(groups[topic], o)
		}
	}
	return groups
}

// filterUsed returns the outputs whose own topic has records: that of a contract, or a change topic that
// no transform reroutes. It returns nothing unless the sink is Kafka.
func (s *session) filterUsed(ctx context.Context, outputs []mark.Output, tracker *schema.Tracker) ([]mark.Output, error) {
	return s.filterUsedBefore(ctx, outputs, tracker.Table, time.Time{})
}

// filterUsedBefore is like filterUsed for the records that precede a time.
func (s *session) filterUsedBefore(ctx context.Context, outputs []mark.Output, findTable func(schema.ID) *schema.Table, before time.Time) (used []mark.Output, _ error) {
	if s.out.watchable == nil || len(outputs) == 0 {
		return nil, nil
	}
	groups := s.groupByTopic(outputs)
	names, err := s.out.watchable.FilterUsed(ctx, slices.Collect(maps.Keys(groups)), before)
	if err != nil || len(names) == 0 {
		return nil, err
	}
	topics, err := routing.NewTopics(ctx, &s.cfg)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		for _, o := range groups[name] {
			if o.Contract != "" || topics.KeepsTopic(cmp.Or(findTable(o.Table), &schema.Table{ID: o.Table})) {
				used = append(used, o)
			}
		}
	}
	return used, nil
}
