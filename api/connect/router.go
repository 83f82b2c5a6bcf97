package connect

import (
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Router dispatches requests to handlers. Like Kafka Connect, it checks the path, the method,
// Content-Type and Accept, in that order. The zero value has no routes.
type Router struct{ routes []*route }

// route is a path with a handler for each method.
type route struct {
	path     []string // path segments; {name} matches any segment
	methods  map[string]http.Handler
	jsonOnly bool // requests and responses must be JSON
}

// Handle registers a cdcd-specific route, which accepts any media type. Segments in braces
// become the request's path values.
func (t *Router) Handle(method, path string, h http.Handler) { t.add(method, path, false, h) }

func (t *Router) add(method, path string, jsonOnly bool, h http.Handler) {
	segments := strings.Split(strings.Trim(path, "/"), "/")
	at := slices.IndexFunc(t.routes, func(r *route) bool { return slices.Equal(r.path, segments) })
	if at < 0 {
		at, t.routes = len(t.routes), append(t.routes, &route{path: segments, methods: map[string]http.Handler{}, jsonOnly: jsonOnly})
	}
	t.routes[at].methods[method] = h
}

// Paths returns the registered methods of each path.
func (t *Router) Paths() map[string][]string {
	all := map[string][]string{}
	for _, r := range t.routes {
		all["/"+strings.Join(r.path, "/")] = slices.Sorted(maps.Keys(r.methods))
	}
	return all
}

// ServeHTTP implements [http.Handler].
func (t *Router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path, err := splitPath(r.URL)
	if err != nil {
		Refuse(w, &Problem{Code: http.StatusBadRequest, Message: err.Error()})
		return
	}
	found := t.find(path)
	if found == nil {
		writeRoutingError(w, http.StatusNotFound)
		return
	}
	if r.Method == http.MethodOptions {
		found.serveOptions(w)
		return
	}
	method := r.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	h, ok := found.methods[method]
	if !ok {
		writeRoutingError(w, http.StatusMethodNotAllowed)
		return
	}
	if code := found.checkMediaTypes(r); code != 0 {
		writeRoutingError(w, code)
		return
	}
	for i, name := range found.path {
		if isWildcard(name) {
			r.SetPathValue(name[1:len(name)-1], path[i])
		}
	}
	h.ServeHTTP(w, r)
}

// splitPath returns the unescaped segments of a path. It ignores a trailing slash.
func splitPath(u *url.URL) ([]string, error) {
	all := strings.Split(strings.TrimSuffix(strings.TrimPrefix(u.EscapedPath(), "/"), "/"), "/")
	for i, s := range all {
		text, err := url.PathUnescape(s)
		switch {
		case err != nil:
			return nil, fmt.Errorf("invalid escape in the URL path: %w", err)
		case text == "" && len(all) > 1:
			return nil, fmt.Errorf("the URL path has an empty segment")
		case text == "." || text == "..":
			return nil, fmt.Errorf("the URL path must not contain the segment %q", text)
		}
		all[i] = text
	}
	return all, nil
}

func isWildcard(segment string) bool { return strings.HasPrefix(segment, "{") }

// find returns the matching route with the fewest wildcards, or nil.
func (t *Router) find(path []string) (best *route) {
	for _, r := range t.routes {
		fits := slices.EqualFunc(r.path, path, func(want, got string) bool { return want == got || isWildcard(want) })
		if fits && (best == nil || r.countWildcards() < best.countWildcards()) {
			best = r
		}
	}
	return best
}

func (r *route) countWildcards() (n int) {
	for _, s := range r.path {
		if isWildcard(s) {
			n++
		}
	}
	return n
}

// serveOptions responds with the allowed methods.
func (r *route) serveOptions(w http.ResponseWriter) {
	all := append(slices.Sorted(maps.Keys(r.methods)), http.MethodOptions)
	if r.methods[http.MethodGet] != nil {
		all = append(all, http.MethodHead)
	}
	w.Header().Set("Allow", strings.Join(all, ","))
	w.Header().Set("Content-Type", "text/plain")
	_, _ = fmt.Fprint(w, strings.Join(all, ", ")) // fails only if the client disconnected
}

// checkMediaTypes returns the error status for an unsupported Content-Type or Accept header, or
// 0.
func (r *route) checkMediaTypes(req *http.Request) (code int) {
	if !r.jsonOnly {
		return 0
	}
	if sent := req.Header.Get("Content-Type"); sent != "" {
		switch kind, _, err := mime.ParseMediaType(sent); {
		case err != nil || !strings.Contains(kind, "/"):
			return http.StatusBadRequest
		case kind != "application/json":
			return http.StatusUnsupportedMediaType
		}
	}
	if !acceptsJSON(req.Header.Values("Accept")) {
		return http.StatusNotAcceptable
	}
	return 0
}

// acceptsJSON reports whether the Accept headers allow JSON. A missing header allows it.
func acceptsJSON(accept []string) bool {
	all := strings.Join(accept, ",")
	if strings.TrimSpace(all) == "" {
		return true
	}
	for one := range strings.SplitSeq(all, ",") {
		kind, params, err := mime.ParseMediaType(one)
		if err != nil || (kind != "application/json" && kind != "application/*" && kind != "*/*") {
			continue
		}
		if weight, err := strconv.ParseFloat(params["q"], 64); err != nil || weight > 0 {
			return true
		}
	}
	return false
}
