package connector

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/incremental"
	"cdcd/connector/internal/jobs"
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
			r.restartSnapshots(moved)
		}
		r.warnMoved(moved)
	}
	return nil
}

// restartSnapshots restarts the unfinished snapshots of moved tables, because their first rows went
// to the previous topics.
func (r *reconfiguration) restartSnapshots(moved []*schema.Table) {
	isMoved := map[schema.ID]bool{}
	for _, t := range moved {
		isMoved[t.ID] = true
	}
	r.queue.RestartChunks(func(j jobs.Job) bool { return isMoved[j.Table] && j.Contract == "" })
	request := r.at.state.Signals.NextBlocking()
	if slices.ContainsFunc(jobs.OfView(request), func(j jobs.Job) bool { return isMoved[j.Table] && j.Cause == jobs.Signal }) {
		r.queue.UpdateView(*request, nil)
	}
}

// recordBlockingSnapshot ends the warnings about the tables that a finished snapshot has read in full.
func (s *session) recordBlockingSnapshot(b *event.Blocking, absent map[schema.ID]bool) {
	for _, j := range jobs.OfView(b) {
		if j.Cause == jobs.Signal && !j.IsConditional() && !absent[j.Table] {
			s.inbox.Missing.RecordSnapshot(j.Table, j.Signal)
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
	for _, t := range tables {
		moved = append(moved, event.Backfill{Table: t.ID})
	}
	r.log.Info("backfilling tables whose topics have changed", tableFields(moved)...)
	r.queue.RestartBackfills(moved...)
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
		var remaining []*schema.Table
		for _, id := range ids {
			remaining = append(remaining, byID[id])
		}
		fix := "snapshot them as the log describes"
		if commands := snapshotCommands(cfg, info, remaining); len(commands) == 1 && len(commands[0]) <= maxCommand {
			fix = "run " + commands[0]
		}
		return fmt.Sprintf("the topics of tables have changed, and the new topics lack the existing rows of %s; %s", message.List(tableNames(ids), maxNamed), fix)
	})
}
