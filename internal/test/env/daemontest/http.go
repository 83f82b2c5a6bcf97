package daemontest

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/wait"
)

// Attach returns a Daemon for a process that is managed elsewhere. Only the methods that send
// HTTP requests may be used.
func Attach(t testing.TB, address string) *Daemon {
	t.Helper()
	return &Daemon{t: t, http: address}
}

// Get sends a GET request. The status code is 0 if the daemon does not respond.
func (d *Daemon) Get(path string) (code int, body string) { return d.Do(http.MethodGet, path) }

// Do sends a request without a body. The status code is 0 if the daemon does not respond.
func (d *Daemon) Do(method, path string) (code int, body string) {
	return d.sendRequest(method, path, http.NoBody, 15*time.Second)
}

// Post sends a POST request. The status code is 0 if the daemon does not respond.
func (d *Daemon) Post(path, text string) (code int, body string) {
	return d.Send(http.MethodPost, path, text)
}

// Send sends a request with a body. The status code is 0 if the daemon does not respond.
func (d *Daemon) Send(method, path, text string) (code int, body string) {
	return d.sendRequest(method, path, strings.NewReader(text), 15*time.Second)
}

// HTTP returns the host:port of the daemon's HTTP API.
func (d *Daemon) HTTP() string { return d.http }

// Configure sets a connector's configuration through the HTTP API. The status code is 0 if the
// daemon does not respond.
func (d *Daemon) Configure(connector string, props map[string]string) (code int, body string) {
	d.t.Helper()
	text, err := json.Marshal(props)
	if err != nil {
		d.t.Fatal(err)
	}
	return d.sendRequest(http.MethodPut, "/connectors/"+connector+"/config", bytes.NewReader(text), 15*time.Second)
}

func (d *Daemon) sendRequest(method, path string, payload io.Reader, limit time.Duration) (code int, body string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(d.t.Context()), limit)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://"+d.http+path, payload)
	if err != nil {
		d.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, ""
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text)
}

// Metric returns the first sample of a labeled metric, or 0 if there is none.
func (d *Daemon) Metric(name string) float64 {
	_, body := d.Get("/metrics")
	m := regexp.MustCompile(`(?m)^` + name + `\{[^}]*\} (\S+)$`).FindStringSubmatch(body)
	if m == nil {
		return 0
	}
	n, _ := strconv.ParseFloat(m[1], 64) // a Prometheus sample is always a number
	return n
}

// Ready waits until /readyz succeeds.
func (d *Daemon) Ready() {
	d.t.Helper()
	d.Until(30*time.Second, "ready", func() bool {
		code, _ := d.Get("/readyz")
		return code == http.StatusOK
	})
}

// Logs waits until the log contains text.
func (d *Daemon) Logs(text string) {
	d.t.Helper()
	d.Until(30*time.Second, "logged: "+text, func() bool { return strings.Contains(d.Log.String(), text) })
}

// Until polls cond until it is true. It fails the test if the process exits first or the wait
// times out; see the function [Until].
func (d *Daemon) Until(limit time.Duration, description string, cond func() bool) {
	d.t.Helper()
	Until(d.t, limit, description, d.Done(), cond)
}

// timeoutFactor extends timeouts to allow for a busy machine.
const timeoutFactor = 4

// Until polls cond until it is true. It fails the test if the channel is closed first, or after
// a timeout of limit*timeoutFactor. Choose a limit that suits an idle machine.
//
// internal/test/runtests recognizes flaky tests by the timeout message, which includes the
// description. Take care when changing either.
func Until(t testing.TB, limit time.Duration, description string, ended <-chan struct{}, cond func() bool) {
	t.Helper()
	wait.UntilAlive(t, limit*timeoutFactor, description, ended, cond)
}
