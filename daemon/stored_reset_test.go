package daemon

import (
	"context"
	"errors"
	"testing"

	"cdcd/connector"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
)

// interruptedStore calls a hook before the first and the last write of a change.
type interruptedStore struct {
	offsetStore
	before func(step string)
}

func (s interruptedStore) Session(ctx context.Context, p offsets.Producer, above offsets.SessionID) (offsets.SessionID, error) {
	s.before("session")
	return s.offsetStore.Session(ctx, p, above)
}

func (s interruptedStore) Reset(ctx context.Context, o offsets.Offset) error {
	s.before("reset")
	return s.offsetStore.Reset(ctx, o)
}

// The connector is assigned to the editing node, and has not opened its session yet.
func TestStored_ConcurrentResumeFailsChange(t *testing.T) {
	t.Parallel()
	ctx, node := t.Context(), singleNode(t)
	state := event.State{N: 1, Position: event.Position{File: "binlog.000001", Offset: 4}, Schema: 1}
	for step, want := range map[string]error{"confirmation": connector.ErrNoReset, "session": offsets.ErrStaleGeneration, "reset": connector.ErrNoReset} {
		store := connectWorker{node: node}.offsetStore(step)
		resume := func(at string) {
			if at != step {
				return
			}
			if err := node.Apply(ctx, offsets.Place{Moves: []offsets.Move{{Connector: step, Generation: 1, Node: "n1"}}}); err != nil {
				t.Fatal(err)
			}
		}
		sc := StoredConnector{store: interruptedStore{store, resume}}
		if err := errors.Join(node.Apply(ctx, offsets.PutConnector{Connector: step, Config: []byte("{}")}), sc.loadRaftState(ctx)); err != nil {
			t.Fatal(err)
		}
		resume("confirmation")
		if err := sc.DefineTable(ctx, &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Version: 1}, state); !errors.Is(err, want) {
			t.Errorf("resumed before the %s: got %v, want %v", step, err, want)
		}
		if stored, err := store.Load(ctx); err != nil || (step != "reset" && stored.Session.ID != 0) {
			t.Errorf("resumed before the %s: stored %+v, %v", step, stored, err)
		}
	}
}
