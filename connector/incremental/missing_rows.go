package incremental

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/schema"
)

// dismissMessage is the message of the log signal that ends all warnings of [MissingRows].
const dismissMessage = "dismiss missing rows"

// Cause is a reason why topics lack rows.
type Cause int

// The causes of missing rows.
const (
	MovedTopics Cause = iota
	OmittedFromArchive
)

// MissingRows holds the warnings about tables whose topics lack rows. A table leaves them when a
// snapshot of all its rows has ended. It is safe for concurrent use.
type MissingRows struct {
	mu       sync.Mutex
	warnings [OmittedFromArchive + 1]missingWarning
	// early holds the signals of the snapshots that were requested before their table lost rows.
	early map[schema.ID]string
}

type missingWarning struct {
	tables   map[schema.ID]bool // nil until the first Add
	describe func([]schema.ID) string
	text     string // the cached result of describe
}

// Add adds tables to a warning. describe returns its text for the remaining tables, sorted by name.
// The snapshots in queued, which may be nil, do not end it.
func (m *MissingRows) Add(cause Cause, ids []schema.ID, queued *event.Signals, describe func([]schema.ID) string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	w := &m.warnings[cause]
	if w.tables == nil {
		w.tables = map[schema.ID]bool{}
	}
	if m.early == nil {
		m.early = map[schema.ID]string{}
	}
	signals := map[schema.ID]string{} // the signal of each table's first queued snapshot
	for _, j := range slices.Backward(jobs.List(queued)) {
		if j.Phase != jobs.Waiting && j.Phase != jobs.Suspended {
			signals[j.Table] = j.Signal
		}
	}
	for _, id := range ids {
		if signal, ok := signals[id]; ok && !w.tables[id] {
			m.early[id] = signal
		}
		w.tables[id] = true
	}
	w.describe, w.text = describe, ""
}

// ReportOmitted adds tables to the warning about the archive. Only the stream's source may call it.
func (b *Inbox) ReportOmitted(ids []schema.ID, describe func([]schema.ID) string) {
	var queued *event.Signals
	if h := b.handler.Load(); h != nil {
		queued = h.stream.signals
	}
	b.Missing.Add(OmittedFromArchive, ids, queued, describe)
}

// RecordSnapshot records that a signal's snapshot has published all rows of a table. It reports
// whether that ends the warning about moved topics.
func (m *MissingRows) RecordSnapshot(id schema.ID, signal string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if early, ok := m.early[id]; ok && early == signal {
		delete(m.early, id)
		return false
	}
	moved := m.warnings[MovedTopics].tables
	isLast := len(moved) == 1 && moved[id]
	for i := range m.warnings {
		if w := &m.warnings[i]; w.tables[id] {
			delete(w.tables, id)
			w.text = ""
		}
	}
	return isLast
}

// Dismiss ends all warnings, and reports whether one was about moved topics.
func (m *MissingRows) Dismiss() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	moved := len(m.warnings[MovedTopics].tables) > 0
	for _, w := range m.warnings {
		clear(w.tables)
	}
	return moved
}

// Count returns the number of tables that remain in a warning, and whether it ever had any.
func (m *MissingRows) Count(cause Cause) (remaining int, added bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.warnings[cause].tables), m.warnings[cause].tables != nil
}

// Warning returns the text of all warnings, or "" if there is none.
func (m *MissingRows) Warning() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	var texts []string
	for i := range m.warnings {
		w := &m.warnings[i]
		if len(w.tables) == 0 {
			continue
		}
		if w.text == "" {
			w.text = w.describe(slices.SortedFunc(maps.Keys(w.tables), func(a, b schema.ID) int { return cmp.Compare(a.String(), b.String()) }))
		}
		texts = append(texts, w.text)
	}
	return strings.Join(texts, " ; also, ") // the space separates a shell command
}
