package connect

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// Kafka Connect's states of connectors and tasks. Do not add states: Connect clients would not
// recognize them.
const (
	running    = "RUNNING"
	failed     = "FAILED"
	paused     = "PAUSED"
	stopped    = "STOPPED"
	unassigned = "UNASSIGNED"
	restarting = "RESTARTING"
)

// status is the state of a connector and its single task.
type status struct {
	Name      string       `json:"name"`
	Connector workState    `json:"connector"`
	Tasks     []taskStatus `json:"tasks"`
	Type      string       `json:"type"`
}

type workState struct {
	State   string `json:"state"`
	Worker  string `json:"worker_id"`
	Version string `json:"version"`
}

type taskStatus struct {
	ID int `json:"id"`
	workState

	Trace string `json:"trace,omitempty"` // the error message, if the task failed
}

// hasTask reports whether the connector's task is running or paused.
func (c Connector) hasTask() bool {
	return c.Target == offsets.Running || (c.Target == offsets.Paused && !c.Rested)
}

// statusOf converts a connector's state to Kafka Connect's model, in which a connector stays
// RUNNING when its task fails. A connector that waits to retry also has a FAILED task. The
// worker id is the node id.
func statusOf(name, version string, c Connector) status {
	worker := cmp.Or(c.Node, c.Leader)
	at := func(state string) workState { return workState{state, worker, version} }
	s := status{Name: name, Connector: at(running), Tasks: []taskStatus{}, Type: "source"}
	task := taskStatus{workState: at(unassigned)}
	switch {
	case c.Target == offsets.Stopped:
		s.Connector.State = stopped
	case c.Target == offsets.Paused:
		s.Connector.State, task.State = paused, paused
	case c.Node == "":
		s.Connector.State = unassigned
	case c.Phase == connector.Running:
		task.State = running
	case c.Reason != "":
		task.State, task.Trace = failed, c.Reason+"\n"
	}
	if c.hasTask() {
		s.Tasks = append(s.Tasks, task)
	}
	return s
}

// versionReporter is a [Worker] that knows each connector's debezium.version. Implementing it
// is optional.
type versionReporter interface {
	// DebeziumVersion returns the Debezium version whose record format a connector reproduces.
	DebeziumVersion(name string) string
}

func (c rest) debeziumVersion(name string) string {
	if reporter, supported := c.Worker.(versionReporter); supported {
		return reporter.DebeziumVersion(name)
	}
	return config.DebeziumVersion
}

func (c rest) getStatus(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	s, err := c.loadStatus(r, name)
	return ok(s), asNotFound(err, noStatus, name)
}

func (c rest) loadStatus(r *http.Request, name string) (status, error) {
	all, err := c.Worker.States(r.Context())
	one, known := all[name]
	if err == nil && !known {
		err = offsets.ErrUnknownConnector
	}
	return statusOf(name, c.debeziumVersion(name), one), err
}

// parseTaskID returns the task number in the request path.
func parseTaskID(r *http.Request) (int, error) {
	n, err := strconv.ParseInt(r.PathValue("task"), 10, 32)
	if err != nil {
		return 0, statusProblem(http.StatusNotFound)
	}
	return int(n), nil
}

func (c rest) taskStatus(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	n, err := parseTaskID(r)
	if err != nil {
		return reply{}, err
	}
	s, err := c.loadStatus(r, name)
	switch {
	case err != nil && !errors.Is(err, offsets.ErrUnknownConnector):
		return reply{}, err
	case err != nil || n < 0 || n >= len(s.Tasks):
		return reply{}, newProblem(http.StatusNotFound, "No status found for task %s-%d", name, n)
	}
	return ok(s.Tasks[n]), nil
}

// listTasks responds with the configuration of the single task.
func (c rest) listTasks(r *http.Request) (reply, error) {
	name, s, at, err := c.lookUpConnector(r)
	if err != nil {
		return reply{}, err
	}
	type taskInfo struct {
		ID     taskID       `json:"id"`
		Config property.Map `json:"config"`
	}
	all := []taskInfo{}
	if at.hasTask() {
		config := c.visibleConfig(r, name, s.Config)
		class, _ := connectorClass(config["connector.class"])
		config["task.class"] = class + "Task"
		all = append(all, taskInfo{taskID{name, 0}, config})
	}
	return ok(all), nil
}

// setTarget returns an endpoint that sets a connector's target state, and responds with code.
func (c rest) setTarget(t offsets.Target, code int) endpoint {
	return func(r *http.Request) (reply, error) {
		name := r.PathValue("name")
		return reply{code: code}, asNotFound(c.Worker.SetTarget(r.Context(), name, t), unknownOnStateChange, name)
	}
}

// restart restarts the task if includeTasks is set. Otherwise it does nothing, because a cdcd
// connector has no state apart from its task.
func (c rest) restart(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	s, err := c.loadStatus(r, name)
	if err != nil {
		return reply{}, asNotFound(err, unknownOnRestart, name)
	}
	isSet := func(option string) bool { return strings.EqualFold(r.URL.Query().Get(option), "true") }
	tasks, onlyFailed := isSet("includeTasks"), isSet("onlyFailed")
	if !tasks && !onlyFailed {
		return reply{code: http.StatusNoContent}, nil
	}
	if !onlyFailed && s.Connector.State == running {
		s.Connector.State = restarting
	}
	for i, task := range s.Tasks {
		if tasks && task.State != paused && (!onlyFailed || task.State == failed) {
			s.Tasks[i].State = restarting
			err = c.Worker.Restart(r.Context(), name)
		}
	}
	return reply{code: http.StatusAccepted, body: s}, err
}

func (c rest) restartTask(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	n, err := parseTaskID(r)
	if err != nil {
		return reply{}, err
	}
	s, err := c.loadStatus(r, name)
	switch {
	case err != nil:
		return reply{}, asNotFound(err, unknownOnRestart, name)
	case len(s.Tasks) == 0:
		return reply{}, newProblem(http.StatusConflict, "Connector %s has no task because it is %s; resume it first", name, strings.ToLower(s.Connector.State))
	case n != 0:
		return reply{}, newProblem(http.StatusNotFound, "Unknown task: %s-%d", name, n)
	}
	return reply{code: http.StatusNoContent}, c.Worker.Restart(r.Context(), name)
}

// listTopics responds with the topics that a connector has written to. The list is empty for an
// unknown connector.
func (c rest) listTopics(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	all, err := c.Worker.Settings(r.Context(), name)
	type topics struct {
		Topics []string `json:"topics"`
	}
	return ok(map[string]topics{name: {append([]string{}, all[name].Topics...)}}), err
}

func (c rest) resetTopics(r *http.Request) (reply, error) {
	err := c.Worker.ForgetTopics(r.Context(), r.PathValue("name"))
	if errors.Is(err, offsets.ErrUnknownConnector) {
		err = nil
	}
	return reply{code: http.StatusAccepted}, err
}
