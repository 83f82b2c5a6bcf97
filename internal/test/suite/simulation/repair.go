package simulation

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/topic"
	"cdcd/schema"
)

// repairTopics runs the printed remedy of the marks, and then repairs the damage that cdcd cannot know of.
func repairTopics(w *world) {
	marked := map[string]defect{}
	for topic := range w.cluster.settings.outputs() {
		marked[topic] = markedDefects(w, topic)
	}
	repairMarked(w)
	deleteExtra(w, marked)
	report := runVerify(w.operator, verify.Options{})
	if w.cluster.settings.isOn("schedule") { // a concurrent run may have seen the differences, and marked them again
		virtual.Sleep(verifyInterval / 4)
		repairMarked(w)
	}
	for topic, table := range w.cluster.settings.outputs() {
		f := forecastRepair(w, topic, table)
		i := slices.IndexFunc(report.Results, func(r *verify.Result) bool { return r.Table == table && matches(r.Topic, topic) })
		switch {
		case !w.app.exists(table):
		case i < 0 && f.refusal == "unknown definition" && markedDefects(w, topic) == 0:
		case i < 0:
			w.trace.violate("omitted from a repair", "topic %s", topic)
		case f.refusal == "rebuild", f.refusal == "unknown definition" && markedDefects(w, topic) != 0:
			w.trace.violate("mark after a repair", "topic %s still has the obstacle %q: %+v", topic, f.refusal, w.cluster.raft.marks())
		case f.refusal == "":
			w.trace.count("repair", "complete")
			f.checkRows(w, topic, table, describeResult(report.Results[i]))
			f.keepsHidden = false // the operator has run the command for it
			f.checkUnmarked(w, topic, report.Marks)
		case !isRefused(w, report.Results[i], topic, marked[topic]):
			w.trace.violate("repair without its refusal", "topic %s, %s: %+v", topic, f.refusal, describeResult(report.Results[i]))
		default:
			w.trace.count("repair", "refused: "+f.refusal)
		}
	}
}

// deleteExtra runs the command of the marks that print --delete-extra. No key without a row may remain.
// A record without a key cannot be deleted, so its topic must stay marked.
func deleteExtra(w *world, marked map[string]defect) {
	for _, table := range listRemedied(w, mark.ByDeletes) {
		w.trace.count("remedy", string(mark.ByDeletes))
		report := runVerify(w.operator, verify.Options{Marked: true, DeleteExtra: true, Tables: []string{table}})
		for _, r := range report.Results {
			marked[r.Topic] &^= lacksDeletes
			for id, c := range rowChecks(w, r.Topic, table) {
				last := lastOf(c.records)
				if last.keyless && markedDefects(w, r.Topic)&extra != 0 {
					continue
				}
				if last.after.exists() && !lastOf(c.history).row.exists() {
					w.trace.violate("wrong after a repair", "topic %s keeps key %d: %s; the outcome is %s", r.Topic, id-firstID, c, describeResult(r))
				}
			}
		}
	}
	if tables := listRemedied(w, mark.ByDeletes); tables != nil {
		w.trace.violate("mark after a repair", "--delete-extra did not end the marks of %v: %+v", tables, w.cluster.raft.marks())
	}
}

// isRefused reports whether a repair has left a topic as it was, has not called a different one equal, and has
// kept the marks of its differences.
func isRefused(w *world, r *verify.Result, topic string, marked defect) bool {
	differences := listDifferences(w, topic, r.Table)
	isReported := differences == 0 || r.Skipped != "" || r.Counts.Total() > 0
	return r.Repaired == 0 && isReported && differences&marked&^markedDefects(w, topic) == 0
}

func repairMarked(w *world) {
	marks := w.cluster.owner().manager.Marks(connectorName).List()
	if slices.ContainsFunc(marks, func(m mark.Mark) bool { return m.Reason.IsDamage() }) {
		runVerify(w.operator, verify.Options{Marked: true})
	}
}

// runVerify runs cdcd verify --repair.
func runVerify(o *operator, options verify.Options) *verify.Report {
	cfg := must(o.cluster.parse(o.cluster.settings))
	topics := must(topic.Open(o.ctx, topic.Config{Kafka: kafkaTarget(cfg, o.host, zap.NewNop()).Config, Timeout: commandTimeout}))
	defer topics.Close()
	options.Config, options.Daemon, options.Topics = &cfg, verifiedConnector{o.cluster}, topics
	options.WorkDir, options.MaxFindings = o.cluster.worker.DataDir, 1
	options.Confirm = func(context.Context, *verify.Report) (bool, error) { return true, nil }
	return must(verify.Run(o.ctx, options))
}

// verifiedConnector implements [verify.Daemon].
type verifiedConnector struct{ *cluster }

func (c verifiedConnector) Tables(context.Context) (current, history []*schema.Table, err error) {
	history = c.raft.history()
	tracker := must(connector.TablesAt(must(c.parse(c.settings)), history, lastOf(history).Version))
	current = tracker.Versions()
	for id, reason := range tracker.Unread() {
		current = append(current, &schema.Table{ID: id, Dropped: true, Unread: reason})
	}
	return current, history, nil
}

func (c verifiedConnector) Barrier(ctx context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	return c.owner().manager.Barrier(ctx, connectorName, r)
}

func (c verifiedConnector) Marks(context.Context) (status.MarkList, error) {
	return status.ListMarks(connectorName, c.owner().manager.Marks(connectorName).List(), read(c.raft, repair.ListWriters)), nil
}

func (c verifiedConnector) ClearMarks(ctx context.Context, r status.ClearRequest) (status.ClearResponse, error) {
	cleared, err := c.owner().manager.Marks(connectorName).Clear(ctx, r.Selector, r.By)
	return status.ClearResponse{Cleared: cleared}, err
}

func (c verifiedConnector) Repair(ctx context.Context, r repair.Request) (repair.Response, error) {
	return c.owner().manager.Repair(ctx, connectorName, r)
}

func describeResult(r *verify.Result) string {
	return fmt.Sprintf("%q, %d repaired, %+v", r.Skipped+r.RepairRefused, r.Repaired, r.Findings)
}
