package released_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/released"
)

// reader is somebody who does what the documents show.
type reader struct {
	t       *testing.T
	release released.Release // whose examples it runs
	server  *mysqltest.Server
	dir     string // where cdcd.yaml is
	http    string // what http.listen says
	// meant are what the documents say and what it stands for here, in turns: hosts, ports,
	// folders.
	meant   []string
	started []*follower
}

// follower is a command that goes on until it is told to end.
type follower struct {
	line    string
	process *machine.Process
	cmd     *exec.Cmd
	out     daemontest.Log
}

// newReader has cdcd at hand as cdcd and as bin/cdcd.
func newReader(t *testing.T, release released.Release, server *mysqltest.Server, binary string) *reader {
	t.Helper()
	dir := t.TempDir()
	bin := filepath.Join(dir, "bin")
	if err := errors.Join(os.Mkdir(bin, 0o755), os.Symlink(binary, filepath.Join(bin, "cdcd"))); err != nil {
		t.Fatal(err)
	}
	return &reader{t: t, release: release, server: server, dir: dir}
}

// means says what stands for something else in the documents.
func (r *reader) means(pairs ...string) { r.meant = append(r.meant, pairs...) }

// text is a file of the documents, with what it stands for here.
func (r *reader) text(name string) string {
	r.t.Helper()
	text, err := os.ReadFile(fixturePath(r.release, "docs/"+name))
	if err != nil {
		r.t.Fatal(err)
	}
	return strings.NewReplacer(r.meant...).Replace(string(text))
}

// copies writes a file of the documents to a place in the reader's folder.
func (r *reader) copies(name, path string) {
	r.t.Helper()
	path = filepath.Join(r.dir, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(r.text(name)), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// does runs the examples of a file, one after the other. Each is
//
//	$ a command that ends
//	& a command that goes on, until end is called
//	mysql> a statement
//	GET /a/path, or another method, with what is sent
//
// and indented below it what it has to say. Lines with # say where the examples stand.
func (r *reader) does(name string) {
	r.t.Helper()
	var example string
	var says []string
	for line := range strings.Lines(r.text(name) + "#\n") {
		line = strings.TrimRight(line, "\n")
		if text, ok := strings.CutPrefix(line, "    "); ok {
			says = append(says, currentWording(text))
			continue
		}
		if example != "" {
			r.try(example, says)
		}
		example, says = line, nil
		if line == "" || strings.HasPrefix(line, "#") {
			example = ""
		}
	}
}

// end tells all commands to end that go on.
func (r *reader) end() {
	r.t.Helper()
	for _, f := range r.started {
		r.ends(f)
	}
	r.started = nil
}

// exampleTimeout limits one command of an example.
const exampleTimeout = 20 * time.Second

// try runs one example. It repeats a read-only example until the output contains every string.
func (r *reader) try(example string, want []string) {
	r.t.Helper()
	run, readOnly := r.runner(example)
	var out, missing string
	var ok bool
	wait.Within(wait.Timeout, func() bool {
		out, ok = run()
		missing = lacking(out, want)
		return (ok && missing == "") || !readOnly
	})
	if !ok || missing != "" {
		r.t.Fatalf("%s\nfailed, or did not print %q:\n%s", example, missing, out)
	}
}

// runner returns what runs an example, and whether it changes nothing.
func (r *reader) runner(example string) (run func() (out string, ok bool), looks bool) {
	r.t.Helper()
	kind, line, _ := strings.Cut(example, " ")
	switch kind {
	case "$":
		for _, verb := range []string{" status", " list", " show", "curl ", "cat ", " ls ", " verify "} {
			looks = looks || strings.Contains(line, verb)
		}
		return func() (string, bool) { return r.command(line) }, looks
	case "mysql>":
		return func() (string, bool) { r.server.Exec(r.t, line); return "", true }, false
	case "&":
		f := r.start(line)
		return func() (string, bool) { return f.out.String(), true }, true
	}
	return func() (string, bool) { return r.request(kind, line) }, kind == http.MethodGet
}

// currentWording translates output that a release documented to the wording of this tree.
func currentWording(text string) string {
	if recording() != "" { // the release's own binary is running
		return text
	}
	return strings.NewReplacer(
		"goes on", "resumes after",
		"begins as at a first start", "follows snapshot.mode, like a new connector",
	).Replace(text)
}

func lacking(out string, says []string) string {
	for _, text := range says {
		if !strings.Contains(out, text) {
			return text
		}
	}
	return ""
}

// shell is a line as a shell runs it.
func (r *reader) shell(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir, cmd.Env = r.dir, append(os.Environ(), "PATH="+filepath.Join(r.dir, "bin")+":"+os.Getenv("PATH"), "CDCD_PASSWORD=choose-one")
	return cmd
}

// command runs a line; who is asked for the connector's name types it.
func (r *reader) command(line string) (out string, ok bool) {
	ctx, cancel := context.WithTimeout(r.t.Context(), exampleTimeout)
	defer cancel()
	cmd := r.shell(ctx, line)
	cmd.Stdin = strings.NewReader("shop\n")
	text, err := cmd.CombinedOutput()
	return string(text), err == nil
}

// start runs a line beside the following ones.
func (r *reader) start(line string) *follower {
	r.t.Helper()
	f := &follower{line: line, cmd: r.shell(context.WithoutCancel(r.t.Context()), "exec "+line)} // whoever is told to end is cdcd
	f.cmd.Stdout, f.cmd.Stderr = &f.out, &f.out
	var err error
	if f.process, err = machine.Start(f.cmd); err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() {
		f.process.Kill()
		f.out.ReportCrash(r.t)
		if r.t.Failed() {
			r.t.Logf("%s\nhas printed:\n%s", line, f.out.Tail(4<<10))
		}
	})
	r.started = append(r.started, f)
	return f
}

// ends tells a command to end, which it has to do in order.
func (r *reader) ends(f *follower) {
	r.t.Helper()
	if err := syscall.Kill(f.process.PID(), syscall.SIGTERM); err != nil {
		r.t.Fatalf("%s\nhas ended: %v", f.line, err)
	}
	<-f.process.Done()
	if code := f.cmd.ProcessState.ExitCode(); code != 0 {
		r.t.Errorf("%s\nends with code %d", f.line, code)
	}
}

// request sends what is behind a path. The answer begins with its code.
func (r *reader) request(method, line string) (out string, ok bool) {
	r.t.Helper()
	path, body, _ := strings.Cut(line, " ")
	ctx, cancel := context.WithTimeout(r.t.Context(), exampleTimeout)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, method, "http://"+r.http+path, strings.NewReader(body))
	if err != nil {
		r.t.Fatal(err)
	}
	if body != "" && r.release != released.V01 { // release 0.1 needed no content type
		q.Header.Set("Content-Type", "application/json")
	}
	a, err := http.DefaultClient.Do(q)
	if err != nil {
		return err.Error(), false
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	return a.Status + "\n" + string(text), err == nil
}
