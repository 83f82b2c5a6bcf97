package daemon

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"cdcd/connector"
	"cdcd/connector/property"
	"cdcd/internal/reset"
	"cdcd/offsets"
)

// Plan is like [StoredConnector.PlanReset], but also accepts a time. Pass the result to
// [StoredConnector.Apply].
func (sc *StoredConnector) Plan(ctx context.Context, to connector.Target) (connector.ResetPlan, error) {
	plan, err := sc.planner().Plan(ctx, to)
	if err != nil {
		return plan, err
	}
	plan = sc.seal(plan)
	for _, m := range sc.offsets.Marks(plan).Put { // the summary already names cancelled snapshots
		if m.Output.IsAll() && sc.level < offsets.Level4 {
			plan.Summary = strings.TrimSpace(plan.Summary + " Warning: topics may differ from their tables, because " + m.Cause + ".")
		}
	}
	return plan, nil
}

// seal encrypts the signal conditions of a plan. Without a key, the summary reports their loss.
func (sc *StoredConnector) seal(plan connector.ResetPlan) connector.ResetPlan {
	var key property.Key
	if plan.State.Signals.HasConditions() {
		key, _ = secretKey(sc.settings.Config, nil)
	}
	return sc.offsets.Seal(plan, key, sc.level)
}

func (sc *StoredConnector) planner() reset.Planner {
	return reset.Planner{Offsets: sc.offsets, Config: sc.config, Level: sc.level, History: sc.History}
}

// Apply stores a planned reset. If it fails midway, the connector keeps its position and discards
// the unreferenced table definitions when it starts.
func (sc *StoredConnector) Apply(ctx context.Context, plan connector.ResetPlan) error {
	now, err := sc.loadFromRaft(ctx)
	if err != nil {
		return err
	}
	if uint64(now.Session.ID) != sc.offsets.Raft.Session || now.Generation != sc.generation || !bytes.Equal(now.Config, sc.sealed) {
		return explainOutdated(sc.Name())
	}
	if err := sc.storePlan(ctx, plan); err != nil {
		return err
	}
	// A starting connector loads its state before it fences this session, so it may have missed the plan.
	if now, err = sc.loadFromRaft(ctx); err != nil {
		return fmt.Errorf("the change is stored, but the connector may have been resumed without it: %w; check its state with cdcd status", err)
	}
	if now.Generation != sc.generation {
		return fmt.Errorf("%w: connector %s was resumed during the change, and may have started with its old state; stop it and repeat the command", connector.ErrNoReset, sc.Name())
	}
	return nil
}

func explainOutdated(name string) error {
	return fmt.Errorf("%w: connector %s was started, reconfigured or reset meanwhile; stop it and repeat the command", connector.ErrNoReset, name)
}

// storePlan writes a plan to raft, in a new session without a Kafka producer.
func (sc *StoredConnector) storePlan(ctx context.Context, plan connector.ResetPlan) error {
	plan = sc.seal(plan)
	if _, err := sc.store.Session(ctx, offsets.NoProducer, offsets.SessionID(sc.offsets.Above())); err != nil {
		return err
	}
	if plan.Committed != 0 {
		if err := sc.store.Forget(ctx, offsets.TableVersion(plan.Committed)); err != nil {
			return err
		}
	}
	if err := putTables(ctx, sc.store, plan.Tables); err != nil {
		return err
	}
	if u := sc.offsets.Marks(plan); u.Len() > 0 && sc.level >= offsets.Level4 {
		if err := sc.store.UpdateMarks(ctx, u); err != nil {
			return err
		}
	}
	return sc.store.Reset(ctx, plan.State)
}
