package connect

import (
	"context"
	"errors"
	"net/http"

	"cdcd/connector/property"
	"cdcd/offsets"
)

// addedTablesFinder is a [Worker] that can list the tables that a new configuration would start
// to capture. Implementing it is optional.
type addedTablesFinder interface {
	AddedTables(ctx context.Context, name string, config property.Map) (tables, commands []string, err error)
}

// addedTables previews a configuration change without applying it. The response lists the newly
// captured tables whose existing rows would not be published. It also lists the commands that
// snapshot those tables.
func (c rest) addedTables(r *http.Request) (reply, error) {
	finder, supported := c.Worker.(addedTablesFinder)
	if !supported {
		return reply{}, statusProblem(http.StatusNotFound)
	}
	sent, err := readConfig(r)
	if err != nil {
		return reply{}, err
	}
	name := r.PathValue("name")
	old, err := c.loadSettings(r.Context(), name)
	if err != nil && !errors.Is(err, offsets.ErrUnknownConnector) {
		return reply{}, err
	}
	tables, commands, err := finder.AddedTables(r.Context(), name, property.Unmask(sent.set, old.Config))
	return ok(map[string][]string{"tables": append([]string{}, tables...), "commands": append([]string{}, commands...)}), err
}
