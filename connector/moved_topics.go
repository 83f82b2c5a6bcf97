package connector

import (
	"context"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/jobs"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/schema"
)

// applyRouting backfills the tables whose topics have changed. Without cdcd.snapshot.new.tables, it marks them.
func (r *reconfiguration) applyRouting(ctx context.Context, previous routing.Record) error {
	moved, err := routing.SelectMoved(ctx, r.cfg, r.recorder.Decrypt(previous.Routing), r.at.tracker)
	if err != nil {
		return err
	}
	ids := routing.SelectIDs(moved, nil)
	switch moved = slices.DeleteFunc(moved, func(t *schema.Table) bool { return !r.cfg.Snapshot.Table(t.ID) }); {
	case len(moved) == 0:
	case r.cfg.Snapshot.NewTables:
		r.backfillMoved(moved)
	default:
		r.restartSnapshots(moved)
		r.warnMoved(moved)
		r.causes().SkipSnapshot(ctx, routing.SelectIDs(moved, nil), "the table's topic has changed, and the new topic lacks the existing rows")
	}
	return r.causes().AddTables(ctx, ids)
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

// backfillMoved also restarts an unfinished backfill, whose first rows went to the previous topic.
func (r *reconfiguration) backfillMoved(tables []*schema.Table) {
	var moved []event.Backfill
	for _, t := range tables {
		moved = append(moved, event.Backfill{Table: t.ID})
	}
	r.log.Info("backfilling tables whose topics have changed", advice.TableFields(moved)...)
	r.queue.RestartBackfills(moved...)
}

func (r *reconfiguration) warnMoved(tables []*schema.Table) {
	commands := snapshotCommands(*r.cfg, r.info, tables)
	if len(commands) == 0 {
		commands = []string{""}
	}
	for _, command := range commands {
		r.log.Warn("the topics of tables have changed, and the new topics lack the existing rows; run the given command to snapshot them",
			append(advice.TableFields(routing.SelectIDs(tables, nil)), zap.String("command", command))...)
	}
}
