package simulation

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/internal/mark"
	"cdcd/offsets"
	"cdcd/schema"
)

// markedMessage is logged for each new mark. Before finalize, it is the only evidence.
const markedMessage = "marked topics that may differ from their tables"

// unverifiedMessage replaces markedMessage for [mark.Unverified]. Below level 5, it is the only evidence.
const unverifiedMessage = "topics are unverified"

// markRule describes the marks of one reason.
type markRule struct {
	defects defect // what the topic may have
	// A mark is legitimate only after one of these actions or effects, on its table or on none.
	causes []string
}

func markRules() map[mark.Reason]markRule {
	renames := []string{"drop", "rename", "rename-back", "replace", "slow-swap"}
	return map[mark.Reason]markRule{
		mark.Incomplete: {lacksRows | unfinished, append([]string{
			"added", "moved", "reloaded", "undo", "stop-snapshot", "snapshot-edited", "hidden-alter", "alter-key", "swap", "statement-format", "unstreamed-key",
			"purge", "expire", "reload-replica", "restore", "failover", // a snapshot needs the binlog since its view opened
			"lose-state-topic", "switch-kafka", // a failure of the sink aborts a blocking snapshot
		}, renames...)},
		mark.Values:   {stale, []string{"alter-values", "alter-key", "dropped-column", "renamed-column", "hiding-edited", "swap-in-snapshot", "hidden-alter", "undo", "reloaded"}},
		mark.Removed:  {lacksDeletes, append([]string{"truncate"}, renames...)},
		mark.Replaced: {lacksChanges | unfinished, []string{"replace", "reloaded"}},
		mark.Skipped:  {lacksChanges | unfinished, []string{"poison", "statement-format", "moved", startedOver, "prepare", "returned", "archive-lacks", lostPosition}},
		mark.Source:   {anyDefect, []string{"restore", "failover", "lag"}},
		mark.Target:   {anyDefect, []string{"lose-topic", "switch-kafka", "lose-marker", "lose-both-markers", lateWrite}},
		mark.Cascade:  {missing | stale | extra, []string{"cascade", "hidden-alter", "reloaded", "swap"}}, // a swap may drop a foreign key that cdcd has not read
		mark.Verify:   {0, []string{"poison", "lose-topic", "switch-kafka", "undo", "truncate", "alter-key", "stall", "renamed-column", "hiding-edited"}},
		mark.Unverified: {0, append([]string{ // only damage that is declared with byDoubt or byReportOrDoubt may remain
			"alter-key", "alter-values", "hidden-alter", "dropped-column", "renamed-column", "swap", "reloaded", "undo", markExpired, lateWrite, "lose-data-dir",
			"moved", unfingerprinted,
		}, renames...)},
	}
}

// topicOf returns the topic of an output, or "" for all.
func topicOf(s settings, o mark.Output) string {
	if o.IsAll() {
		return ""
	}
	return cmp.Or(o.Contract, s.changeTopic(o.Table.String()))
}

// admissionOf returns the damage that a mark admits for the operations until now.
func admissionOf(s settings, key mark.Key) damage {
	e := damage{source: "mark " + string(key.Reason), defects: markRules()[key.Reason].defects, topic: topicOf(s, key.Output)}
	if key.Reason == mark.Unverified {
		e.defects, e.unverified = anyDefect, true
	}
	if key.Output.IsAll() {
		e.through = untilNextStart
	}
	return e
}

// onMark checks that a new mark has a cause, and records what it admits.
func (o *observer) onMark(s settings, key mark.Key, cause string) {
	o.trace.count("mark", string(key.Reason))
	isMarkerDoubt := o.losesMarkers && (strings.Contains(cause, "so its changes may repeat") || strings.Contains(cause, "an abort has replaced it"))
	if !isMarkerDoubt && !o.explainsMark(s, key) && !o.explainsCause(s, key, cause) {
		o.trace.violate("mark without a cause", "%s of %s: %s", key.Reason, key.Output, cause)
	}
	admitted := admissionOf(s, key)
	if o.ledger.progress.firstUnread() == 0 { // the mark also stands for the rest of the initial snapshot
		admitted.through = untilCaughtUp
	}
	if key.Reason == mark.Cascade { // further cascades are not logged
		admitted.through = forever
	}
	o.ledger.admit(admitted)
}

