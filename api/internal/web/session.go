package web

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"cdcd/api/access"
	"cdcd/api/internal/web/view"
)

const sessionLifetime = 12 * time.Hour

// sessionToken returns the token of the logged-in user, or "". The token is the cookie's scope,
// so changing it ends the session.
func (h *handler) sessionToken(r *http.Request) string {
	for _, u := range h.Guard.Users {
		if _, valid := h.session.read(r, u.Token); valid {
			return u.Token
		}
	}
	return ""
}

// withToken returns a copy of r that authenticates with a token.
func withToken(r *http.Request, token string) *http.Request {
	r = r.Clone(r.Context())
	r.SetBasicAuth("", token)
	return r
}

func (h *handler) hasTokens() bool {
	return slices.ContainsFunc(h.Guard.Users, func(u access.User) bool { return u.Token != "" })
}

// require calls next if the caller has the role. Unlike [access.Guard.Require], it offers the
// login form instead of the browser's password prompt.
func (h *handler) require(role access.Role, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		refusal := h.Guard.Check(r, role)
		if refusal == nil {
			next(w, r)
			return
		}
		r.SetPathValue("name", fmt.Sprintf("%.200s", parameter(r, "name"))) // for the audit log
		if refusal.Code != http.StatusUnauthorized || !h.hasTokens() {
			h.refuse(w, r, refusal)
			return
		}
		// Anonymous reads are not logged, because a page keeps polling after its session expires.
		if r.Method == http.MethodPost || r.Header.Get("Authorization") != "" {
			h.ReportRefusal(r, refusal)
		}
		redirect(w, r, view.LoginURL(r.URL.RequestURI()))
	}
}

func (h *handler) refuse(w http.ResponseWriter, r *http.Request, refusal *access.Refusal) {
	h.ReportRefusal(r, refusal)
	failure := view.Failure{Status: refusal.Code, Message: refusal.Why}
	if refusal.Code == http.StatusUnauthorized {
		failure.Message = "Authentication is required, but no user has a token. Present a user's client certificate, or set http.token."
	}
	h.writeFailure(w, r, failure)
}

func (h *handler) serveLoginForm(w http.ResponseWriter, r *http.Request) {
	next := localURL(parameter(r, "next"))
	if !h.hasTokens() {
		redirect(w, r, next)
		return
	}
	writeHTML(w, http.StatusOK, h.view.Login(h.newPublicPage(r), next, ""))
}

func (h *handler) serveLogin(w http.ResponseWriter, r *http.Request) {
	token, next := r.PostForm.Get("token"), localURL(parameter(r, "next"))
	if h.Guard.Name(withToken(r, token)) == "" {
		token = strings.TrimSpace(token) // a pasted token often includes spaces
	}
	// With an empty token, the Guard would fall back to the client certificate.
	if token == "" || h.Guard.Name(withToken(r, token)) == "" {
		h.ReportRefusal(r, &access.Refusal{Code: http.StatusUnauthorized, Why: "login failed: invalid token"})
		writeHTML(w, http.StatusUnauthorized, h.view.Login(h.newPublicPage(r), next, "Invalid token. Enter http.token or a token from http.users."))
		return
	}
	h.session.write(w, r, token, nil, sessionLifetime)
	redirect(w, r, next)
}

func (h *handler) serveLogout(w http.ResponseWriter, r *http.Request) {
	h.session.remove(w, r)
	h.result.remove(w, r)
	redirect(w, r, rootPath)
}

// localURL returns the page that next refers to, or the overview. The result never has a scheme
// or a host.
func localURL(next string) string {
	u, err := url.Parse(next)
	if err != nil || !slices.Contains([]string{rootPath, connectorPath, setupPath, actionPath, runbookPath}, u.Path) {
		return rootPath
	}
	return (&url.URL{Path: u.Path, RawQuery: u.Query().Encode()}).String()
}
