package connect

import (
	"context"
	"net/http"

	"cdcd/connector/property"
	"cdcd/internal/contract/offline"
)

// definitionsReader is a [Worker] that can read a connector's table definitions. Implementing it
// is optional.
type definitionsReader interface {
	// Definitions returns a value without Name and Config.
	Definitions(ctx context.Context, name string) (offline.Connector, error)
}

// getDefinitions returns the input of "cdcd contract check" for one connector. It rejects guests,
// because the response describes tables that no topic publishes.
func (c rest) getDefinitions(r *http.Request) (reply, error) {
	reader, supported := c.Worker.(definitionsReader)
	if !supported {
		return reply{}, statusProblem(http.StatusNotFound)
	}
	if c.isGuest(r) {
		return reply{}, newProblem(http.StatusForbidden, "reading table definitions requires authentication; send http.token or a user's token")
	}
	name := r.PathValue("name")
	s, err := c.loadSettings(r.Context(), name)
	if err != nil {
		return reply{}, asNotFound(err, notFound, name)
	}
	d, err := reader.Definitions(r.Context(), name)
	d.Name, d.Config, d.Worker = name, c.visibleConfig(r, name, offline.Properties(s.Config)), property.Mask(offline.Properties(d.Worker))
	return ok(d), err
}
