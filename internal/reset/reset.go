package reset

import (
	"context"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
)

// Planner holds the stored state of a connector that is not running.
type Planner struct {
	Offsets connector.Offsets
	Config  config.Config
	Level   offsets.Level
	// History loads the schema history. It is not called for "last", "kafka" and "now", which must
	// work if the history is damaged.
	History func(context.Context) ([]*schema.Table, error)
}

// Plan returns the state and the table definitions to store.
func (p Planner) Plan(ctx context.Context, to connector.Target) (connector.ResetPlan, error) {
	if to.IsTime() {
		return p.planTime(ctx, to)
	}
	plan, err := p.PlanPosition(ctx, to)
	if err != nil || to == connector.ToLast || plan.State.Position.IsZero() {
		return plan, err
	}
	history, err := p.History(ctx)
	if err != nil {
		return plan, err
	}
	return p.Offsets.Prove(ctx, p.Config, p.Level, history, plan)
}

func (p Planner) planTime(ctx context.Context, to connector.Target) (connector.ResetPlan, error) {
	at, err := to.Time()
	if err != nil {
		return connector.ResetPlan{}, err
	}
	history, err := p.History(ctx)
	if err != nil {
		return connector.ResetPlan{}, err
	}
	return p.Offsets.Rewind(ctx, p.Config, p.Level, history, at)
}

// PlanPosition is like Plan, but accepts no time and omits the table definitions.
func (p Planner) PlanPosition(ctx context.Context, to connector.Target) (connector.ResetPlan, error) {
	if to == connector.ToKafka {
		state, err := p.Offsets.Reset(to, event.Position{})
		return connector.ResetPlan{State: state}, err
	}
	return p.Offsets.Move(ctx, p.Config, p.Level, to)
}
