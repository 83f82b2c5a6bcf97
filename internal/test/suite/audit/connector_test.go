package audit

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/internal/test/suite/audit/oracle"
)

// connector is the only connector of a node. The audit uses it as an operator would.
type connector struct {
	t       *testing.T
	node    *daemontest.Daemon
	name    string
	applied map[string]string // the current properties
}

// stallTimeout is the time after which a connector that retries counts as stopped.
const stallTimeout = time.Minute

func findBinary(t *testing.T) string {
	t.Helper()
	if path := os.Getenv("CDCD_AUDIT_BINARY"); path != "" {
		return path
	}
	if ignoresHarmfulDDL() {
		return daemontest.BuildMutant(t, mutant.IgnoreHarmfulDDL)
	}
	path, err := daemontest.Binary()
	must(t, err)
	return path
}

// call returns false unless the request succeeds. response may be nil.
func (c *connector) call(method, route, body string, response any) bool {
	code, text := c.node.Send(method, "/connectors/"+c.name+route, body)
	if code/100 == 2 && response != nil {
		must(c.t, json.Unmarshal([]byte(text), response))
	}
	return code/100 == 2
}

func (c *connector) retry(method, route, body string, response any) {
	c.node.Until(30*time.Second, method+" "+route+" succeeds", func() bool { return c.call(method, route, body, response) })
}

func (c *connector) awaitNode() {
	c.node.Until(30*time.Second, "ready", func() bool {
		code, _ := c.node.Get("/readyz/node")
		return code == http.StatusOK
	})
}

// configure applies changed properties. It stops the connector meanwhile, so that no later response
// comes from the previous session.
func (c *connector) configure(props map[string]string) {
	if maps.Equal(props, c.applied) {
		return
	}
	if c.applied != nil {
		c.retry(http.MethodPut, "/stop", "", nil)
		c.node.Until(30*time.Second, "the connector is stopped", func() bool {
			s, ok := c.node.Status()
			phase := s.Connectors()[c.name].Phase
			return ok && (phase == "" || phase == "stopped")
		})
	}
	if code, body := c.node.Configure(c.name, props); code/100 != 2 {
		c.t.Fatalf("configure the connector: %d %s", code, body)
	}
	c.retry(http.MethodPut, "/resume", "", nil)
	c.applied = props
}

// catchUp waits until the binlog and all snapshots are published. It returns the reason for a stop, or "".
func (c *connector) catchUp() (stop string) {
	var part daemontest.Part
	passes := 0 // a snapshot can end between the response's two parts, so one pass is not enough
	wait.Within(stallTimeout, func() bool {
		var barrier struct {
			Reached   bool
			Snapshots []any
		}
		if c.call(http.MethodPost, "/barrier", `{"wait":true}`, &barrier) && barrier.Reached && len(barrier.Snapshots) == 0 {
			passes++
			return passes == 2
		}
		passes, part = 0, c.node.Part(c.name)
		return part.Phase == "failed" || !c.node.Running()
	})
	if passes == 2 {
		return ""
	}
	return fmt.Sprintf("the connector is in the phase %q: %s", part.Phase, part.Error)
}

// output identifies a topic in the REST API.
type output struct{ Table tableID }

type tableID struct{ DB, Name string }

type verifications struct {
	Running *struct{ Step string }
	Outputs []struct {
		Output                 output
		Outcome, Reason, Error string
		Time, Next             time.Time
		Queued                 bool
		Wait                   any
	}
}

type marks struct{ Marks, Unverified []mark }

func (l marks) all() []mark { return slices.Concat(l.Marks, l.Unverified) }

type mark struct {
	Output                           output
	Reason, Cause, Fix, Unverifiable string
	Time                             time.Time
	Obstacle                         any
	Steps                            []oracle.Step
}

func (m mark) needsOperator() bool { return m.Unverifiable != "" || m.Obstacle != nil }

// readReports returns what cdcd states about each topic. Every state other than "clean" belongs here.
func (c *connector) readReports() map[tableID]oracle.Report {
	var runs verifications
	var list marks
	c.retry(http.MethodGet, "/marks", "", &list)
	c.retry(http.MethodGet, "/verifications", "", &runs)
	reports := map[tableID]oracle.Report{}
	for _, m := range list.all() {
		r := reports[m.Output.Table]
		r.Doubts, r.Remedies = append(r.Doubts, m.Reason+": "+m.Cause), append(r.Remedies, oracle.Remedy{Steps: m.Steps, Command: m.Fix})
		r.NeedsOperator = r.NeedsOperator || m.needsOperator()
		r.AwaitsKey = r.AwaitsKey || (len(m.Steps) > 0 && strings.HasPrefix(m.Steps[0].Text, "Make the change") && strings.Contains(m.Cause, "add a primary key"))
		reports[m.Output.Table] = r
	}
	for _, v := range runs.Outputs {
		r := reports[v.Output.Table]
		r.LastResult = strings.TrimSpace("last result: " + v.Outcome + " " + v.Reason + v.Error)
		if v.Wait != nil {
			r.NeedsOperator, r.Remedies = true, []oracle.Remedy{{Command: "cdcd marks approve " + c.name}}
		}
		reports[v.Output.Table] = r
	}
	return reports
}

