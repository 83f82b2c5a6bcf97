package connecttest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

// Status is the status of a connector's task.
type Status struct {
	State string // RUNNING, FAILED, …; "" while there is no task
	Trace string // stack trace of a failed task
}

// URL returns the base URL of the worker's REST API.
func (w *Worker) URL() string { return "http://" + w.port.Addr() }

// Create creates a connector and waits until its task runs, or has failed.
func (w *Worker) Create(name string, props map[string]string) {
	w.t.Helper()
	if err := w.Submit(name, props); err != nil {
		w.t.Fatal(err)
	}
	w.waitForTask(name)
}

// Submit creates a connector without waiting for its task. It returns an error if the worker
// rejects the request.
func (w *Worker) Submit(name string, props map[string]string) error {
	return w.sendRequest(http.MethodPost, "/connectors", map[string]any{"name": name, "config": props}, nil)
}

// CreateAt is like Create, but the connector resumes from the given Debezium source offset.
func (w *Worker) CreateAt(name string, props map[string]string, offset map[string]any) {
	w.t.Helper()
	entry := map[string]any{"partition": map[string]string{"server": props["topic.prefix"]}, "offset": offset}
	for _, r := range []struct {
		method, path string
		body         map[string]any
	}{
		{http.MethodPost, "/connectors", map[string]any{"name": name, "config": props, "initial_state": "STOPPED"}},
		{http.MethodPatch, "/connectors/" + name + "/offsets", map[string]any{"offsets": []any{entry}}},
		{http.MethodPut, "/connectors/" + name + "/resume", nil},
	} {
		if err := w.sendRequest(r.method, r.path, r.body, nil); err != nil {
			w.t.Fatal(err)
		}
	}
	w.waitForTask(name)
}

// waitForTask waits until the task of a connector runs, or has failed.
func (w *Worker) waitForTask(name string) {
	w.t.Helper()
	w.waitUntil("the task of "+name+" runs", 2*time.Minute, func() bool {
		s := w.Status(name)
		return s.State == "RUNNING" || s.State == "FAILED"
	})
}

// Status returns the status of a connector's task, or the zero Status if the worker is busy.
func (w *Worker) Status(name string) Status {
	var s struct {
		Tasks []struct{ State, Trace string }
	}
	if err := w.get("/connectors/"+name+"/status", &s); err != nil || len(s.Tasks) == 0 {
		return Status{}
	}
	return Status{State: s.Tasks[0].State, Trace: s.Tasks[0].Trace}
}

// CommittedPosition returns the binlog file and position of a connector's committed offset. Kafka
// has acknowledged every record up to it. The file is "" if there is no offset or no response.
func (w *Worker) CommittedPosition(name string) (file string, pos int) {
	var response struct {
		Offsets []struct {
			Offset struct {
				File string
				Pos  int
			}
		}
	}
	if err := w.get("/connectors/"+name+"/offsets", &response); err != nil || len(response.Offsets) == 0 {
		return "", 0
	}
	return response.Offsets[0].Offset.File, response.Offsets[0].Offset.Pos
}

// Delete deletes a connector.
func (w *Worker) Delete(name string) {
	w.t.Helper()
	if err := w.sendRequest(http.MethodDelete, "/connectors/"+name, nil, nil); err != nil {
		w.t.Error(err)
	}
}

func (w *Worker) get(path string, into any) error {
	return w.sendRequest(http.MethodGet, path, nil, into)
}

func (w *Worker) sendRequest(method, path string, body, into any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 90*time.Second)
	defer cancel()
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, method, w.URL()+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s %s: %s: %.2000s", method, path, resp.Status, answer)
	}
	if into == nil {
		return nil
	}
	return json.Unmarshal(answer, into)
}
