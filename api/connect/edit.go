package connect

import (
	"context"
	"fmt"
	"net/http"

	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/internal/reset/edit"
)

// stateEditor is a [Worker] that serves cdcd offsets and cdcd schema.
type stateEditor interface {
	ListPositions(ctx context.Context, name string) (edit.Positions, error)
	ListTableVersions(ctx context.Context, name, table string) ([]edit.Table, error)
	EditState(ctx context.Context, name string, r edit.Request, confirm string) (*edit.Change, error)
}

type editRoutes struct {
	rest
	editor stateEditor
}

func (c editRoutes) register(t *Router) {
	add := func(path string, get, post endpoint) {
		t.add(http.MethodGet, path, true, c.Access.Require(access.Read, c.newHandler(serverTimeout, c.rejectGuests(get))))
		t.add(http.MethodPost, path, true, c.Access.Require(access.Administer, c.newHandler(searchTimeout, post)))
	}
	add("/connectors/{name}/positions", c.listPositions, c.resetPosition)
	add("/connectors/{name}/schema", c.listTableVersions, c.setTable)
}

// rejectGuests protects the endpoints that connect to Kafka, or describe unpublished tables.
func (c editRoutes) rejectGuests(do endpoint) endpoint {
	return func(r *http.Request) (reply, error) {
		if c.isGuest(r) {
			return reply{}, newProblem(http.StatusForbidden, "reading a connector's stored state requires authentication; send http.token or a user's token")
		}
		return do(r)
	}
}

func (c editRoutes) listPositions(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	positions, err := c.editor.ListPositions(r.Context(), name)
	return ok(positions), Missing(err, name)
}

func (c editRoutes) listTableVersions(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	tables, err := c.editor.ListTableVersions(r.Context(), name, r.URL.Query().Get("table"))
	return ok(tables), Missing(err, name)
}

func (c editRoutes) resetPosition(r *http.Request) (reply, error) {
	var request edit.Reset
	if err := readStrings(r, map[string]*string{"to": (*string)(&request.To)}); err != nil {
		return reply{}, err
	}
	return c.editState(r, request, fmt.Sprintf("reset to %.1000s", request.To))
}

func (c editRoutes) setTable(r *http.Request) (reply, error) {
	var request edit.SetTable
	if err := readStrings(r, map[string]*string{"table": &request.Table, "from": &request.From, "sql": &request.SQL}); err != nil {
		return reply{}, err
	}
	return c.editState(r, request, fmt.Sprintf("define %.200s from %.200s", request.Table, request.From))
}

// editState logs a confirmed request even if it fails, because it may have had an effect.
func (c editRoutes) editState(r *http.Request, request edit.Request, summary string) (reply, error) {
	if err := request.Validate(); err != nil {
		return reply{}, badRequest("%v", err)
	}
	name, confirm := r.PathValue("name"), r.URL.Query().Get("confirm")
	change, err := c.editor.EditState(r.Context(), name, request, confirm)
	if confirm != "" {
		c.Logger.Info("state change requested through the HTTP API", zap.String("connector", name), zap.String("change", summary),
			zap.Bool("succeeded", err == nil), zap.String("user", c.Access.Name(r)), zap.String("remote", r.RemoteAddr))
	}
	return ok(change), Missing(err, name)
}
