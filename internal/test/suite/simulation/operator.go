package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/base/dial"
	"cdcd/internal/mark"
	"cdcd/internal/reset"
	"cdcd/internal/test/env/simnet"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/schema"
)

// The warnings of cdcd connectors apply.
const (
	addedTablesWarning   = "the configuration adds tables or changes their topics"
	uncheckedEditWarning = "cannot check whether the configuration adds tables"
)

const commandTimeout = 8 * time.Second

// operator runs cdcd's commands.
type operator struct {
	ctx     context.Context //nolint:containedctx // it ends with the run
	host    *simnet.Host
	cluster *cluster
	db      *database
	ledger  *ledger

	previous  settings // the settings before the last edit, or nil
	signals   int
	killAfter time.Duration // 0 unless the next command is to be killed
	sending   atomic.Int32  // the signals that wait for their response
	// onMirror is set from a switch to a copy of the Kafka cluster until the next remedy.
	onMirror bool
}

func newOperator(ctx context.Context, c *cluster, db *database) *operator {
	host := c.network.attach()
	return &operator{ctx: dial.With(ctx, host.Dial), host: host, cluster: c, db: db, ledger: c.observer.ledger}
}

func (o *operator) close() { o.host.Detach() }

func (o *operator) isBusy() bool { return o.sending.Load() > 0 }

func (o *operator) print(message string, fields ...zap.Field) {
	o.cluster.observer.onLog("command", newEntry(message, fields...))
}

// edit applies an assignment of the form option=value, unless the result is invalid.
func (o *operator) edit(assignment string) { o.apply(must(o.cluster.settings.with(assignment))) }

func (o *operator) apply(next settings) {
	if next = must(next.with("level="+o.cluster.settings["level"], "all-names="+o.cluster.settings["all-names"])); next.validate() != nil {
		return
	}
	tables, err := o.findAddedTables(next)
	if err != nil {
		o.print(uncheckedEditWarning, zap.Error(err))
	} else if len(tables) > 0 {
		o.print(addedTablesWarning, zap.Strings("tables", tables))
	}
	if raft := o.cluster.raft; raft.level() < offsets.Level3 && raft.stored().State.Position.IsZero() {
		o.ledger.declare(damage{source: "edit below level 3", evidence: byMark, defects: lacksRows, through: untilNextStart})
	}
	o.noteReplaced(next)
	declareEdit(o.cluster.observer, o.cluster.settings, next)
	o.previous, o.cluster.settings = o.cluster.settings, next
	o.cluster.reconcile(o.ctx)
}

// The effects of edits before the schema history has lists.
const (
	unrecordedEdit = "unrecorded-edit" // it was below level 3, and the connector has not started since
	notedEdit      = "noted-edit"      // it has stored the previous lists in raft
)

// noteReplaced makes the write of noteReplaced in package daemon.
func (o *operator) noteReplaced(next settings) {
	c := o.cluster
	switch level := c.raft.level(); {
	case !changesOutputs(c.settings, next):
	case level < offsets.Level3:
		o.ledger.trace.count("effect", unrecordedEdit)
	case level >= offsets.Level4:
		change := connector.TopicChange{Config: must(c.parse(next)), Key: c.key, Stored: c.raft.stored().State, History: c.raft.history()}
		marks := read(c.raft, func(s *offsets.State) mark.Set { return s.Marks(connectorName).Clone() })
		if u := change.NoteReplaced(&marks, func() (config.Config, error) { return c.parse(c.settings) }); u.Len() > 0 {
			o.ledger.trace.count("effect", notedEdit)
			check(c.raft.apply(offsets.UpdateMarks{Connector: connectorName, Update: u}))
		}
	}
}

func changesOutputs(before, after settings) bool {
	return before["tables"] != after["tables"] || before["prefix"] != after["prefix"]
}

