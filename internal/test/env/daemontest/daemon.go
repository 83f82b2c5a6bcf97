package daemontest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/wait"
)

// Config configures a daemon.
type Config struct {
	Binary     string                       // path of cdcd; defaults to the result of [Binary]
	Kafka      string                       // bootstrap.servers
	Pulsar     map[string]string            // the pulsar section; without Kafka, the node is Pulsar-only
	Connectors map[string]map[string]string // properties, keyed by connector name

	Node        string            // node.id; defaults to n1
	Listen      string            // cluster.listen; defaults to a free address
	Peers       map[string]string // addresses, keyed by node ID; nil for a single node
	Cluster     map[string]string // additional settings for the cluster section of cdcd.yaml
	Environment []string          // NAME=value pairs to add to the test's environment

	// CountKills makes each call of Kill count towards cdcd's crash loop detection. By default
	// Kill deletes cdcd's record of failed starts, so that a test can kill a starting process
	// any number of times.
	CountKills bool
}

// withDefaults returns c with defaults for the unset fields.
func (c Config) withDefaults(t testing.TB) Config {
	t.Helper()
	c.Node = cmp.Or(c.Node, "n1")
	if c.Listen == "" {
		c.Listen = Address(t)
	}
	if c.Peers == nil {
		c.Peers = map[string]string{c.Node: c.Listen}
	}
	return c
}

// formatYAML returns the content of cdcd.yaml.
func (c Config) formatYAML(http string) string {
	section := "name: test, listen: " + strconv.Quote(c.Listen) + ", peers: {" + formatFlowMap(c.Peers) + "}"
	if len(c.Cluster) > 0 {
		section += ", " + formatFlowMap(c.Cluster)
	}
	sinks := ""
	if c.Kafka != "" || c.Pulsar == nil {
		sinks = fmt.Sprintf("kafka: {bootstrap.servers: %q}\n", c.Kafka)
	}
	if c.Pulsar != nil {
		sinks += "pulsar: {" + formatFlowMap(c.Pulsar) + "}\n"
	}
	return fmt.Sprintf(`node: {id: %q, data: ./data}
http: {listen: %q}
cluster: {%s}
%sconnectors: ./connectors.d
`, c.Node, http, section, sinks)
}

// formatFlowMap formats the entries of a one-line YAML map.
func formatFlowMap(m map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(m)) {
		pairs = append(pairs, fmt.Sprintf("%s: %q", name, m[name]))
	}
	return strings.Join(pairs, ", ")
}

// Daemon runs cdcd in a child process, with a data directory that survives restarts. Only one
// goroutine may start and stop it; the other methods may be called concurrently.
type Daemon struct {
	// Dir holds cdcd.yaml, connectors.d and data.
	Dir string
	// Log holds the daemon's output across all restarts.
	Log Log

	t       testing.TB
	binary  string
	environ []string
	http    string
	cmd     *exec.Cmd
	process *machine.Process // the latest process, which may have exited

	countKills bool
}

// New writes a daemon's configuration without starting it. The daemon is killed when the test
// ends. If the test failed, the cleanup prints the end of the daemon's log and its failing
// readiness checks.
func New(t testing.TB, c Config) *Daemon {
	t.Helper()
	c = c.withDefaults(t)
	d := &Daemon{t: t, Dir: t.TempDir(), binary: c.Binary, environ: c.Environment, countKills: c.CountKills, http: Address(t)}
	d.Write("cdcd.yaml", c.formatYAML(d.http))
	if err := os.MkdirAll(filepath.Join(d.Dir, "connectors.d"), 0o755); err != nil { // cdcd requires this directory even if it is empty
		t.Fatal(err)
	}
	for name, props := range c.Connectors {
		d.Connector(name, props)
	}
	t.Cleanup(func() {
		if t.Failed() && d.process != nil && d.Running() {
			if s, _ := d.Status(); len(s.Reasons) > 0 {
				t.Logf("not ready in cdcd %s: %q", c.Node, s.Reasons)
			}
		}
		d.Kill()
		d.Log.ReportCrash(t)
		if t.Failed() {
			t.Logf("log of cdcd %s:\n%s", c.Node, d.Log.Tail(8<<10))
		}
	})
	return d
}

// Address reserves a loopback host:port for the duration of the test.
func Address(t testing.TB) string {
	t.Helper()
	p, err := machine.ReservePort()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Release() })
	return p.Addr()
}

// Connector writes a connector's configuration to connectors.d, where cdcd reads it at its next
// start.
func (d *Daemon) Connector(name string, props map[string]string) {
	d.t.Helper()
	text, err := json.Marshal(map[string]any{"name": name, "config": props})
	if err != nil {
		d.t.Fatal(err)
	}
	d.Write("connectors.d/"+name+".json", string(text))
}

