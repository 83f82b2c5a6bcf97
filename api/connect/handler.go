package connect

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// clusterTimeout limits one call to the cluster or to a connector's database server. It
// includes any wait for a leader election.
const clusterTimeout = 10 * time.Second

// serverTimeout limits an HTTP request that logs in to a database server or waits for a
// connector to stop. Each cluster call within the request still has its own, shorter timeout.
const serverTimeout = 2 * clusterTimeout

// searchTimeout limits an HTTP request that may read a server's whole binlog.
const searchTimeout = 6 * time.Hour

// Config holds the dependencies of the routes.
type Config struct {
	Worker  Worker
	Access  *access.Guard
	Loggers *Loggers // this node's log levels
	// Commit is the cdcd version, which GET / returns in its "commit" field.
	Commit string
	Logger *zap.Logger
}

// rest implements the Kafka Connect routes.
type rest struct{ Config }

// Register adds Kafka Connect's paths to a router.
func Register(t *Router, cfg Config) {
	c := rest{cfg}
	read := func(path string, do endpoint) { t.add(http.MethodGet, path, true, c.readHandler(do)) }
	operate := func(method, path, action string, do endpoint) {
		t.add(method, path, true, c.changeHandler(access.Operate, clusterTimeout, action, do))
	}
	administer := func(method, path, action string, do endpoint) {
		t.add(method, path, true, c.changeHandler(access.Administer, serverTimeout, action, do))
	}

	read("/", c.getServerInfo)
	read("/health", c.getHealth)
	read("/connector-plugins", c.listPlugins)
	read("/connector-plugins/{plugin}/config", c.pluginConfig)
	t.add(http.MethodPut, "/connector-plugins/{plugin}/config/validate", true, http.HandlerFunc(c.serveValidation))
	// This route is a cdcd extension. It requires the administer role, because it logs in to
	// whichever database server the configuration names.
	t.add(http.MethodPost, "/connectors/{name}/added-tables", true, c.Access.Require(access.Administer, c.newHandler(serverTimeout, c.addedTables)))

	read("/connectors", c.listConnectors)
	read("/connectors/{name}", c.getConnector)
	read("/connectors/{name}/config", c.getConfig)
	read("/connectors/{name}/status", c.getStatus)
	read("/connectors/{name}/tasks", c.listTasks)
	read("/connectors/{name}/tasks/{task}/status", c.taskStatus)
	read("/connectors/{name}/topics", c.listTopics)
	t.add(http.MethodGet, "/connectors/{name}/offsets", true, c.Access.Require(access.Read, c.newHandler(serverTimeout, c.getOffsets)))
	read("/connectors/{name}/definitions", c.getDefinitions) // a cdcd extension

	administer(http.MethodPost, "/connectors", "created", c.createConnector)
	administer(http.MethodPut, "/connectors/{name}/config", "configured", c.putConfig)
	administer(http.MethodPatch, "/connectors/{name}/config", "configured", c.patchConfig)
	administer(http.MethodDelete, "/connectors/{name}", "deleted", c.deleteConnector)
	operate(http.MethodPut, "/connectors/{name}/pause", "paused", c.setTarget(offsets.Paused, http.StatusAccepted))
	operate(http.MethodPut, "/connectors/{name}/resume", "running", c.setTarget(offsets.Running, http.StatusAccepted))
	operate(http.MethodPut, "/connectors/{name}/stop", "stopped", c.setTarget(offsets.Stopped, http.StatusNoContent))
	operate(http.MethodPost, "/connectors/{name}/restart", "restarted", c.restart)
	operate(http.MethodPost, "/connectors/{name}/tasks/{task}/restart", "restarted", c.restartTask)
	t.add(http.MethodPatch, "/connectors/{name}/offsets", true, c.changeHandler(access.Administer, searchTimeout, "another position", c.alterOffsets))
	administer(http.MethodDelete, "/connectors/{name}/offsets", "no position", c.resetOffsets)
	operate(http.MethodPut, "/connectors/{name}/topics/reset", "topics forgotten", c.resetTopics)

	read("/admin/loggers", c.listLoggers)
	read("/admin/loggers/{logger}", c.getLogger)
	t.add(http.MethodPut, "/admin/loggers/{logger}", true, c.Access.Require(access.Operate, c.newHandler(clusterTimeout, c.setLogger)))

	if reader, supported := c.Worker.(appliedReader); supported {
		read("/connectors/{name}/applied", c.getApplied(reader))
	}
	if editor, supported := c.Worker.(stateEditor); supported {
		editRoutes{c, editor}.register(t)
	}

	// Kafka Connect uses these two routes only between its workers.
	t.add(http.MethodPost, "/connectors/{name}/tasks", true, c.readHandler(rejectInternal))
	t.add(http.MethodPut, "/connectors/{name}/fence", true, c.readHandler(rejectInternal))
}

// serveValidation serves config/validate to callers with at least the read role. It rejects
// invalid credentials instead of treating the caller as anonymous.
func (c rest) serveValidation(w http.ResponseWriter, r *http.Request) {
	role := access.Read
	if r.Header.Get("Authorization") != "" && c.Access.Name(r) == "" {
		role = access.Administer
	}
	c.Access.Require(role, c.newHandler(serverTimeout, c.validateConfig))(w, r)
}

func rejectInternal(*http.Request) (reply, error) {
	return reply{}, badRequest("Internal request missing required signature")
}

// reply is an HTTP response. If body is nil, only the status and headers are sent.
type reply struct {
	code   int
	body   any
	header map[string]string
}

func ok(body any) reply { return reply{code: http.StatusOK, body: body} }

// endpoint handles a request and returns the response.
type endpoint func(*http.Request) (reply, error)

// readHandler serves an endpoint that requires the read role.
func (c rest) readHandler(do endpoint) http.HandlerFunc {
	return c.Access.Require(access.Read, c.newHandler(clusterTimeout, do))
}

// newHandler calls an endpoint with a timeout and writes its response.
func (c rest) newHandler(timeout time.Duration, do endpoint) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		if timeout > serverTimeout { // the request may outlast the HTTP server's write timeout
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(timeout + serverTimeout))
		}
		a, err := do(r.WithContext(ctx))
		if err != nil {
			Refuse(w, problem.Explain(err, cmp.Or(r.PathValue("name"), problem.Placeholder)))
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

// changeHandler serves an endpoint that requires the given role, and logs each successful
// change.
func (c rest) changeHandler(role access.Role, timeout time.Duration, action string, do endpoint) http.HandlerFunc {
	return c.Access.Require(role, c.newHandler(timeout, func(r *http.Request) (reply, error) {
		a, err := do(r)
		if err == nil {
			c.Logger.Info("a connector was changed over HTTP",
				zap.String("connector", r.PathValue("name")), zap.String("to", action), zap.String("user", c.Access.Name(r)), zap.String("remote", r.RemoteAddr))
		}
		return a, err
	}))
}

// canReadSecrets reports whether the caller may read passwords, which requires the administer
// role. It checks the request as if it were a POST, because cross-origin protection does not
// apply to GET.
func (c rest) canReadSecrets(r *http.Request) bool {
	post := r.Clone(r.Context())
	post.Method = http.MethodPost
	return c.Access.Check(post, access.Administer) == nil
}

// isGuest reports whether the caller is anonymous and has only read access.
func (c rest) isGuest(r *http.Request) bool { return c.Access.Name(r) == "" && !c.canReadSecrets(r) }