// findAddedTables returns the tables whose existing rows an edit leaves unpublished.
func (o *operator) findAddedTables(next settings) ([]string, error) {
	c, stored := o.cluster, o.cluster.raft.stored().State
	if stored.Position.IsZero() || !changesOutputs(c.settings, next) {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(o.ctx, commandTimeout)
	defer cancel()
	before, after := must(c.parse(c.settings)), must(c.parse(next))
	change := connector.TopicChange{Config: after, Key: c.key, Stored: stored, Level: c.raft.level(), History: c.raft.history()}
	change.Previous, _ = before.Routing()
	added, _, err1 := connector.AddedTables(ctx, after, before.Filter.WithoutContracts(), stored)
	moved, _, err2 := change.MovedTables(ctx)
	return append(added, moved...), errors.Join(err1, err2)
}

func (o *operator) nextSignalID() string {
	o.signals++
	return fmt.Sprint("signal", o.signals)
}

// signal sends a signal in the background. onAccepted, unless nil, is called once it is durable.
func (o *operator) signal(kind, data string, onAccepted func(id string)) {
	id := o.nextSignalID()
	if kind == "execute-snapshot" && o.signals%2 == 1 && o.cluster.raft.level() >= offsets.Level4 {
		id = repair.ReceiptPrefix + id // as cdcd snapshot does
	}
	s := must(signal.ParseMessage(fmt.Appendf(nil, `{"id": %q, "type": %q, "data": %s}`, id, kind, data)))
	owner := o.cluster.owner()
	o.sending.Add(1)
	go func() {
		defer o.sending.Add(-1)
		ctx, cancel := context.WithTimeout(o.ctx, commandTimeout)
		defer cancel()
		err := owner.manager.Signal(ctx, connectorName, s)
		o.print("sent "+s.ID, zap.Error(err))
		if err == nil && !owner.crashed.Load() && onAccepted != nil {
			onAccepted(s.ID)
		}
	}()
}

// resetBeforeFinalize is the effect of a reset whose position raft stores without its fingerprint.
const resetBeforeFinalize = "reset-before-finalize"

// editState stops the connector, stores the plan that a command makes, and restores the connector's
// target. It reports whether raft has stored the plan.
func (o *operator) editState(command string, makePlan func(reset.Planner) (edit, error)) bool {
	c := o.cluster
	if c.target == deleted {
		return false
	}
	defer c.setTarget(o.ctx, c.target)
	c.stop(o.ctx)
	for _, name := range []string{"snapshot", "delivery", "level"} { // the command also uses settings that have never run
		o.ledger.trace.count("option", name+"="+c.settings[name])
	}
	if o.mayUseReloadedServer() {
		o.ledger.trace.count("effect", reloadedServer)
	}
	planner := o.loadStored()
	e, err := makePlan(planner)
	if err == nil {
		e.plan = planner.Offsets.Seal(e.plan, c.key, planner.Level)
		e.marks = planner.Offsets.Marks(e.plan)
		err = o.openStore().edit(o.ctx, e, planner.Offsets.Above())
	}
	if c.raft.stored().Writer <= planner.Offsets.Raft.Session {
		o.print(command+" failed", zap.Error(err))
		checkRefusal(o.ledger, command, e.skipped, err)
		if message := fmt.Sprint(err); strings.Contains(message, exposedError) {
			o.remedyExposure(message)
		}
		return false
	}
	o.print(command, zap.String("summary", e.plan.Summary))
	if !strings.HasPrefix(command, "schema set") {
		o.ledger.touch("moved", "")
		if planner.Level < offsets.Level4 {
			o.ledger.trace.count("effect", resetBeforeFinalize)
		}
	}
	switch command {
	case "reset to kafka", "reset to last":
		o.ledger.trace.count("effect", command)
	case "reset to now":
		o.ledger.declareNewSnapshot(command, untilNextStart)
	}
	for _, m := range e.marks.Put {
		o.print("marked " + m.Output.String() + " " + string(m.Reason))
		c.observer.onMark(c.settings, m.Key, m.Cause)
	}
	before, err := planner.Offsets.Next()
	if err != nil {
		before = planner.Offsets.Raft.State
	}
	if planner.Offsets.Raft.Tables == 0 && planner.Offsets.Kafka.Last == nil { // an earlier choice of the first position
		before.Position = event.Position{}
	}
	if e.skipped != 0 && planner.Offsets.Unread != nil {
		o.noteReloaded()
	}
	o.declareMove(before.Position, e.skipped)
	return true
}

func (o *operator) mayUseReloadedServer() bool {
	for i := range o.db.servers {
		if o.db.reloaded[i].Load() && (o.cluster.settings["topology"] == "list" || o.cluster.network.pointsTo(i)) {
			return true
		}
	}
	return false
}

func (o *operator) openStore() *store {
	s := &store{raft: o.cluster.raft, node: "operator", generation: o.cluster.raft.generation(), crashed: new(atomic.Bool)}
	if o.killAfter > 0 {
		time.AfterFunc(o.killAfter, func() { s.crashed.Store(true) })
		o.killAfter = 0
	}
	return s
}

func (o *operator) loadStored() reset.Planner {
	c := o.cluster
	p := reset.Planner{
		Config: must(c.parse(c.settings)), Level: c.raft.level(),
		History: func(context.Context) ([]*schema.Table, error) { return c.raft.history(), nil },
	}
	p.Offsets = connector.Offsets{Connector: connectorName, Delivery: p.Config.Delivery, Raft: c.raft.stored()}
	ctx, cancel := context.WithTimeout(o.ctx, commandTimeout)
	defer cancel()
	p.Offsets.Kafka, p.Offsets.Unread = kafkaTarget(p.Config, o.host, zap.NewNop()).Peek(ctx)
	return p
}

// reset runs cdcd offsets reset with a target other than a time or position, and reports whether it succeeded.
func (o *operator) reset(to connector.Target) bool { return o.resetAfter(to, 0) }

// resetAfter is like reset for any target. It declares the consequences that the command prints.
// skipped is the last operation before the target.
func (o *operator) resetAfter(to connector.Target, skipped stamp) bool {
	return o.editState("reset to "+string(to), func(p reset.Planner) (edit, error) {
		plan, err := p.Plan(o.ctx, to)
		return edit{plan: plan, skipped: skipped}, err
	})
}

// startAtPosition is the effect of a reset that precedes the connector's first position.
const startAtPosition = "start at a position"

// declareMove declares the effects of a move from a position to after an operation. That is 0 if the
// operator did not choose the new position.
func (o *operator) declareMove(from event.Position, skipped stamp) {
	o.ledger.declareRewind(skipped)
	o.ledger.declareRisks("reset", endsSnapshots|strandsPosition, "")
	resumes := o.cluster.settings["snapshot"] != "initial_only"
	if skipped != 0 && (!resumes || from.IsZero() || skipped <= o.ledger.progress.lastBeforeStream() || o.ledger.trace.hasCause(historyGaps())) {
		o.noteReloaded()
	}
	switch {
	case skipped == 0:
		if !o.ledger.storesMarks.Load() || stamp(o.ledger.finalized.Load()) >= o.ledger.firstUndone() { // the position predates finalize
			o.ledger.hideUndo()
		}
	case from.IsZero():
		o.ledger.trace.count("effect", startAtPosition)
		o.ledger.declare(damage{source: startAtPosition, evidence: byNothing, defects: anyDefect, through: skipped})
	default:
		unread := o.ledger.journal.find(func(op operation) bool { return !o.db.hasPassed(from, op.position) })
		o.ledger.declareSkip(max(unread.stamp, setupStamp+1), skipped)
		evidence := byDoubt
		if slices.ContainsFunc(o.cluster.raft.marks(), func(m mark.Mark) bool { return m.Reason == mark.Source }) {
			evidence = byMark // cdcd has detected the undo, and the new position must not erase that
		}
		o.ledger.declareSkippedUndo(evidence)
	}
}

// noteReloaded records that the connector takes the server's definitions, so the tables of later DDL are unknown.
func (o *operator) noteReloaded() {
	o.ledger.trace.count("effect", "reloaded")
	o.ledger.touch("reloaded", "")
}

// setSchema runs cdcd schema set.
func (o *operator) setSchema(id schema.ID, from, definition string) {
	o.editState("schema set "+id.String(), func(p reset.Planner) (edit, error) {
		state, err := p.Offsets.Define()
		if err != nil {
			return edit{}, err
		}
		table, err := must(connector.TablesAt(p.Config, o.cluster.raft.history(), state.Schema-1)).Define(id, definition)
		if err != nil {
			return edit{}, err
		}
		return edit{plan: connector.ResetPlan{State: state, Tables: []*schema.Table{schema.Given(table, from, state.Schema)}, Committed: state.Schema - 1}}, nil
	})
}

// finalize runs cdcd cluster finalize.
func (o *operator) finalize() {
	check(o.cluster.raft.apply(offsets.SetLevel{Level: offsets.Newest}))
	o.ledger.finalize()
	o.cluster.settings = must(o.cluster.settings.with(fmt.Sprintf("level=%d", offsets.Newest)))
}
