package connector

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

func TestContracts_WaitForFinalize(t *testing.T) {
	for level, want := range map[offsets.Level]error{offsets.Level2: plan.ErrNoContracts, offsets.Level3: nil} {
		_, err := plan.Make(plan.Input{Config: new(parsed(t, "cdcd.contracts", foldContract("v1", "d.t"))), Level: level})
		if retryable := problem.IsRetryable(err); !errors.Is(err, want) || (err != nil && !retryable) {
			t.Errorf("level %d: got %v, retryable %t", level, err, retryable)
		}
	}
}

// reset applies an offset reset.
func (r *foldRig) reset(to Target) {
	r.t.Helper()
	ctx, cfg := r.t.Context(), liveConfig(r.t, r.server, `d\.(t|mark)`, r.props...)
	stored, err := historyStore{r.store}.Load(ctx)
	o, plan := Offsets{Delivery: config.Disabled, Raft: stored}, ResetPlan{}
	switch at, notTime := to.Time(); {
	case err != nil:
	case to == ToNow:
		plan.State, err = o.Reset(to, event.Position{})
	case notTime == nil:
		plan, err = o.Rewind(ctx, cfg, offsets.Level3, r.store.tables, at)
	default:
		plan, err = o.Move(ctx, cfg, offsets.Level3, to)
	}
	if err := errors.Join(err, r.store.PutTables(ctx, plan.Tables)); err != nil {
		r.t.Fatal(err)
	}
	r.store.Mirror(plan.State)
	clear(r.snapshots)
}

// A reset restarts the unfinished backfills, and no others.
func foldResets(r *foldRig) {
	r.set("snapshot.mode", "initial", "snapshot.include.collection.list", "d.none")
	r.publish(foldContract("v1", "d.t"))
	r.interrupt("v1")
	at := r.store.state.Position
	if at.GTIDs != nil {
		r.reset(Target(at.GTIDs.String()))
	} else {
		r.reset(Target(fmt.Sprint(at.File, ":", at.Offset)))
	}
	r.finish()
	r.expectSnapshots(map[string]int{"v1": foldedRows})

	r.set("snapshot.mode", "no_data")
	r.publish(foldContract("v1", "d.t"), foldContract("v2", "d.t"))
	r.interrupt("v2")
	r.reset(ToNow)
	r.finish()
	r.expectSnapshots(map[string]int{"v2": foldedRows})
}

// The contract has lost the old column name that the replayed rows need.
func foldRewind(r *foldRig) {
	const text = "{topic: v1, table: d.u, key: [code], fields: [{name: code, type: int32}, {name: v, type: int32, from: [%s]}]}"
	r.publish(fmt.Sprintf(text, "v, w"))
	r.finish()
	// MariaDB logs whole seconds.
	at := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(at)) //nolint:forbidigo // the server's clock must reach that second
	r.exec("UPDATE d.u SET v = 1 WHERE id = 1", "ALTER TABLE d.u CHANGE v w INT NOT NULL", "UPDATE d.u SET w = 1 WHERE id = 2")
	r.finish()
	r.publish(fmt.Sprintf(text, "w"))
	r.finish()
	r.reset(Target(at.Format(time.RFC3339)))
	clear(r.folded)
	r.expectBroken("the columns id, code, v")
	r.publish(fmt.Sprintf(text, "v, w"))
	r.finish()
	r.expectFolded("(SELECT code, w v, 0 f FROM d.u WHERE w = 1) x", "v1")
}

// The contract must not receive only the rest of the interrupted snapshot.
func foldBackfillEnabled(r *foldRig) {
	r.set("snapshot.mode", "initial")
	r.publish(foldContract("v1", "d.t", "backfill: false"))
	r.interrupt("t")
	r.publish(foldContract("v1", "d.t"))
	r.finish()
	r.expectSnapshots(map[string]int{"t": foldedRows, "v1": foldedRows})
}

// The change topic of d.t is outside the snapshot, so it needs every change, even without the contract.
func foldRemovedDuringHandover(r *foldRig) {
	r.set("snapshot.mode", "initial", "snapshot.include.collection.list", "d.none")
	r.publish(foldContract("v1", "d.t"))
	r.interrupt("v1")
	r.exec("UPDATE d.t SET v = 1")
	r.interrupt("v1")
	r.publish()
	r.finish()
	if r.updates != foldedRows || r.snapshots["t"] > 0 {
		r.t.Errorf("the change topic has %d updates and %d snapshot rows", r.updates, r.snapshots["t"])
	}
}

func foldAppendedSource(r *foldRig) {
	const source = "\n- {name: %s, table: d.%[1]s, fields: [{name: code, type: int32}]}"
	text := fmt.Sprintf("topic: v1\nkey: [code]\ntables:"+source, "t")
	r.set("snapshot.mode", "initial_only", "table.include.list", "d.mark", "cdcd.revision.headers", "true")
	r.publish(text)
	r.until(func(s event.State) bool { return s.Snapshot != nil && s.Snapshot.IsComplete() })
	r.expectSnapshots(map[string]int{"v1": foldedRows})
	r.publish(text + fmt.Sprintf(source, "u"))
	r.until(hasSnapshots)
	r.set("snapshot.mode", "when_needed")
	r.interrupt("v1")
	r.finish()
	r.expectSnapshots(map[string]int{"v1": foldedRows})
}

// A branch that is prepared during the backfill moves unread rows into the range that was read.
func foldXA(r *foldRig) {
	r.db.SetMaxOpenConns(1)
	r.publish(foldContract("v1", "d.u"))
	r.interrupt("v1")
	r.exec("XA START 'x'", "UPDATE d.u SET id = -id WHERE id > 57", "UPDATE d.u SET v = 1 WHERE id IN (1, 50)", "XA END 'x'", "XA PREPARE 'x'")
	r.until(func(s event.State) bool { return len(s.Position.Prepared) > 0 })
	r.exec("XA COMMIT 'x'")
	r.finish()
	r.expectFolded("d.u", "v1")
}