// explainsMark reports whether the scenario contains a cause of a mark.
func (o *observer) explainsMark(s settings, key mark.Key) bool {
	table := key.Output.Table.String()
	had := func(causes ...string) bool { return o.ledger.wasTouched(table, causes) }
	switch {
	case had(markRules()[key.Reason].causes...), !key.Output.IsAll() && !slices.Contains(allTables(), table):
		return true
	case key.Reason == mark.Verify:
		wasFiltered := had("touch") && o.trace.occurred("option", "drops=filtered") && s["drops"] != "filtered"
		return o.ledger.mayLackChanges(table, topicOf(s, key.Output)) || o.trace.occurred("option", "drops=updates") || wasFiltered
	case key.Reason == mark.Source: // without a comparable position, an added table that the history lacks looks restored
		return had(unfingerprinted, "purge", "expire", "reload-replica") && had("added") && o.trace.occurred("effect", "tracking-edited")
	case key.Reason == mark.Target: // without raft's history, cdcd cannot name the table of a topic
		return key.Output.IsAll() && had("lose-data-dir", "restore-data-dir") && o.trace.occurred("effect", "lost-marker")
	case key.Reason == mark.Removed: // the connector may have missed the creation of the copy
		return o.trace.occurred("effect", "hidden-undo") && had("swap")
	case key.Reason == mark.Replaced: // the connector may have missed or doubted the rename that freed the name
		return (o.trace.occurred("effect", "hidden-undo") || o.ledger.hasDoubtfulRename(table)) && had("rename-back")
	case key.Reason == mark.Cascade && s.isOn("foreign-key") && strings.HasPrefix(table, childTable):
		// cdcd reads foreign keys from the server, where DDL may already have changed them. The archive lacks the parent.
		return s.isOn("archive") || had("rename", "swap", "replace", "drop", "undo")
	case key.Reason == mark.Cascade: // if the connector starts within a swap, or reads it from the archive, the copy has unknown keys
		return (had("added", "moved", "purge", "expire") || o.trace.occurred("stop", exposedError)) && had("swap")
	}
	return false
}

// explainsCause is like explainsMark for the marks that the scenario justifies only with a certain cause.
func (o *observer) explainsCause(s settings, key mark.Key, cause string) bool {
	table := key.Output.Table.String()
	had := func(causes ...string) bool { return o.ledger.wasTouched(table, causes) }
	switch {
	case key.Reason == mark.Unverified && (strings.Contains(cause, "restore") || strings.Contains(cause, "the replica was rebuilt")):
		return had("purge", "expire", "reload-replica", "restore", "failover") // a server may have lost the evidence against it
	case key.Reason == mark.Source && strings.Contains(cause, "the server has another definition"):
		return had(unfingerprinted) && o.ledger.hasDoubtfulRename(table) // the comparison has not followed that rename either
	case key.Reason == mark.Skipped && strings.Contains(cause, "a table is read again"):
		return had(markRules()[mark.Removed].causes...) && o.trace.occurred("snapshot", "resumed") && (table == keylessTable || had("alter-key"))
	case key.Reason == mark.Cascade && strings.Contains(cause, "an XA branch that was prepared"):
		o.trace.count("effect", unreadBranch)
		return s.isOn("foreign-key") && strings.HasPrefix(table, childTable) && o.trace.occurred("action", "prepare")
	}
	return false
}

// The effects that auditUnread compares.
const (
	unreadBranch       = "unread-branch"
	streamAfterPrepare = "stream-after-prepare"
)

