package registrytest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"
)

// patience is how long the registry may take until it answers.
const patience = 3 * time.Minute

// Registry is a schema registry that runs on this machine. It has Confluent's default: a
// schema must be able to read what was written with the one before (BACKWARD). One
// goroutine ends and starts it; the other methods may be called concurrently.
type Registry struct {
	program string
	flags   []string // of Java
	dir     *machine.Dir
	port    *machine.Port
	process *machine.Process // the last one, which may have ended
}

// Start starts a registry for one test and ends it with the test. The test is skipped
// where it cannot be had.
func Start(t testing.TB) *Registry {
	t.Helper()
	r := &Registry{}
	t.Cleanup(func() {
		if err := r.close(); err != nil {
			t.Errorf("close the schema registry: %v", err)
		}
	})
	err := r.open(t.Context())
	if errors.Is(err, fetch.ErrUnavailable) {
		t.Skipf("no schema registry here: %v", err)
	}
	if err != nil {
		t.Fatalf("start the schema registry: %v", err)
	}
	return r
}

func (r *Registry) open(ctx context.Context) error {
	server, err := program().Get(ctx)
	if err != nil {
		return err
	}
	quick, err := classes(server).Get(ctx)
	if err != nil {
		return err
	}
	r.program, r.flags = server.Dir, []string{"-XX:SharedArchiveFile=" + archive(quick.Dir)}
	if err := r.prepare(); err != nil {
		return err
	}
	if err := r.run(ctx); err != nil {
		return err
	}
	fetch.Announce("registrytest: %s, on this machine at %s", server.Got, r.port.Addr())
	_, err = r.Ask(ctx, http.MethodPut, "/config", `{"compatibility": "BACKWARD"}`)
	return err
}

func (r *Registry) prepare() (err error) {
	if r.dir, err = machine.TempDir(); err != nil {
		return err
	}
	r.port, err = machine.ReservePort()
	return err
}

// run starts the process and returns when it answers; ctx has no say in how long it lives.
func (r *Registry) run(ctx context.Context) error {
	log, err := os.OpenFile(r.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	cmd := command(r.program, r.flags, r.port, filepath.Join(r.dir.Path, "data"))
	cmd.Stdout, cmd.Stderr = log, log
	if r.process, err = machine.Start(cmd); err != nil {
		return err
	}
	return r.await(ctx)
}

func (r *Registry) await(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		_, err := r.Ask(ctx, http.MethodGet, "/subjects", "")
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
			continue
		case <-r.process.Done():
			err = errors.New("it has ended")
		case <-ctx.Done():
		}
		text, _ := os.ReadFile(r.logFile())
		return fmt.Errorf("wait for the schema registry at %s: %w\n%s", r.port.Addr(), err, text[max(0, len(text)-3000):])
	}
}

func (r *Registry) logFile() string { return filepath.Join(r.dir.Path, "log") }

// Addr is where the registry listens, host:port.
func (r *Registry) Addr() string { return r.port.Addr() }

// The paths of its APIs.
const (
	Confluent = "/apis/ccompat/v6"
	Apicurio  = "/apis/registry/v2"
)

// URL is where it has Confluent's API, as schema.registry.url wants it.
func (r *Registry) URL() string { return "http://" + r.Addr() + Confluent }

// Native is where it has Apicurio's API, as apicurio.registry.url wants it.
func (r *Registry) Native() string { return "http://" + r.Addr() + Apicurio }

// Kill ends the process as kill -9 does. Resume starts it again with what it had.
func (r *Registry) Kill() { r.process.Kill() }

// Resume starts the registry again after Kill, and returns when it answers.
func (r *Registry) Resume(ctx context.Context) error { return r.run(ctx) }

// Ask sends a request of Confluent's API, and returns the answer. What is refused is an
// error.
func (r *Registry) Ask(ctx context.Context, method, path, body string) (string, error) {
	return r.send(ctx, method, Confluent+path, body)
}

func (r *Registry) send(ctx context.Context, method, path, body string) (string, error) {
	q, err := http.NewRequestWithContext(ctx, method, "http://"+r.Addr()+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	q.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(q)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, answer)
	}
	return string(answer), err
}

// Relax has a subject take any change of its schema. Confluent's API cannot say it here:
// NONE means the setting of all subjects to it.
func (r *Registry) Relax(ctx context.Context, subject string) error {
	_, err := r.send(ctx, http.MethodPost, Apicurio+"/groups/default/artifacts/"+url.PathEscape(subject)+"/rules",
		`{"type": "COMPATIBILITY", "config": "NONE"}`)
	return err
}

// Schema returns the schema that has an id.
func (r *Registry) Schema(ctx context.Context, id int64) (string, error) {
	answer, err := r.Ask(ctx, http.MethodGet, fmt.Sprintf("/schemas/ids/%d", id), "")
	if err != nil {
		return "", err
	}
	var schema struct{ Schema string }
	err = json.Unmarshal([]byte(answer), &schema)
	return schema.Schema, err
}

// close ends a registry that may be half made.
func (r *Registry) close() error {
	if r.process != nil {
		r.process.Kill()
	}
	var err error
	if r.port != nil {
		err = r.port.Release()
	}
	if r.dir != nil {
		err = errors.Join(err, r.dir.Remove())
	}
	return err
}
