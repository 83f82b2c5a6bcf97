package watch

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
)

// OwnershipWatcher verifies that no two nodes report running the same generation of a
// connector, and that every failed connector has an error message (invariant I10). A generation
// identifies one assignment of a connector to a node, so the nodes need not be polled
// simultaneously. It is safe to use the watcher concurrently.
type OwnershipWatcher struct {
	mu         sync.Mutex // guards the fields below
	owners     map[placement]string
	reported   map[placement]bool // true once checkFailureReason has recorded a violation
	samples    int
	violations []string
}

type placement struct {
	connector  string
	generation uint64
}

// NewOwnershipWatcher returns a watcher that does not poll the nodes; the caller must call
// Observe.
func NewOwnershipWatcher() *OwnershipWatcher {
	return &OwnershipWatcher{owners: map[placement]string{}, reported: map[placement]bool{}}
}

// StartOwnershipWatcher polls the nodes, keyed by ID, ten times a second until the test ends. Each node
// is polled separately, so an unresponsive one does not delay the others.
func StartOwnershipWatcher(t testing.TB, nodes map[string]*daemontest.Daemon) *OwnershipWatcher {
	t.Helper()
	h := NewOwnershipWatcher()
	for id, d := range nodes {
		runPeriodically(t, 100*time.Millisecond, func(context.Context) {
			if s, ok := d.Status(); ok {
				h.Observe(id, s)
			}
		}, func() {})
	}
	return h
}

// Observe checks one status response of a node.
func (h *OwnershipWatcher) Observe(node string, s daemontest.Status) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.samples++
	for connector, part := range s.Connectors() {
		p := placement{connector, part.Generation}
		h.checkFailureReason(p, node, part.Phase, part.Error)
		if part.Phase != "running" {
			continue
		}
		if owner, known := h.owners[p]; known && owner != node {
			h.addViolation("I10: connector %s, generation %d: both %s and %s reported running it", connector, part.Generation, node, owner)
			continue
		}
		h.owners[p] = node
	}
	for connector, p := range s.Cluster.Connectors {
		h.checkFailureReason(placement{connector, p.Generation}, node, p.Phase, p.Error)
	}
}

// checkFailureReason records a violation if a connector has failed without an error message. It
// does so once for each assignment of the connector to a node.
func (h *OwnershipWatcher) checkFailureReason(p placement, node, phase, reason string) {
	if phase == "failed" && reason == "" && !h.reported[p] {
		h.reported[p] = true
		h.addViolation("I10: connector %s, generation %d: %s reported a failure without a reason", p.connector, p.generation, node)
	}
}

func (h *OwnershipWatcher) addViolation(format string, args ...any) {
	h.violations = append(h.violations, fmt.Sprintf(format, args...))
}

// Violations returns the violations found so far.
func (h *OwnershipWatcher) Violations() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.violations)
}

// Summary returns a line with two counts: the status responses checked, and the connector
// assignments that ran.
func (h *OwnershipWatcher) Summary() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return fmt.Sprintf("%d status responses, %d placements that ran", h.samples, len(h.owners))
}
