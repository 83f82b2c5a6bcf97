package promtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"cdcd/internal/test/env/machine"
)

// Server is a Prometheus server on the loopback address.
type Server struct {
	t    testing.TB
	addr string
}

// Start runs a server with the given prometheus.yml until the test ends. It does not wait for
// the server, so the first requests may fail.
func Start(t testing.TB, config string) *Server {
	t.Helper()
	port, err := machine.ReservePort()
	must(t, err)
	t.Cleanup(func() { must(t, port.Release()) })
	dir := t.TempDir()
	file, log := filepath.Join(dir, "prometheus.yml"), filepath.Join(dir, "log")
	must(t, os.WriteFile(file, []byte(config), 0o600))
	process, err := machine.StartLogged(command(t, "prometheus",
		"--config.file", file, "--storage.tsdb.path", filepath.Join(dir, "data"), "--web.listen-address", port.Addr()), log)
	must(t, err)
	t.Cleanup(func() {
		process.Kill()
		if t.Failed() {
			t.Logf("log of Prometheus:\n%s", machine.LogTail(log))
		}
	})
	return &Server{t: t, addr: port.Addr()}
}

// Sample is the current value of a series.
type Sample struct {
	Labels map[string]string
	Value  float64
}

// Query evaluates an expression that returns an instant vector.
func (s *Server) Query(expr string) ([]Sample, error) {
	var data struct {
		Result []struct {
			Metric map[string]string
			Value  [2]any // the time, and the value as a string
		}
	}
	if err := s.Get("query", url.Values{"query": {expr}}, &data); err != nil {
		return nil, err
	}
	samples := make([]Sample, len(data.Result))
	for i, r := range data.Result {
		value, err := strconv.ParseFloat(fmt.Sprint(r.Value[1]), 64)
		if err != nil {
			return nil, err
		}
		samples[i] = Sample{r.Metric, value}
	}
	return samples, nil
}

// Get requests a path under /api/v1, and decodes the response's "data" field into data.
func (s *Server) Get(path string, params url.Values, data any) error {
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, "http://"+s.addr+"/api/v1/"+path+"?"+params.Encode(), http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body := struct {
		Error string
		Data  any
	}{Data: data}
	err = json.NewDecoder(resp.Body).Decode(&body)
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s", path, resp.Status, body.Error)
	}
	return err
}
