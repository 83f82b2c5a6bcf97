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
func (r *reconfiguration) applyRouting(ctx context.Context, previous routing.Record, next *routing.Record) error {
	switch moved, err := r.recorder.CompareRecords(ctx, previous, next, r.at.tracker); {
	case err != nil:
		return err
	case len(moved) == 0:
		if n, _ := r.missing.Count(incremental.MovedTopics); n > 0 && r.at.snapshot != nil {
			r.missing.Dismiss() // a new initial snapshot replaces the operator's
		}
	case r.cfg.Snapshot.NewTables:
		r.backfillMoved(moved)
	default:
		if previous.Routing != next.Routing {
			r.at.state.Signals = restartSnapshots(r.at.state.Signals, moved)
		}
		r.warnMoved(moved)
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
func (r *reconfiguration) storeResolvedRouting(ctx context.Context) error {
	if remaining, warned := r.missing.Count(incremental.MovedTopics); remaining > 0 || !warned || r.at.state.Split != nil {
		return nil
	}
	record := r.recorder.Decode(r.at.tracker.Lists())
	if len(record.Replaced) == 0 {
		return nil
	}
	record.Replaced = nil
	text, err := r.recorder.Encode(&record)
	if err != nil {
		return err
	}
	if err := r.out.storeTables(ctx, r.at.addEntry(r.at.tracker.SetLists(text))); err != nil {
		return err
	}
	return r.out.storeState(ctx, r.at.state)
}

// backfillMoved also restarts an unfinished backfill, whose first rows went to the previous topic.
func (r *reconfiguration) backfillMoved(tables []*schema.Table) {
	var moved []event.Backfill
	isMoved := map[event.Backfill]bool{}
	for _, t := range tables {
		backfill := event.Backfill{Table: t.ID}
		moved, isMoved[backfill] = append(moved, backfill), true
	}
	r.log.Info("backfilling tables whose topics have changed", tableFields(moved)...)
	r.at.state.Signals = r.at.state.Signals.WithoutBackfill(func(b event.Backfill) bool { return isMoved[b] }).WithBackfill(moved...)
}

func (r *reconfiguration) warnMoved(tables []*schema.Table) {
	var ids []schema.ID
	byID := map[schema.ID]*schema.Table{}
	for _, t := range tables {
		ids, byID[t.ID] = append(ids, t.ID), t
	}
	commands := snapshotCommands(*r.cfg, r.info, tables)
	if len(commands) == 0 {
		commands = []string{""}
	}
	for _, command := range commands {
		r.log.Warn("the topics of tables have changed, and the new topics lack the existing rows; to snapshot them, run the given command or set cdcd.snapshot.new.tables=true",
			append(tableFields(ids), zap.String("command", command))...)
	}
	if _, warned := r.missing.Count(incremental.MovedTopics); warned {
		return // keep the progress of earlier sessions
	}
	cfg, info := *r.cfg, r.info
	r.missing.Add(incremental.MovedTopics, ids, nil, func(ids []schema.ID) string {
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
