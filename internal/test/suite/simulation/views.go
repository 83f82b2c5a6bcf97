package simulation

import (
	"bytes"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"cdcd/connector"
	"cdcd/internal/test/env/virtual"
)

// fallbackMessage is logged if a repair by key leaves its mark to a scan.
const fallbackMessage = "cannot repair a topic by key; its mark needs a scan"

const (
	viewInterval = 2 * time.Second  // between two read views for cascades
	maxKeyedTime = 10 * time.Second // from a cascade until its mark is cleared, without a fault
	maxViewAge   = time.Minute
	maxViewLag   = 30 * time.Second
)

// viewConn is a connection to a database that checks the read views for cascades.
type viewConn struct {
	net.Conn

	node *node

	mu       sync.Mutex
	isViewer bool
	timer    *time.Timer // nil unless a view is open
}

func (c *viewConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	switch {
	case bytes.Contains(p, []byte("SET SESSION wait_timeout = 30,")): // no other session has this limit
		c.isViewer = true
	case c.isViewer && bytes.Contains(p, []byte("WITH CONSISTENT SNAPSHOT")):
		c.beginView()
	case bytes.HasSuffix(p, []byte("COMMIT")):
		c.endView()
	}
	c.mu.Unlock()
	return c.Conn.Write(p)
}

func (c *viewConn) Close() error {
	c.mu.Lock()
	c.endView()
	c.mu.Unlock()
	return c.Conn.Close()
}

func (c *viewConn) beginView() {
	c.endView()
	n, o := c.node, c.node.cluster.observer
	o.trace.count("by key", "view")
	if !o.trace.occurred("option", "foreign-key=on") || !o.trace.occurred("option", "lookup=on") {
		o.trace.violate("needless view", "%s has opened a view without a cascading key, or without the option", n.name)
	}
	n.views.Add(1)
	c.timer = time.AfterFunc(maxViewAge, func() {
		if !n.crashed.Load() {
			o.trace.violate("old view", "a view of %s has been open for %v", n.name, maxViewAge)
		}
	})
}

func (c *viewConn) endView() {
	if c.timer != nil {
		c.timer.Stop()
		c.timer = nil
		c.node.views.Add(-1)
	}
}

// checkIdleViews requires that a node has no view unless it runs the connector, as after a pause.
func checkIdleViews(w *world) {
	for _, n := range w.cluster.nodes {
		isActive := slices.ContainsFunc(n.manager.Runs(), func(r connector.Run) bool { return r.Phase != connector.Failed })
		if !n.crashed.Load() && !isActive && n.views.Load() > 0 {
			w.trace.violate("needless view", "%s has a view, but does not run the connector", n.name)
		}
	}
}

// expectViews compares the number of the owner's views. During a renewal, two count as one.
func expectViews(w *world, args arguments) {
	if n := int(w.cluster.owner().views.Load()); min(n, 1) != args.number(0) {
		w.trace.violate("expectation", "%d views are open, want %s", n, args[0])
	}
}

// slowDump makes the stream lag for a minute, with a cascade, and requires that the views are closed.
func slowDump(w *world, _ arguments) {
	const rowsDelay, transactions = 3 * time.Second, 20
	w.app.wait()
	server := w.db.source()
	if !server.setRowsDelay(rowsDelay) {
		return
	}
	defer server.setRowsDelay(0)
	for range transactions {
		writeMarker(w)
	}
	inApplication(deleteParent)(w, arguments{childTable, "0"})
	virtual.Sleep(maxViewLag)
	wasOpen := w.cluster.owner().views.Load() > 0
	virtual.Sleep(maxViewLag / 3) // a stream that has just started needs some seconds to notice its lag
	position := w.cluster.status().State.Position
	switch {
	case position.IsZero() || w.ledger.firstUndone() != 0 || w.db.hasPassed(position, w.journal.recent(transactions/4).position):
	case wasOpen && w.cluster.owner().views.Load() > 0:
		w.trace.violate("view during a lag", "the stream has lagged for over %v", maxViewLag)
	default:
		w.trace.count("by key", "lag without a view")
	}
}

// cascadeStrictly requires that a healthy connector repairs cascades within seconds, and without a scan.
func cascadeStrictly(w *world) {
	s, child := w.cluster.settings, ""
	if !s.looksUpCascades() || len(w.cluster.raft.marks()) > 0 {
		return
	}
	w.app.submit(func() { child = findChild(w) })
	w.app.wait()
	outputs, before := s.outputs(), map[string]map[int64]rowCheck{}
	maps.DeleteFunc(outputs, func(_, table string) bool { return table != child })
	for topic := range outputs {
		if f := forecastRepair(w, topic, child); f.refusal != "" || f.keepsKeys {
			return
		}
		before[topic] = rowChecks(w, topic, child)
	}
	if len(outputs) == 0 {
		return
	}
	w.trace.printf("STRICT CASCADES")
	virtual.Sleep(10 * viewInterval) // exceeds the delay after a failed connection
	runs, fallbacks := w.repairs.countRuns(), w.trace.times("by key", "fallback")
	for _, chain := range []string{"1 insert delete", "7 move-twice move", "13 move delete"} {
		inApplication(runChain)(w, strings.Fields(childTable+" "+chain+" at-once"))
	}
	w.app.wait()
	virtual.Sleep(maxKeyedTime)
	w.trace.count("by key", "strict cascades")
	isScanned := !s.isOn("schedule") && !maps.Equal(runs, w.repairs.countRuns())
	if marks := w.cluster.raft.marks(); len(marks) > 0 || isScanned || w.trace.times("by key", "fallback") > fallbacks {
		w.trace.violate("cascade needs a scan", "scanned: %t; the marks are %+v", isScanned, marks)
		return
	}
	for topic := range outputs {
		for id, c := range rowChecks(w, topic, child) {
			if len(c.history) > len(before[topic][id].history) && c.compareLast() != nil {
				w.trace.violate("wrong after a lookup", "topic %s, key %d: %s", topic, id-firstID, c)
			}
		}
	}
}
