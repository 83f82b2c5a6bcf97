package connect

import (
	"context"
	"net/http"
)

// appliedReader is a [Worker] that serves cdcd verify, dead-letters, store and archive.
type appliedReader interface {
	DescribeApplied(ctx context.Context, name, with string) (any, error)
}

// getApplied has the same condition as the passwords in [rest.visibleConfig].
func (c rest) getApplied(reader appliedReader) endpoint {
	return func(r *http.Request) (reply, error) {
		if !c.canReadSecrets(r) {
			return reply{}, newProblem(http.StatusForbidden, "reading a connector's credentials requires the administer role; send http.token or an administrator's token")
		}
		name := r.PathValue("name")
		applied, err := reader.DescribeApplied(r.Context(), name, r.URL.Query().Get("with"))
		return ok(applied), Missing(err, name)
	}
}
