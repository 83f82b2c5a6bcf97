package prune

import (
	"cmp"
	"context"
	"encoding/json"
	"math"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
)

// Store holds a schema history in raft.
type Store interface {
	// Tables returns the entries up to a version, oldest first, and deletes the later ones.
	Tables(ctx context.Context, v schema.Version) ([]*schema.Table, error)
	// PruneTables applies a command whose marker is not compressed. A store with a session uses its own.
	PruneTables(ctx context.Context, c offsets.PruneTables) error
}

// History is the stored schema history of a connector.
type History struct {
	Connector string
	Store     Store
	Key       property.Key // decrypts the lists
}

// PruneDeleted keeps only what a deleted connector needs to resume if it is created again. It fails if
// the session is no longer the newest.
func (h History) PruneDeleted(ctx context.Context, state event.State, session offsets.SessionID) (deleted int, _ error) {
	if state.N == 0 { // the state topic may have any version
		return 0, nil
	}
	before, after, err := h.prune(ctx, cmp.Or(state.Schema, math.MaxInt64), session)
	return len(before) - len(after), err
}

// prune raises the floor. It returns the entries up to the floor before and after that.
func (h History) prune(ctx context.Context, floor schema.Version, session offsets.SessionID) (before, after []*schema.Table, _ error) {
	all, err := h.Store.Tables(ctx, math.MaxInt64)
	if err != nil {
		return nil, nil, err
	}
	before, later := split(all, max(floor, Floor(all)))
	after = compact(before, later, matchCaptured(all, h.Connector, h.Key))
	if Floor(after) <= Floor(before) {
		return before, before, nil
	}
	c := offsets.PruneTables{Connector: h.Connector, Session: session, Floor: offsets.TableVersion(Floor(after)), Entries: len(before)}
	for _, t := range after {
		if t.Pruned == 0 {
			c.Keep = append(c.Keep, offsets.TableVersion(t.Version))
			continue
		}
		definition, err := json.Marshal(t)
		if err != nil {
			return nil, nil, err
		}
		c.Marker = offsets.Table{Version: offsets.TableVersion(t.Version), Hash: offsets.HashOf(definition), Definition: definition}
	}
	return before, after, h.Store.PruneTables(ctx, c)
}