// auditUnread requires that only a new dump has caused a mark for an unread XA branch. It runs at the end, because
// the dump of a blocking snapshot is not logged before the stream continues.
func auditUnread(w *world) {
	if w.trace.occurred("effect", unreadBranch) && !w.trace.occurred("effect", streamAfterPrepare) {
		w.trace.violate("mark without a cause", "an XA branch counts as unread, although no stream has started after an XA PREPARE")
	}
}

// parseMarks returns the marks that a markedMessage or an unverifiedMessage names.
func parseMarks(e entry) (keys []mark.Key) {
	outputs, _ := e.fields["outputs"].([]any)
	for _, output := range outputs {
		key := mark.Key{Reason: mark.Reason(e.field("reason"))}
		table, _, isContract := strings.Cut(fmt.Sprint(output), " (")
		if database, name, ok := strings.Cut(table, "."); ok {
			key.Output.Table = schema.ID{Database: database, Name: name}
		}
		if isContract {
			key.Output.Contract = contractTopic
		}
		keys = append(keys, key)
	}
	return keys
}

func (r *raft) marks() []mark.Mark {
	return read(r, func(s *offsets.State) []mark.Mark { return s.Marks(connectorName).List() })
}

func defectsOf(m mark.Mark) defect {
	if m.KeyChanged { // no later record replaces those with the old keys
		return markRules()[m.Reason].defects | extra
	}
	return markRules()[m.Reason].defects
}

// markedDefects returns the defects that the marks in raft admit for a topic.
func markedDefects(w *world, topic string) (defects defect) {
	for _, m := range w.cluster.raft.marks() {
		if topicOf(w.cluster.settings, m.Output) == topic {
			defects |= defectsOf(m)
		}
	}
	return defects
}

// isDoubted reports whether a topic is unverified, or has the mark in which a verification ends that state.
func isDoubted(w *world, topic string) bool {
	return slices.ContainsFunc(w.cluster.raft.marks(), func(m mark.Mark) bool {
		return topicOf(w.cluster.settings, m.Output) == topic && (m.Reason == mark.Unverified || m.Reason == mark.Verify)
	})
}

// dismissMarks accepts the defects that the marks of a running connector admit.
func dismissMarks(w *world, _ arguments) {
	recorder := w.cluster.owner().manager.Marks(connectorName)
	if recorder == nil || w.cluster.status().Phase != connector.Running {
		return
	}
	ctx, cancel := context.WithTimeout(w.ctx, commandTimeout)
	defer cancel()
	w.ledger.dismissing.Store(true)
	defer w.ledger.dismissing.Store(false)
	cleared, err := recorder.Clear(ctx, mark.Selector{Through: math.MaxUint64}, "dismissal")
	w.operator.print("dismissed marks", zap.Error(err))
	for _, key := range cleared {
		e := admissionOf(w.cluster.settings, key)
		e.evidence = byNothing
		w.ledger.admit(e)
		for _, d := range w.ledger.listUnlogged() {
			if key.Output.Table.String() == d.table || key.Output.IsAll() {
				w.ledger.touch(dismissedChange, d.table)
			}
		}
	}
}

// dismissedChange is a change without row events whose mark was dismissed.
const dismissedChange = "dismissed-change"

// expectMarks compares the marks in raft, as in "shop.items removed, shop.orders values" or "none".
func expectMarks(w *world, args arguments) {
	var names []string
	for _, m := range w.cluster.raft.marks() {
		if m.Reason.IsDamage() {
			names = append(names, fmt.Sprint(m.Output, " ", m.Reason))
		}
	}
	expectList(w, "the marks", names, args[0])
}

// expectUnverified compares the unverified outputs in raft, as in "shop.items, shop.orders" or "none".
func expectUnverified(w *world, args arguments) {
	var names []string
	for _, m := range w.cluster.raft.marks() {
		if !m.Reason.IsDamage() {
			names = append(names, m.Output.String())
		}
	}
	expectList(w, "the unverified outputs", names, args[0])
}

func expectList(w *world, subject string, names []string, want string) {
	if got := cmp.Or(strings.Join(names, ", "), "none"); got != want {
		w.trace.violate("expectation", "%s are %s, want %s", subject, got, want)
	}
}
