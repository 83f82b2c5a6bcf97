package verifytest

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/verify"
)

// command is one run of cdcd verify. Its output may be read while it runs.
type command struct {
	*exec.Cmd

	t              *testing.T
	stdout, stderr daemontest.Log
	results        []*verify.Result // parsed by wait if --json is set
}

// command prepares cdcd verify with the daemon's configuration and the fixture's work directory.
func (f *fixture) command(args ...string) *command {
	f.t.Helper()
	binary, err := daemontest.Binary()
	check(f.t, err)
	args = append([]string{"verify", "--config", filepath.Join(f.Dir, "cdcd.yaml"), "--work-dir", f.workDir}, args...)
	c := &command{Cmd: exec.CommandContext(f.t.Context(), binary, args...), t: f.t}
	c.Stdout, c.Stderr = &c.stdout, &c.stderr
	return c
}

// verify runs cdcd verify --json to its end.
func (f *fixture) verify(args ...string) *command {
	f.t.Helper()
	return f.command(append(args, "--json")...).wait()
}

// wait starts the command if necessary, and waits until it exits.
func (c *command) wait() *command {
	c.t.Helper()
	if c.Process == nil {
		check(c.t, c.Start())
	}
	_ = c.Wait() // want checks the exit code
	if out := c.stdout.String(); out != "" && slices.Contains(c.Args, "--json") {
		var document struct{ Connectors []verify.Report }
		if err := json.Unmarshal([]byte(out), &document); err != nil {
			c.t.Fatalf("invalid report: %v\n%s", err, c.output())
		}
		for _, report := range document.Connectors {
			c.results = append(c.results, report.Results...)
		}
	}
	return c
}

func (c *command) output() string { return c.stdout.String() + c.stderr.String() }

// findings returns the sorted findings in the form "orders missing id=1".
func (c *command) findings() (all []string) {
	for _, r := range c.results {
		_, table, _ := strings.Cut(r.Table, ".")
		for _, finding := range r.Findings {
			all = append(all, table+" "+string(finding.Outcome)+" "+finding.Key)
		}
	}
	slices.Sort(all)
	return all
}

func (c *command) wantCode(code int) *command {
	c.t.Helper()
	if got := c.ProcessState.ExitCode(); got != code {
		c.t.Fatalf("%v: got exit code %d, want %d\n%s", c.Args[1:], got, code, c.output())
	}
	return c
}

// want requires the exit code and exactly these findings, in any order.
func (c *command) want(code int, findings ...string) *command {
	c.t.Helper()
	if got := c.wantCode(code).findings(); !slices.Equal(got, slices.Sorted(slices.Values(findings))) {
		c.t.Fatalf("%v: got findings %q, want %q\n%s", c.Args[1:], got, findings, c.output())
	}
	return c
}

// wantOutput requires each string on standard output or standard error.
func (c *command) wantOutput(parts ...string) *command {
	c.t.Helper()
	for _, part := range parts {
		if !strings.Contains(c.output(), part) {
			c.t.Fatalf("%v: the output lacks %q\n%s", c.Args[1:], part, c.output())
		}
	}
	return c
}
