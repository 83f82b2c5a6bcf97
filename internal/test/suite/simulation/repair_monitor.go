package simulation

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/mark"
	"cdcd/internal/problem/frozen"
)

// repairMonitor records the repairs of a run when they occur, because a fault may later remove their
// records. It is safe for concurrent use.
type repairMonitor struct {
	trace   *trace
	journal *journal
	reads   chan struct{} // see awaitRead

	broker atomic.Pointer[broker]
	manual atomic.Bool // cdcd verify --repair has started, to which the daemon's limits do not apply

	mu        sync.Mutex
	writes    []repairWrite
	approvals map[string]approval // by topic
	runs      map[string]int      // the finished runs, by output
}

// repairWrite is a record that a repair has written.
type repairWrite struct {
	topic            string
	id               int64
	previous, record record
	stamp            stamp // the last operation that had begun
}

// approval sums up the operator's approvals for a topic.
type approval struct {
	last    time.Time
	deletes int64
}

func newRepairMonitor(t *trace, j *journal) *repairMonitor {
	return &repairMonitor{trace: t, journal: j, reads: make(chan struct{}), approvals: map[string]approval{}, runs: map[string]int{}}
}

// waitReasons lists a phrase of each reason for which a repair needs approval.
func waitReasons() []string {
	return []string{"lacks transactions that were published", "may come from another database", frozen.LostNote, "the table is empty", "cdcd.repair.max.deletes", "cdcd.repair.max.writes", "may have moved"}
}

// onLog receives the messages of a node that uses the given raft and settings.
func (m *repairMonitor) onLog(ctx context.Context, e entry, r *raft, s settings) {
	switch e.message {
	case markedMessage:
		if e.isDebug {
			m.trace.count("by key", "claimed "+e.field("reason"))
		}
	case "repaired keys":
		if !m.manual.Load() && !s.verifies() && !m.trace.occurred("effect", "verification-requested") {
			m.trace.count("by key", "repaired without a run")
		}
		m.onRepair(ctx, e, r, s)
	case fallbackMessage:
		m.trace.count("by key", "fallback")
		m.trace.count("by key", fmt.Sprintf("fallback: %.60s", e.field("error")))
	case "verified a topic", "a verification failed":
		outcome := e.field("outcome")
		if outcome == "" {
			outcome = "failed"
		}
		m.trace.count("run", outcome)
		m.mu.Lock()
		defer m.mu.Unlock()
		m.runs[e.field("output")]++
	case "a repair waits for approval":
		i := slices.IndexFunc(waitReasons(), func(phrase string) bool { return strings.Contains(e.field("reason"), phrase) })
		if i < 0 {
			m.trace.violate("unknown reason for a wait", "%s", e.text)
			return
		}
		m.trace.count("wait", waitReasons()[i])
	}
}

// onRepair finds the records of a repair that has just been committed. They look like those of an
// incremental snapshot, but are the last ones in the topic.
func (m *repairMonitor) onRepair(ctx context.Context, e entry, r *raft, s settings) {
	topic, written := e.field("topic"), 0
	for _, outcome := range []string{"published", "deleted", "retry"} {
		n := must(strconv.Atoi(e.field(outcome)))
		if n > 0 && !m.manual.Load() {
			m.trace.count("repair", "keys "+outcome)
		}
		if outcome != "retry" {
			written += n
		}
	}
	if written == 0 || allOutputs()[topic] == "" {
		return
	}
	writes := listRepairWrites(topic, m.broker.Load().tryRead(ctx, topic), m.journal.stamp())
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writes = append(m.writes, writes[max(len(writes)-written, 0):]...)
	for _, k := range r.marks() {
		if k.Reason == mark.Source && topicOf(s, k.Output) == topic && !m.manual.Load() && m.approvals[topic].last.Before(k.Time) {
			m.trace.violate("repair without approval", "topic %s has the mark source: %s", topic, e.text)
		}
	}
}

// listRepairWrites returns the records that may belong to a repair, in the order of their offsets.
func listRepairWrites(topic string, raw []*kgo.Record, now stamp) (writes []repairWrite) {
	for id, records := range decodeRecords(raw) {
		for i, r := range records {
			if r.op == "r" || r.isRepairDelete() {
				writes = append(writes, repairWrite{topic: topic, id: id, previous: lastOf(records[:i]), record: r, stamp: now})
			}
		}
	}
	slices.SortFunc(writes, func(a, b repairWrite) int { return int(a.record.offset - b.record.offset) })
	return writes
}

func (m *repairMonitor) listWrites() []repairWrite {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.writes)
}

func (m *repairMonitor) countRuns() map[string]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.runs)
}

func (m *repairMonitor) recordApproval(topic string, deletes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.approvals[topic] = approval{time.Now(), m.approvals[topic].deletes + deletes}
}

func (m *repairMonitor) approvedDeletes(topic string) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.approvals[topic].deletes
}

// awaitRead reports whether a repair starts to read its rows within a timeout.
func (m *repairMonitor) awaitRead(timeout time.Duration) bool {
	select {
	case <-m.reads:
		return true
	case <-time.After(timeout):
		return false
	}
}

// watchedConn is a connection to a database that notifies [repairMonitor.awaitRead].
type watchedConn struct {
	net.Conn

	reads chan<- struct{}
}

func (c watchedConn) Write(p []byte) (int, error) {
	if bytes.HasSuffix(p, []byte("READ UNCOMMITTED")) { // only a repair uses this isolation level
		select {
		case c.reads <- struct{}{}:
		default:
		}
	}
	return c.Conn.Write(p)
}
