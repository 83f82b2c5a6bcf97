package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
)

// program is the baseline program in the directory plain.
type program struct{ binary string }

// buildProgram builds the program in a subdirectory, and returns its path.
func buildProgram(t *testing.T, name string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), name)
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "cdcd/internal/test/suite/bench/"+name).CombinedOutput(); err != nil {
		t.Fatalf("build the program %s: %v\n%s", name, err, out)
	}
	return binary
}

func (p program) prepare(t *testing.T, r *rig, j job) runner {
	t.Helper()
	state := filepath.Join(t.TempDir(), "position.json")
	if !j.snapshot {
		at := r.position(t)
		text, err := json.Marshal(map[string]any{"Name": at.file, "Pos": at.offset})
		if err == nil {
			err = os.WriteFile(state, text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return newProcess(t, p.binary, "-host", r.server.Host, "-port", fmt.Sprint(r.server.Port), "-user", r.server.User,
		"-database", database, "-table", j.table, "-state", state, "-brokers", r.kafka.Bootstrap(), "-topic", j.topic())
}

func newProcess(t *testing.T, command ...string) *process {
	t.Helper()
	run := &process{t: t, command: command}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("log of %s:\n%s", filepath.Base(command[0]), run.log.Tail(2<<10))
		}
	})
	return run
}

// process is a run of a baseline program.
type process struct {
	*machine.Process // the last one, which may have ended

	t       *testing.T
	command []string
	log     daemontest.Log
}

func (p *process) start() {
	p.t.Helper()
	cmd := exec.Command(p.command[0], p.command[1:]...)
	cmd.Stderr = &p.log
	var err error
	if p.Process, err = machine.Start(cmd); err != nil {
		p.t.Fatal(err)
	}
}

func (p *process) used() time.Duration { return cpu(p.t, p.PID()) }

func (p *process) stop() {
	p.t.Helper()
	if err := p.Stop(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
}