// requestRepairs starts the automatic verifications and repairs without their delay. The requests do not ask
// for a repair, so the daemon decides as it would by itself.
func (c *connector) requestRepairs() {
	c.retry(http.MethodPost, "/verifications", `{"marked":true}`, nil)
	// The list can still contain a table that an edit has just excluded, which a request must not name.
	c.node.Until(30*time.Second, "the unverified tables are requested", func() bool {
		var list marks
		var tables []string
		c.retry(http.MethodGet, "/marks", "", &list)
		for _, m := range list.Unverified {
			if !m.needsOperator() {
				tables = append(tables, m.Output.Table.DB+"."+m.Output.Table.Name)
			}
		}
		body, err := json.Marshal(map[string][]string{"tables": tables})
		must(c.t, err)
		return tables == nil || c.call(http.MethodPost, "/verifications", string(body), nil)
	})
}

// awaitPlans waits until the daemon has planned a run for each new mark, which it does periodically. The checks
// report what a timeout leaves undone.
func (c *connector) awaitPlans() {
	wait.Within(10*time.Second, func() bool {
		var list marks
		var runs verifications
		if !c.call(http.MethodGet, "/marks", "", &list) || !c.call(http.MethodGet, "/verifications", "", &runs) {
			return false
		}
		for _, m := range list.all() {
			isPlanned := m.needsOperator()
			for _, v := range runs.Outputs {
				isPlanned = isPlanned || (v.Output == m.Output && (v.Queued || v.Wait != nil || v.Time.After(m.Time)))
			}
			if !isPlanned {
				return false
			}
		}
		return true
	})
}

// awaitFirstRepair returns when a run is about to write, or after a short time.
func (c *connector) awaitFirstRepair() {
	wait.Within(time.Second, func() bool {
		var runs verifications
		return c.call(http.MethodGet, "/verifications", "", &runs) && runs.Running != nil && runs.Running.Step == "repairing"
	})
}

// awaitRepairs waits until no verification runs or is planned, apart from those after an output's first
// retry. The checks report what a timeout leaves undone.
func (c *connector) awaitRepairs() {
	const firstRetry = 12 * time.Second // at most
	began := time.Now()
	wait.Within(wait.Timeout, func() bool {
		var runs verifications
		idle := c.call(http.MethodGet, "/verifications", "", &runs) && runs.Running == nil
		for _, v := range runs.Outputs {
			hasRun := v.Error != "" || v.Time.After(began)
			idle = idle && (!v.Queued || (hasRun && v.Next.After(time.Now().Add(firstRetry))))
		}
		return idle
	})
}

// runCommand runs a printed command, and confirms it. Only its effect is checked, because one
// exit code covers all families.
func (c *connector) runCommand(command string) {
	args := splitWords(command)[1:]
	if slices.Contains(args, "--repair") || args[1] == "approve" {
		args = append(args, "--yes")
	}
	for range 2 {
		out, err := c.node.Command(args...)
		_, _ = fmt.Fprintf(&c.node.Log, "$ %s: %v\n%s", command, err, out)
		// The daemon's own verification can overlap the command, which then asks for a second run.
		// Release 0.4 says "marked again".
		if !strings.Contains(out, "marked after the verification began") && !strings.Contains(out, "marked again after the verification began") {
			return
		}
	}
}

// splitWords splits a command as a shell does, if it uses only single quotes and backslashes.
func splitWords(command string) []string {
	words, quoted, escaped := []string{""}, false, false
	for _, r := range command {
		switch {
		case r == '\'' && !escaped:
			quoted = !quoted
		case r == '\\' && !escaped && !quoted:
			escaped = true
		case r == ' ' && !escaped && !quoted:
			words = append(words, "")
		default:
			words[len(words)-1] += string(r)
			escaped = false
		}
	}
	return words
}

// ignoresHarmfulDDL reports whether cdcd is built without the marks for DDL.
func ignoresHarmfulDDL() bool { return os.Getenv("CDCD_IGNORE_HARMFUL_DDL") != "" }
