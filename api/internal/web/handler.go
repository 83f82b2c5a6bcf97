package web

import (
	"context"
	"net/http"
	"strings"

	"cdcd/api/access"
	"cdcd/api/internal/web/view"
	"cdcd/internal/health/status"
)

const (
	rootPath      = "/ui"
	connectorPath = "/ui/connector"
	setupPath     = "/ui/setup"
	actionPath    = "/ui/action"
	dismissPath   = "/ui/dismiss"
	verifyPath    = "/ui/verify"
	approvePath   = "/ui/approve"
	loginPath     = "/ui/login"
	runbookPath   = "/ui/runbook"
	manualPath    = "/ui/docs"
)

// maxFormBytes limits a request body.
const maxFormBytes = 64 << 10

const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; frame-ancestors 'none'; base-uri 'none'"

// Cluster provides the data of the page. Results are shared and must not be modified.
type Cluster interface {
	Overview(ctx context.Context) status.Overview
	Detail(ctx context.Context, name string) (d status.Detail, found bool)
	// CapturedTables returns sorted names. It is too costly for a page that refreshes.
	CapturedTables(ctx context.Context, name string) ([]string, error)
	// CookieKey returns the secret key that signs cookies.
	CookieKey() []byte
}

// Config holds the dependencies of the page.
type Config struct {
	Cluster Cluster
	Guard   *access.Guard
	// REST performs the actions, and serves every path outside /ui.
	REST http.Handler
	// ReportRefusal logs and counts an unauthorized request.
	ReportRefusal func(*http.Request, *access.Refusal)
}

type handler struct {
	Config

	view            *view.Renderer
	cache           pageCache
	session, result signedCookie
	routes          http.ServeMux
	// crossOrigin is stricter than the Guard's check, which trusts http.origins.
	crossOrigin http.CrossOriginProtection
}

// New returns a handler that serves /ui and passes other requests to cfg.REST.
func New(cfg Config) http.Handler {
	key := cfg.Cluster.CookieKey()
	h := &handler{Config: cfg, view: view.New(), session: newSignedCookie("session", key), result: newSignedCookie("result", key)}
	h.routes.HandleFunc("GET "+rootPath, h.require(access.Read, h.serveOverview))
	h.routes.Handle("GET /ui/{$}", http.RedirectHandler(rootPath, http.StatusSeeOther))
	h.routes.HandleFunc("GET "+connectorPath, h.require(access.Read, h.serveConnector))
	h.routes.HandleFunc("GET "+setupPath, h.require(access.Read, h.serveSetup))
	h.routes.HandleFunc("GET "+actionPath, h.require(access.Operate, h.serveConfirmation))
	h.routes.HandleFunc("POST "+actionPath, h.withForm(h.require(access.Operate, h.serveAction)))
	h.routes.HandleFunc("GET "+dismissPath, h.require(access.Operate, h.serveDismissal))
	h.routes.HandleFunc("POST "+dismissPath, h.require(access.Operate, h.serveDismissal))
	h.routes.HandleFunc("GET "+verifyPath, h.serveVerification)
	h.routes.HandleFunc("POST "+verifyPath, h.serveVerification)
	h.routes.HandleFunc("GET "+approvePath, h.require(access.Administer, h.serveApprovalForm))
	h.routes.HandleFunc("POST "+approvePath, h.require(access.Administer, h.serveApproval))
	h.routes.HandleFunc("GET "+loginPath, h.serveLoginForm)
	h.routes.HandleFunc("POST "+loginPath, h.withForm(h.serveLogin))
	h.routes.HandleFunc("POST /ui/logout", h.serveLogout)
	h.routes.HandleFunc("GET "+runbookPath, h.serveManual)
	h.routes.HandleFunc("GET "+manualPath, h.serveManual)
	h.routes.Handle("GET "+manualPath+"/{$}", http.RedirectHandler(manualPath, http.StatusSeeOther))
	h.routes.HandleFunc("GET "+manualPath+"/{directory}/{file}", h.serveManual)
	h.routes.HandleFunc("GET /ui/static/{file}", h.serveAsset)
	h.routes.HandleFunc("/", h.serveNotFound)
	return h
}

// ServeHTTP implements [http.Handler].
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != rootPath && !strings.HasPrefix(r.URL.Path, rootPath+"/") {
		h.REST.ServeHTTP(w, r)
		return
	}
	setSecurityHeaders(w.Header())
	if token := h.sessionToken(r); token != "" {
		r = withToken(r, token)
	}
	if h.crossOrigin.Check(r) != nil {
		h.refuse(w, r, &access.Refusal{
			Code: http.StatusForbidden,
			Why:  "cross-origin request rejected; use the status page's own forms, and make any proxy preserve the Host header",
		})
		return
	}
	h.routes.ServeHTTP(w, r)
}

func setSecurityHeaders(header http.Header) {
	header.Set("Content-Security-Policy", contentSecurityPolicy)
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("X-Frame-Options", "DENY")
	// With no-referrer, browsers would submit forms with "Origin: null", which is cross-origin.
	header.Set("Referrer-Policy", "same-origin")
	header.Set("Cache-Control", "no-store")
}

// withForm parses the request's form before it calls next.
func (h *handler) withForm(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
		if r.ParseForm() != nil { // the error may quote part of a token
			h.writeFailure(w, r, view.Failure{Status: http.StatusBadRequest, Message: "The form is malformed or larger than 64 KiB."})
			return
		}
		next(w, r)
	}
}
