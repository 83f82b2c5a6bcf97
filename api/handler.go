package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/event"
	"cdcd/internal/status"
)

// Handler returns what a [Server] answers, which listens on a loopback address if
// local. The daemon is ready when all of its parts are.
func Handler(cfg Config, local bool) http.Handler {
	rules := cfg.Access
	rules.Token = cmp.Or(rules.Token, cfg.Token)
	g, err := access.New(rules, local, newRefusals(cfg).answer)
	if err != nil {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { connect.Refuse(w, err) }) // Open refuses it
	}
	return g.Pages(handler(cfg, g))
}

func handler(cfg Config, g *access.Guard) http.Handler {
	p := health{all: cfg.Parts, cluster: cfg.Cluster, access: g}
	routes := &connect.Router{}
	shows := func(path string, h http.HandlerFunc) { routes.Handle(http.MethodGet, path, g.Require(access.Read, h)) }
	routes.Handle(http.MethodGet, "/healthz", http.HandlerFunc(healthz))
	routes.Handle(http.MethodGet, "/readyz", http.HandlerFunc(p.readyz))
	shows("/metrics", promhttp.HandlerFor(cfg.Gatherer, promhttp.HandlerOpts{}).ServeHTTP)
	shows("/status", p.status)
	shows("/connectors/{name}/notifications", p.notifications)
	if cfg.Connectors == nil {
		return routes
	}
	s := signals{cfg.Connectors, g, cfg.auditLogger()}
	routes.Handle(http.MethodPost, "/connectors/{name}/signals", g.Require(access.Operate, s.receive))
	if worker, whole := cfg.Connectors.(connect.Worker); whole {
		connect.Register(routes, connect.Config{
			Worker: worker, Access: g, Loggers: cmp.Or(cfg.Loggers, &connect.Loggers{}), Commit: cfg.Version, Logger: cfg.auditLogger(),
		})
	}
	return routes
}

// healthz says that the process answers.
func healthz(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") }

type health struct {
	all     func() map[string]Component
	cluster func(context.Context) any // nil for none
	access  *access.Guard
}

// reasons returns why parts are not ready, by name.
func reasons(all map[string]Component) map[string]string {
	reasons := map[string]string{}
	for name, part := range all {
		if err := part.Ready(); err != nil {
			reasons[name] = err.Error()
		}
	}
	return reasons
}

// readyz answers 503 while a part is not ready, with the reasons for whoever may look.
// With exclude=replication it ignores the state of the connectors' replicas.
func (p health) readyz(w http.ResponseWriter, r *http.Request) {
	reasons := reasons(p.all())
	if slices.Contains(r.URL.Query()["exclude"], "replication") {
		maps.DeleteFunc(reasons, func(part, _ string) bool { return strings.HasPrefix(part, status.ReplicationPrefix) })
	}
	if len(reasons) == 0 {
		_, _ = io.WriteString(w, "ok\n")
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(http.StatusServiceUnavailable)
	if p.access.Check(r, access.Read) != nil {
		_, _ = io.WriteString(w, "not ready\n")
		return
	}
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		_, _ = fmt.Fprintln(w, event.Printable(name+": "+reasons[name]))
	}
}

// notifications prints the last notifications of a connector that this node runs.
func (p health) notifications(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	part, ok := p.all()[status.ConnectorPrefix+name].(Notifier)
	if !ok {
		connect.Refuse(w, &connect.Problem{Code: http.StatusNotFound, Message: fmt.Sprintf("Connector %s does not run on this node", name)})
		return
	}
	connect.Answer(w, http.StatusOK, part.Notifications())
}

// status prints what every part has to show.
func (p health) status(w http.ResponseWriter, r *http.Request) {
	all := p.all()
	body := status.Response[any, any]{Reasons: reasons(all), Parts: map[string]any{}}
	body.Ready = len(body.Reasons) == 0
	if p.cluster != nil {
		body.Cluster = p.cluster(r.Context())
	}
	for name, part := range all {
		body.Parts[name] = part.Status()
	}
	text, err := json.MarshalIndent(body, "", "  ")
	if err != nil {
		http.Error(w, "the status cannot be printed: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(text, '\n'))
}