// Write writes a file in Dir.
func (d *Daemon) Write(name, text string) {
	d.t.Helper()
	path := filepath.Join(d.Dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		d.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

// Size returns the total size in bytes of the files under a path in Dir, or under Dir itself if
// no path is given.
func (d *Daemon) Size(path ...string) (bytes int64) {
	d.t.Helper()
	err := filepath.WalkDir(filepath.Join(append([]string{d.Dir}, path...)...), func(_ string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err == nil {
			bytes += info.Size()
		}
		return err
	})
	if err != nil {
		d.t.Fatal(err)
	}
	return bytes
}

// Read reads a file in Dir.
func (d *Daemon) Read(name string) string {
	d.t.Helper()
	text, err := os.ReadFile(filepath.Join(d.Dir, name))
	if err != nil {
		d.t.Fatal(err)
	}
	return string(text)
}

// Start starts the daemon without waiting for it to become ready.
func (d *Daemon) Start() {
	d.t.Helper()
	d.cmd = d.newCommand(context.WithoutCancel(d.t.Context()), "run")
	d.cmd.Stdout, d.cmd.Stderr = &d.Log, &d.Log
	var err error
	if d.process, err = machine.Start(d.cmd); err != nil {
		d.t.Fatal(err)
	}
}

// Use sets the binary for the next start, to test an upgrade or a rollback. "" selects
// [Binary].
func (d *Daemon) Use(binary string) { d.binary = binary }

// CommandOfThisRelease is like CommandWithin, but ignores [Daemon.Use].
func (d *Daemon) CommandOfThisRelease(timeout time.Duration, args ...string) (out string, err error) {
	d.t.Helper()
	defer d.Use(d.binary)
	d.Use("")
	return d.CommandWithin(timeout, args...)
}

// newCommand returns a cdcd command with args and the daemon's configuration.
func (d *Daemon) newCommand(ctx context.Context, args ...string) *exec.Cmd {
	d.t.Helper()
	path := d.binary
	if path == "" {
		var err error
		if path, err = Binary(); err != nil {
			d.t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(ctx, path, append(args, "--config", filepath.Join(d.Dir, "cdcd.yaml"))...)
	cmd.Env = append(append(os.Environ(), d.environ...), "AWS_EC2_METADATA_DISABLED=true")
	return cmd
}

// Command runs cdcd with args and the daemon's configuration, and returns its output. Its
// timeout only detects a hang.
func (d *Daemon) Command(args ...string) (out string, err error) {
	d.t.Helper()
	return d.CommandWithin(wait.Timeout, args...)
}

// CommandWithin is like Command, with the given timeout.
func (d *Daemon) CommandWithin(timeout time.Duration, args ...string) (out string, err error) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(d.t.Context()), timeout)
	defer cancel()
	text, err := d.newCommand(ctx, args...).CombinedOutput()
	return string(text), err
}

// Kill sends SIGKILL and waits for the process to exit.
func (d *Daemon) Kill() {
	if d.process == nil {
		return
	}
	d.process.Kill()
	if !d.countKills {
		_ = os.Remove(filepath.Join(d.Dir, "data", "starts.json")) // the files may not exist
		_ = os.Remove(filepath.Join(d.Dir, "data", "archiver-starts.json"))
	}
}

// StopTimeout is the time after SIGTERM at which a process is considered hung. It is not a
// performance requirement.
const StopTimeout = 2 * time.Minute

// Stop sends SIGTERM and returns the exit code and how long the process took to exit. A hung
// process is killed, and fails the test.
func (d *Daemon) Stop() (code int, took time.Duration) {
	d.t.Helper()
	began := time.Now()
	d.Signal(syscall.SIGTERM)
	select {
	case <-d.process.Done():
	case <-time.After(StopTimeout):
		d.t.Errorf("cdcd is still running %s after SIGTERM", StopTimeout)
		d.Kill()
	}
	return d.ExitCode(), time.Since(began) //nolint:forbidigo // callers only report the duration
}

// Signal sends the running process a signal.
func (d *Daemon) Signal(s syscall.Signal) {
	d.t.Helper()
	if err := syscall.Kill(d.PID(), s); err != nil {
		d.t.Fatal(err)
	}
}

// PID is the process id.
func (d *Daemon) PID() int { return d.process.PID() }

// Done returns a channel that is closed when the process exits, or nil if it was never started.
func (d *Daemon) Done() <-chan struct{} {
	if d.process == nil {
		return nil
	}
	return d.process.Done()
}

// Running reports whether the process has not exited.
func (d *Daemon) Running() bool {
	select {
	case <-d.Done():
		return false
	default:
		return true
	}
}

// ExitCode returns the exit code. The process must have exited.
func (d *Daemon) ExitCode() int { return d.cmd.ProcessState.ExitCode() }
