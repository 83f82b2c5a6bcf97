package simulation

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"cdcd/internal/test/env/virtual"
)

// result is the outcome of one run.
type result struct {
	violations []violation
	counts     map[string]int // how often each action, stop, report, mark and kind of damage occurred
	log        []string
	// tables has a digest of the final rows of each table, and topics the verdict on each topic.
	tables, topics map[string]string
	compared       []comparedTopic // only in the strict profile
}

// violation is a broken property.
type violation struct {
	property string // the same for all failures of one kind, so that shrinking keeps the kind
	detail   string
}

func (v violation) String() string { return v.property + ": " + v.detail }

// trace collects the result of a run. It is safe for concurrent use.
type trace struct {
	began time.Time
	// onCleanRow, if set, receives each audited row that has no defect.
	onCleanRow func(a topicAudit, id int64, c rowCheck)

	mu      sync.Mutex
	result  result
	expired map[string]bool // see expire
}

func newTrace() *trace {
	return &trace{began: time.Now(), expired: map[string]bool{}, result: result{counts: map[string]int{}, tables: map[string]string{}, topics: map[string]string{}}}
}

func (t *trace) printf(format string, args ...any) {
	line := fmt.Sprintf("%8.3f ", virtual.Since(t.began).Seconds()) + fmt.Sprintf(format, args...)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.result.log = append(t.result.log, line)
}

// findLine returns the first line of the log that contains a phrase, or "".
func (t *trace) findLine(phrase string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, line := range t.result.log {
		if strings.Contains(line, phrase) {
			return line
		}
	}
	return ""
}

func (t *trace) violate(property, format string, args ...any) {
	v := violation{property, fmt.Sprintf(format, args...)}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.result.violations = append(t.result.violations, v)
}

func (t *trace) count(group, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.result.counts[group+" "+name]++
	delete(t.expired, group+" "+name)
}

// expire hides an event from occurred until it is counted again.
func (t *trace) expire(group, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expired[group+" "+name] = true
}

// times returns the sum of some counts.
func (t *trace) times(group string, names ...string) (n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range names {
		n += t.result.counts[group+" "+name]
	}
	return n
}

func (t *trace) occurred(group string, names ...string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(names, func(name string) bool { return t.result.counts[group+" "+name] > 0 && !t.expired[group+" "+name] })
}

// hasCause reports whether one of some actions, effects and options has occurred.
func (t *trace) hasCause(names []string) bool {
	return t.occurred("action", names...) || t.occurred("effect", names...) || t.occurred("option", names...)
}

// beganBelowLevel4 reports whether raft may lack the fingerprint of a position, or the offsets of a topic.
func (t *trace) beganBelowLevel4() bool {
	return t.occurred("option", "level=1", "level=2", "level=3")
}

// checkNoRowValues reports a violation if text that is stored or logged contains a value of a row.
func (t *trace) checkNoRowValues(place, text string) {
	if strings.Contains(text, idDigits) || strings.Contains(text, noteText) || strings.Contains(text, secretText) {
		t.violate("row value in "+place, "%s", text)
	}
}

// guard calls f, and reports a panic as a violation.
func (t *trace) guard(f func()) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case runtime.Error:
			t.violate("panic", "%v\n%s", r, debug.Stack())
		default:
			t.violate("simulation error", "%v", r)
		}
	}()
	f()
}
