package registrytest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// startTimeout limits the wait for the registry's first response.
const startTimeout = 3 * time.Minute

// Registry is a local schema registry. It uses Confluent's default compatibility level,
// BACKWARD. Only one goroutine may stop and start it; the other methods may be called
// concurrently.
type Registry struct {
	program string
	flags   []string // JVM options
	dir     *machine.Dir
	port    *machine.Port
	process *machine.Process // the latest process, which may have exited
}

// Start starts a registry and stops it when the test ends. It skips the test if the registry is
// unavailable.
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
		t.Skipf("cannot run a schema registry: %v", err)
	}
	if err != nil {
		t.Fatalf("start the schema registry: %v", err)
	}
	return r
}

func (r *Registry) open(ctx context.Context) error {
	server, err := serverItem().Get(ctx)
	if err != nil {
		return err
	}
	classes, err := classArchiveItem(server).Get(ctx)
	if err != nil {
		return err
	}
	r.program, r.flags = server.Dir, []string{"-XX:SharedArchiveFile=" + archivePath(classes.Dir)}
	if err := r.reserveResources(); err != nil {
		return err
	}
	if err := r.startProcess(ctx); err != nil {
		return err
	}
	fetch.Announce("registrytest: %s, on this machine at %s", server.Got, r.port.Addr())
	_, err = r.Ask(ctx, http.MethodPut, "/config", `{"compatibility": "BACKWARD"}`)
	return err
}

func (r *Registry) reserveResources() (err error) {
	if r.dir, err = machine.TempDir(); err != nil {
		return err
	}
	r.port, err = machine.ReservePort()
	return err
}

// startProcess starts the registry and waits until it responds. ctx limits only the wait, not
// the lifetime of the process.
func (r *Registry) startProcess(ctx context.Context) error {
	cmd := serverCommand(r.program, r.flags, r.port, filepath.Join(r.dir.Path, "data"))
	var err error
	if r.process, err = machine.StartLogged(cmd, r.logFile()); err != nil {
		return err
	}
	return r.waitUntilReady(ctx)
}

func (r *Registry) waitUntilReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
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
			err = errors.New("the process exited")
		case <-ctx.Done():
		}
		return fmt.Errorf("wait for the schema registry at %s: %w\n%s", r.port.Addr(), err, machine.LogTail(r.logFile()))
	}
}

func (r *Registry) logFile() string { return filepath.Join(r.dir.Path, "log") }

// Addr returns the registry's host:port.
func (r *Registry) Addr() string { return r.port.Addr() }

// Base paths of the registry's APIs.
const (
	Confluent = "/apis/ccompat/v6"
	Apicurio  = "/apis/registry/v2"
)

// URL returns the URL of the Confluent API, for schema.registry.url.
func (r *Registry) URL() string { return "http://" + r.Addr() + Confluent }

// Native returns the URL of the Apicurio API, for apicurio.registry.url.
func (r *Registry) Native() string { return "http://" + r.Addr() + Apicurio }

// Kill stops the process with SIGKILL. The data is kept for Resume.
func (r *Registry) Kill() { r.process.Kill() }

// Resume restarts the registry after Kill and waits until it responds.
func (r *Registry) Resume(ctx context.Context) error { return r.startProcess(ctx) }

// Ask sends a request to the Confluent API and returns the response body. A status other than
// 2xx is an error.
func (r *Registry) Ask(ctx context.Context, method, path, body string) (string, error) {
	return r.sendRequest(ctx, method, Confluent+path, body)
}

func (r *Registry) sendRequest(ctx context.Context, method, path, body string) (string, error) {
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

// Relax disables the compatibility check for a subject. It uses the Apicurio API, because this
// server's Confluent API treats NONE as "use the global setting".
func (r *Registry) Relax(ctx context.Context, subject string) error {
	_, err := r.sendRequest(ctx, http.MethodPost, Apicurio+"/groups/default/artifacts/"+url.PathEscape(subject)+"/rules",
		`{"type": "COMPATIBILITY", "config": "NONE"}`)
	return err
}

// Schema returns the schema with the given ID.
func (r *Registry) Schema(ctx context.Context, id int64) (string, error) {
	answer, err := r.Ask(ctx, http.MethodGet, fmt.Sprintf("/schemas/ids/%d", id), "")
	if err != nil {
		return "", err
	}
	var schema struct{ Schema string }
	err = json.Unmarshal([]byte(answer), &schema)
	return schema.Schema, err
}

// close stops a registry, which may be only partly initialized.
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
