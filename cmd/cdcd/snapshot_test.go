package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestSnapshot_UncertainResponses(t *testing.T) {
	const (
		unknown   = `{"streaming": true, "request": {"state": "unknown"}}`
		starting  = `{"request": {"state": "unknown"}}`
		complete  = `{"streaming": true, "request": {"state": "complete"}}`
		delayed   = `{"request": {"state": "running", "delay": "no broker"}}`
		locked    = `{"request": {"state": "running", "lockWait": "a lock"}}`
		suspended = `{"streaming": true, "suspended": [{"table": {"db": "shop", "name": "orders"}}]}`
	)
	for _, c := range []struct {
		name, phase, flags string
		polls              []string // the last response repeats
		signalCode         int
		signals            int32
		err                string
	}{
		{"stored despite a timeout", "running", "", []string{unknown, complete}, 504, 1, "<nil>"},
		{"lost in a timeout", "running", "", []string{unknown, unknown, complete}, 504, 2, "<nil>"},
		{"failover", "running", "", []string{unknown, starting, complete}, 202, 1, "<nil>"},
		{"offset reset", "running", "", []string{unknown}, 202, 1, "outcome is unknown"},
		{"unavailable", "starting", "--timeout 1ms", []string{starting}, 202, 0, "longer than --timeout"},
		{"outage", "retrying", "--timeout 1ms", []string{unknown, delayed, delayed, complete}, 202, 1, "longer than --timeout: no broker"},
		{"lock wait", "running", "--timeout 1ms", []string{unknown, locked, complete}, 202, 1, "<nil>"},
		{"before finalize", "running", "", []string{unknown}, 202, 0, "cdcd connectors signal shop --type execute-snapshot --data '{"},
		{"cancel suspended", "running", "--cancel", []string{suspended, unknown}, 202, 1, "<nil>"},
		{"cancel before finalize", "running", "--cancel", []string{suspended, unknown}, 202, 1, "<nil>"},
		{"old node", "running", "", []string{`{"streaming": true}`}, 202, 0, "needs release 0.4"},
		{"failed", "failed", "", []string{unknown}, 202, 0, "has failed"},
		{"empty condition", "running", "--where=", []string{unknown}, 202, 0, "--where is empty"},
	} {
		level := 4
		if strings.HasSuffix(c.name, "before finalize") {
			level = 3
		}
		var polls, signals atomic.Int32
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case "/status":
				_, _ = fmt.Fprintf(w, `{"cluster": {"name": "c", "level": %d, "connectors": {"shop": {"target": "running", "phase": %q}}}}`, level, c.phase)
			case "/connectors/shop/signals":
				signals.Add(1)
				w.WriteHeader(c.signalCode)
			default:
				_, _ = io.WriteString(w, c.polls[min(int(polls.Add(1)), len(c.polls))-1])
			}
		}))
		err := run(t.Context(), strings.Fields("snapshot shop shop.orders --node "+node.URL+" "+c.flags), io.Discard, io.Discard)
		node.Close()
		if !strings.Contains(fmt.Sprint(err), c.err) || signals.Load() != c.signals {
			t.Errorf("%s: got %v after %d signals", c.name, err, signals.Load())
		}
	}
}
