package clienttest

import (
	"context"
	"os/exec"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs a command to its end, with more environment, and returns what it printed.
func run(t *testing.T, cmd *exec.Cmd, env ...string) string {
	t.Helper()
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// start runs a command until the test ends.
func start(t *testing.T, cmd *exec.Cmd) (*machine.Process, *daemontest.Log) {
	t.Helper()
	log := &daemontest.Log{}
	cmd.Stdout, cmd.Stderr = log, log
	process, err := machine.Start(cmd)
	check(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Minute)
		defer cancel()
		if err := process.Stop(ctx); err != nil || t.Failed() {
			t.Logf("%s: %v\n%s", cmd.Path, err, log.Tail(2000))
		}
	})
	return process, log
}
