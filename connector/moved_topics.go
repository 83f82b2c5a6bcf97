package connector

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/incremental"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/schema"
)

// applyRouting backfills the tables whose topics have changed. Without cdcd.snapshot.new.tables, it
// warns at each start until storeResolvedRouting has ended the warning.
func (s *session) applyRouting(ctx context.Context, b *startPoint, previous routing.Record, next *routing.Record) error {
	switch moved, err := s.newRecorder().CompareRecords(ctx, previous, next, b.tracker); {
	case err != nil:
		return err
	case len(moved) == 0:
		if n, _ := s.inbox.Missing.Count(incremental.MovedTopics); n > 0 && b.snapshot != nil {
			s.inbox.Missing.Dismiss() // a new initial snapshot replaces the operator's
		}
	case s.cfg.Snapshot.NewTables:
		s.backfillMoved(b, moved)
	default:
		if previous.Routing != next.Routing {
			b.state.Signals = restartSnapshots(b.state.Signals, moved)
		}
		s.warnMoved(moved)
	}
	return nil
}

// restartSnapshots restarts the unfinished snapshots of moved tables, because their first rows went
// to the previous topics.
func restartSnapshots(signals *event.Signals, moved []*schema.Table) *event.Signals {
	if signals == nil {
		return nil
	}
	isMoved := map[schema.ID]bool{}
	for _, t := range moved {
		isMoved[t.ID] = true
	}
	next := *signals
	next.Tables = slices.Clone(next.Tables)
	for i, t := range next.Tables {
		if isMoved[t.ID] && t.Contract == "" {
			restarted := *t
			restarted.After, restarted.Max, restarted.Rows = nil, nil, 0
			next.Tables[i] = &restarted
		}
	}
	if b := next.NextBlocking(); b != nil && isOperatorRequest(b) && slices.ContainsFunc(b.Tables, func(t event.BlockingTable) bool { return isMoved[t.ID] }) {
		restarted := *b
		restarted.Progress = nil
		return next.WithNextBlocking(&restarted)
	}
	return &next
}

func isOperatorRequest(b *event.Blocking) bool {
	_, isBackfill := b.Backfills()
	return !isBackfill && b.Signal != event.InitialSignal
}

// recordBlockingSnapshot ends the warnings about the tables that a finished snapshot has read in full.
func (s *session) recordBlockingSnapshot(b *event.Blocking, absent map[schema.ID]bool) {
	for _, t := range b.Tables {
		if isOperatorRequest(b) && t.Select == "" && t.Condition == 0 && !absent[t.ID] {
			s.inbox.Missing.RecordSnapshot(t.ID, b.Signal)
		}
	}
}

// storeResolvedRouting removes the replaced routings from the schema history once no table remains in
// their warning. No binlog dump may be open.
func (s *session) storeResolvedRouting(ctx context.Context) error {
	if remaining, warned := s.inbox.Missing.Count(incremental.MovedTopics); remaining > 0 || !warned || s.at.state.Split != nil {
		return nil
	}
	record := s.newRecorder().Decode(s.at.tracker.Lists())
	if len(record.Replaced) == 0 {
		return nil
	}
	record.Replaced = nil
	text, err := s.newRecorder().Encode(&record)
	if err != nil {
		return err
	}
	if err := s.storeTables(ctx, s.at.addEntry(s.at.tracker.SetLists(text))); err != nil {
		return err
	}
	return s.storeState(ctx, s.at.state)
}

// backfillMoved also restarts an unfinished backfill, whose first rows went to the previous topic.
func (s *session) backfillMoved(b *startPoint, tables []*schema.Table) {
	var moved []event.Backfill
	isMoved := map[event.Backfill]bool{}
	for _, t := range tables {
		backfill := event.Backfill{Table: t.ID}
		moved, isMoved[backfill] = append(moved, backfill), true
	}
	s.deps.Logger.Info("backfilling tables whose topics have changed", tableFields(moved)...)
	b.state.Signals = b.state.Signals.WithoutBackfill(func(b event.Backfill) bool { return isMoved[b] }).WithBackfill(moved...)
}

func (s *session) warnMoved(tables []*schema.Table) {
	var ids []schema.ID
	byID := map[schema.ID]*schema.Table{}
	for _, t := range tables {
		ids, byID[t.ID] = append(ids, t.ID), t
	}
	commands := snapshotCommands(s.cfg, s.info, tables)
	if len(commands) == 0 {
		commands = []string{""}
	}
	for _, command := range commands {
		s.deps.Logger.Warn("the topics of tables have changed, and the new topics lack the existing rows; to snapshot them, run the given command or set cdcd.snapshot.new.tables=true",
			append(tableFields(ids), zap.String("command", command))...)
	}
	if _, warned := s.inbox.Missing.Count(incremental.MovedTopics); warned {
		return // keep the progress of earlier sessions
	}
	cfg, info := s.cfg, s.info
	s.inbox.Missing.Add(incremental.MovedTopics, ids, nil, func(ids []schema.ID) string {
		const maxNamed, maxCommand = 5, 300
		var names []string
		var remaining []*schema.Table
		for _, id := range ids {
			names, remaining = append(names, id.String()), append(remaining, byID[id])
		}
		fix := "snapshot them as the log describes"
		if commands := snapshotCommands(cfg, info, remaining); len(commands) == 1 && len(commands[0]) <= maxCommand {
			fix = "run " + commands[0]
		}
		return fmt.Sprintf("the topics of tables have changed, and the new topics lack the existing rows of %s; %s", message.List(names, maxNamed), fix)
	})
}
