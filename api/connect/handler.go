package connect

import (
	"context"
	"net/http"
	"time"

	"go.uber.org/zap"

	"cdcd/api/access"
)

// patience is how long the cluster, or a connector's server, may take to answer, an
// election included.
const patience = 10 * time.Second

// serverTimeout limits a request that also logs in to a connector's server, or waits for a
// connector to stop. Its calls to the cluster have their own, shorter timeout.
const serverTimeout = 2 * patience

// Config is what the interface needs.
type Config struct {
	Worker  Worker
	Access  *access.Guard
	Loggers *Loggers // of this node
	// Commit is the release of cdcd.
	Commit string
	Logger *zap.Logger
}

// rest answers Kafka Connect's paths.
type rest struct{ Config }

// Register adds Kafka Connect's paths to a router.
func Register(t *Router, cfg Config) {
	c := rest{cfg}
	shows := func(path string, do answering) { t.add(http.MethodGet, path, true, c.shows(do)) }
	operates := func(method, path, what string, do answering) {
		t.add(method, path, true, c.changes(access.Operate, patience, what, do))
	}
	administers := func(method, path, what string, do answering) {
		t.add(method, path, true, c.changes(access.Administer, serverTimeout, what, do))
	}

	shows("/", c.root)
	shows("/health", c.health)
	shows("/connector-plugins", c.plugins)
	shows("/connector-plugins/{plugin}/config", c.pluginConfig)
	// It has this node log in wherever the configuration says.
	t.add(http.MethodPut, "/connector-plugins/{plugin}/config/validate", true, c.Access.Require(access.Administer, c.answers(serverTimeout, c.validate)))
	// So does this one, which Kafka Connect does not have.
	t.add(http.MethodPost, "/connectors/{name}/added-tables", true, c.Access.Require(access.Administer, c.answers(serverTimeout, c.addedTables)))

	shows("/connectors", c.list)
	shows("/connectors/{name}", c.info)
	shows("/connectors/{name}/config", c.config)
	shows("/connectors/{name}/status", c.status)
	shows("/connectors/{name}/tasks", c.tasks)
	shows("/connectors/{name}/tasks/{task}/status", c.taskStatus)
	shows("/connectors/{name}/topics", c.topics)
	t.add(http.MethodGet, "/connectors/{name}/offsets", true, c.Access.Require(access.Read, c.answers(serverTimeout, c.offsets)))

	administers(http.MethodPost, "/connectors", "created", c.create)
	administers(http.MethodPut, "/connectors/{name}/config", "configured", c.put)
	administers(http.MethodPatch, "/connectors/{name}/config", "configured", c.patch)
	administers(http.MethodDelete, "/connectors/{name}", "deleted", c.remove)
	operates(http.MethodPut, "/connectors/{name}/pause", "paused", c.pause)
	operates(http.MethodPut, "/connectors/{name}/resume", "running", c.resume)
	operates(http.MethodPut, "/connectors/{name}/stop", "stopped", c.stop)
	operates(http.MethodPost, "/connectors/{name}/restart", "restarted", c.restart)
	operates(http.MethodPost, "/connectors/{name}/tasks/{task}/restart", "restarted", c.restartTask)
	administers(http.MethodPatch, "/connectors/{name}/offsets", "another position", c.alterOffsets)
	administers(http.MethodDelete, "/connectors/{name}/offsets", "no position", c.resetOffsets)
	operates(http.MethodPut, "/connectors/{name}/topics/reset", "topics forgotten", c.resetTopics)

	shows("/admin/loggers", c.loggers)
	shows("/admin/loggers/{logger}", c.logger)
	t.add(http.MethodPut, "/admin/loggers/{logger}", true, c.Access.Require(access.Operate, c.answers(patience, c.setLogger)))

	// These two belong to Kafka Connect's workers among themselves.
	t.add(http.MethodPost, "/connectors/{name}/tasks", true, c.shows(internal))
	t.add(http.MethodPut, "/connectors/{name}/fence", true, c.shows(internal))
}

func internal(*http.Request) (reply, error) {
	return reply{}, problem(http.StatusBadRequest, "Internal request missing required signature")
}

// reply is what a request comes to. Without a body nothing but the code is sent.
type reply struct {
	code   int
	body   any
	header map[string]string
}

func ok(body any) reply { return reply{code: http.StatusOK, body: body} }

// answering does what a request asks for.
type answering func(*http.Request) (reply, error)

// shows answers who only looks.
func (c rest) shows(do answering) http.HandlerFunc {
	return c.Access.Require(access.Read, c.answers(patience, do))
}

// answers sends what a request comes to.
func (c rest) answers(timeout time.Duration, do answering) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		a, err := do(r.WithContext(ctx))
		if err != nil {
			Refuse(w, err)
			return
		}
		for name, value := range a.header {
			w.Header().Set(name, value)
		}
		if a.body == nil {
			w.WriteHeader(a.code)
			return
		}
		Answer(w, a.code, a.body)
	}
}

// changes answers who may change something, and logs what was done.
func (c rest) changes(role access.Role, timeout time.Duration, what string, do answering) http.HandlerFunc {
	return c.Access.Require(role, c.answers(timeout, func(r *http.Request) (reply, error) {
		a, err := do(r)
		if err == nil {
			c.Logger.Info("a connector was changed over HTTP",
				zap.String("connector", r.PathValue("name")), zap.String("to", what), zap.String("user", c.Access.Name(r)), zap.String("remote", r.RemoteAddr))
		}
		return a, err
	}))
}

// seesSecrets tells whether a request that only looks may see passwords: whoever may set
// them. Pages in a browser may not, whatever the method.
func (c rest) seesSecrets(r *http.Request) bool {
	asked := r.Clone(r.Context())
	asked.Method = http.MethodPost
	return c.Access.Check(asked, access.Administer) == nil
}
