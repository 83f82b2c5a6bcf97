package simulation

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/signal"
	"cdcd/internal/dial"
	"cdcd/internal/reset"
	"cdcd/internal/testenv/simnet"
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
	ledger  *ledger

	previous settings // the settings before the last edit, or nil
	signals  int
	sending  atomic.Int32 // the signals that wait for their response
	// onMirror is set from a switch to a copy of the Kafka cluster until the next remedy.
	onMirror bool
}

func newOperator(ctx context.Context, c *cluster) *operator {
	host := c.network.attach()
	return &operator{ctx: dial.With(ctx, host.Dial), host: host, cluster: c, ledger: c.observer.ledger}
}

func (o *operator) close() { o.host.Detach() }

func (o *operator) isBusy() bool { return o.sending.Load() > 0 }

func (o *operator) print(message string, fields ...zap.Field) {
	o.cluster.observer.onLog("command", newEntry(message, fields...))
}

// edit applies an assignment of the form option=value, unless the result is invalid.
func (o *operator) edit(assignment string) { o.apply(must(o.cluster.settings.with(assignment))) }

func (o *operator) apply(next settings) {
	if next = must(next.with("level=" + o.cluster.settings["level"])); next.validate() != nil {
		return
	}
	tables, err := o.findAddedTables(next)
	if err != nil {
		o.print(uncheckedEditWarning, zap.Error(err))
	} else if len(tables) > 0 {
		o.print(addedTablesWarning, zap.Strings("tables", tables))
	}
	o.previous, o.cluster.settings = o.cluster.settings, next
	o.cluster.reconcile(o.ctx)
}

// findAddedTables returns the tables whose existing rows an edit leaves unpublished.
func (o *operator) findAddedTables(next settings) ([]string, error) {
	c, stored := o.cluster, o.cluster.raft.stored().State
	if stored.Position.IsZero() || next["tables"] == c.settings["tables"] && next["prefix"] == c.settings["prefix"] {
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
	s := must(signal.ParseMessage(fmt.Appendf(nil, `{"id": %q, "type": %q, "data": %s}`, o.nextSignalID(), kind, data)))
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

// editState stops the connector, stores the plan that a command makes, and restores the connector's
// target. onStored is called if raft may have stored the plan.
func (o *operator) editState(command string, makePlan func(reset.Planner) (connector.ResetPlan, error), onStored func()) bool {
	c := o.cluster
	if c.target == deleted {
		return false
	}
	defer c.setTarget(o.ctx, c.target)
	c.stop(o.ctx)
	planner := o.loadStored()
	plan, err := makePlan(planner)
	plan = planner.Offsets.Seal(plan, c.key, planner.Level)
	s := &store{raft: c.raft, node: "operator", generation: c.raft.generation(), crashed: new(atomic.Bool)}
	if err == nil {
		_, err = s.Session(o.ctx, connector.NoProducer, planner.Offsets.Above())
	}
	if err == nil {
		err = s.reset(o.ctx, plan)
	}
	if err != nil {
		o.print(command+" failed", zap.Error(err))
		return false
	}
	o.print(command, zap.String("summary", plan.Summary))
	onStored()
	return true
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
func (o *operator) reset(to connector.Target) bool { return o.resetAfter(to, setupStamp) }

// resetAfter is like reset for any target. It excuses the consequences that the command prints.
// skipped is the last operation before the target.
func (o *operator) resetAfter(to connector.Target, skipped stamp) bool {
	var replacesSnapshot bool
	plan := func(p reset.Planner) (connector.ResetPlan, error) {
		plan, err := p.Plan(o.ctx, to)
		before, _ := p.Offsets.Next()
		replacesSnapshot = before.Position.IsZero() && p.Offsets.Raft.State.Position.IsZero() && !plan.State.Position.IsZero()
		return plan, err
	}
	return o.editState("reset to "+string(to), plan, func() {
		o.excuseMove(skipped)
		if replacesSnapshot {
			o.ledger.grant(excuse{source: "command start at a position", defects: anyDefect})
		}
		if to == connector.ToNow {
			o.ledger.grant(excuse{source: "command reset to now", defects: lacksDeletes, through: untilNextStart})
		}
	})
}

// excuseMove excuses the effects of a new position that lies after the given operation.
func (o *operator) excuseMove(skipped stamp) {
	o.ledger.grant(excuse{source: "command rewind", defects: repeat, through: untilNextStart})
	o.ledger.grant(excuse{source: "command skip", defects: lacksChanges, from: setupStamp + 1, through: skipped})
}

// setSchema runs cdcd schema set, and reports whether it succeeded.
func (o *operator) setSchema(id schema.ID, from, definition string) bool {
	plan := func(p reset.Planner) (plan connector.ResetPlan, err error) {
		if plan.State, err = p.Offsets.Define(); err != nil {
			return plan, err
		}
		tracker, err := connector.TablesAt(p.Config, o.cluster.raft.history(), plan.State.Schema-1)
		if err != nil {
			return plan, err
		}
		table, err := tracker.Define(id, definition)
		if err == nil {
			plan.Tables = []*schema.Table{schema.Given(table, from, plan.State.Schema)}
		}
		return plan, err
	}
	return o.editState("schema set "+id.String(), plan, func() { o.excuseMove(setupStamp) })
}

// finalize runs cdcd cluster finalize.
func (o *operator) finalize() {
	check(o.cluster.raft.apply(offsets.SetLevel{Level: offsets.Newest}))
	o.cluster.settings = must(o.cluster.settings.with(fmt.Sprintf("level=%d", offsets.Newest)))
}
