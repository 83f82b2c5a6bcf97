package connector

import (
	"context"
	"slices"
	"sync"

	"cdcd/event"
	"cdcd/schema"
)

// Memory is an in-memory Store, for inspecting a stream without persisting anything.
type Memory struct {
	mu     sync.Mutex // guards the fields below
	state  event.State
	tables []*schema.Table
}

var _ Store = (*Memory)(nil)

// NewMemory returns a store that holds state, which may be the zero State.
func NewMemory(state event.State) *Memory { return &Memory{state: state} }

// Confirm always succeeds, because no other process shares this store.
func (m *Memory) Confirm(context.Context) error { return nil }

// Session returns the next session number, above+1. No other process shares this store, so
// there is nothing to fence.
func (m *Memory) Session(_ context.Context, _ Producer, above uint64) (uint64, error) {
	return above + 1, nil
}

// Load returns the last stored state.
func (m *Memory) Load(context.Context) (Stored, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return Stored{State: m.state}, nil
}

// Mirror stores the state.
func (m *Memory) Mirror(s event.State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = s
}

// PutTables stores the table versions.
func (m *Memory) PutTables(_ context.Context, tables []*schema.Table) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tables = append(m.tables, tables...)
	return nil
}

// Tables returns the table definitions up to schema history version v and deletes later ones.
func (m *Memory) Tables(_ context.Context, v schema.Version) ([]*schema.Table, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tables = slices.DeleteFunc(m.tables, func(t *schema.Table) bool { return t.Version > v })
	return slices.Clone(m.tables), nil
}

// Flush does nothing.
func (m *Memory) Flush(context.Context) error { return nil }
