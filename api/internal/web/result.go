package web

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"cdcd/api/internal/web/view"
)

// The time for which a result is shown. Both allow for clock skew between nodes.
const (
	successLifetime = 30 * time.Second
	failureLifetime = 10 * time.Minute
)

// maxResultBytes keeps the encoded cookie below the browsers' limit of 4 KiB, and the response
// headers within the 4 KiB buffer that is common in proxies.
const maxResultBytes = 2000

// result is the outcome of an action. A cookie carries it across a redirect, so a reload does
// not repeat the action, and a link cannot forge a message.
type result struct {
	Done      view.Action `json:"done,omitempty"`
	Requested time.Time   `json:"requested,omitzero"`
	Dismissed int         `json:"dismissed,omitempty"` // the number of marks
	Queued    int         `json:"queued,omitempty"`    // the number of verifications
	Status    int         `json:"status,omitempty"`
	Error     string      `json:"error,omitempty"`
	// These are the fields of the snapshot form.
	Selection *view.Selection `json:"selection,omitempty"`
	Tables    string          `json:"tables,omitempty"`
	Type      string          `json:"type,omitempty"`
}

// encode returns at most maxResultBytes. If necessary, it omits the form's fields and then
// truncates the error.
func (res result) encode() []byte {
	for {
		text, _ := json.Marshal(res) // cannot fail for these fields
		switch {
		case len(text) <= maxResultBytes:
			return text
		case res.Selection != nil:
			res.Selection = nil
		case res.Tables != "" || res.Type != "":
			res.Tables, res.Type = "", ""
		default:
			res.Error = strings.ToValidUTF8(res.Error[:len(res.Error)/2], "") + "…"
		}
	}
}

// redirectWithResult redirects to a location that already has a query. A random ID restricts the
// result to that page, because other tabs receive the cookie too.
func (h *handler) redirectWithResult(w http.ResponseWriter, r *http.Request, location string, res result, lifetime time.Duration) {
	id := rand.Text()[:8]
	h.result.write(w, r, id+parameter(r, "name"), res.encode(), lifetime)
	redirect(w, r, location+"&result="+id)
}

// readResult returns the result that belongs to the requested page, or the zero result.
func (h *handler) readResult(r *http.Request) result {
	var res result
	if payload, valid := h.result.read(r, parameter(r, "result")+parameter(r, "name")); !valid || json.Unmarshal(payload, &res) != nil {
		return result{}
	}
	return res
}
