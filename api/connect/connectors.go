package connect

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/offsets"
)

// info is a connector with its configuration.
type info struct {
	Name   string       `json:"name"`
	Config property.Map `json:"config"`
	Tasks  []taskID     `json:"tasks"`
	Type   string       `json:"type"`
}

type taskID struct {
	Connector string `json:"connector"`
	Task      int    `json:"task"`
}

// connectorInfo builds the response that describes a connector. Secrets are masked unless the
// client may read them.
func (c rest) connectorInfo(r *http.Request, name string, s Settings, at Connector) info {
	i := info{Name: name, Config: c.visibleConfig(r, name, s.Config), Tasks: []taskID{}, Type: "source"}
	if at.hasTask() {
		i.Tasks = append(i.Tasks, taskID{name, 0})
	}
	return i
}

// visibleConfig returns the configuration to send to the client, including the "name" property.
// It masks secrets unless the client may read them.
func (c rest) visibleConfig(r *http.Request, name string, config property.Map) property.Map {
	shown := withName(name, config)
	if c.canReadSecrets(r) {
		return shown
	}
	return property.Mask(shown)
}

// withName returns a copy of config with the name property, which storeConfig omits.
func withName(name string, config property.Map) property.Map {
	config = maps.Clone(config)
	if _, named := config["name"]; !named {
		config["name"] = name
	}
	return config
}

// listConnectors responds with the connector names, or with the details requested by
// ?expand=status and ?expand=info.
func (c rest) listConnectors(r *http.Request) (reply, error) {
	all, err := c.Worker.States(r.Context())
	if err != nil {
		return reply{}, err
	}
	if !r.URL.Query().Has("expand") {
		return ok(append([]string{}, slices.Sorted(maps.Keys(all))...)), nil
	}
	wanted := r.URL.Query()["expand"]
	out := map[string]map[string]any{}
	for name, one := range all {
		out[name] = map[string]any{}
		if slices.Contains(wanted, "status") {
			out[name]["status"] = statusOf(name, c.debeziumVersion(name), one)
		}
	}
	if !slices.Contains(wanted, "info") {
		return ok(out), nil
	}
	settings, err := c.Worker.Settings(r.Context())
	for name, s := range settings {
		if _, found := out[name]; found {
			out[name]["info"] = c.connectorInfo(r, name, s, all[name])
		}
	}
	return ok(out), err
}

// lookUpConnector returns the settings and state of the connector in the request path.
func (c rest) lookUpConnector(r *http.Request) (name string, s Settings, at Connector, err error) {
	name = r.PathValue("name")
	s, err = c.loadSettings(r.Context(), name)
	if err != nil {
		return name, s, at, asNotFound(err, notFound, name)
	}
	all, err := c.Worker.States(r.Context())
	return name, s, all[name], err
}

func (c rest) loadSettings(ctx context.Context, name string) (Settings, error) {
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	all, err := c.Worker.Settings(ctx, name)
	s, known := all[name]
	if err == nil && !known {
		err = offsets.ErrUnknownConnector
	}
	return s, err
}

func (c rest) getConnector(r *http.Request) (reply, error) {
	name, s, at, err := c.lookUpConnector(r)
	if err != nil {
		return reply{}, err
	}
	return ok(c.connectorInfo(r, name, s, at)), nil
}

func (c rest) getConfig(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	s, err := c.loadSettings(r.Context(), name)
	if err != nil {
		return reply{}, asNotFound(err, notFound, name)
	}
	return ok(c.visibleConfig(r, name, s.Config)), nil
}

// createConnector validates first and checks for a duplicate name last, as Kafka Connect does.
func (c rest) createConnector(r *http.Request) (reply, error) {
	b, err := readCreateRequest(r)
	if err != nil {
		return reply{}, err
	}
	name := strings.TrimSpace(b.name)
	r.SetPathValue("name", name)
	if err := b.config.setName(name); err != nil {
		return reply{}, err
	}
	if err := c.requireValid(r.Context(), name, b.config); err != nil {
		return reply{}, err
	}
	err = c.storeConfig(r.Context(), name, b.config.set, 0, b.target)
	if errors.Is(err, offsets.ErrChanged) {
		return reply{}, newProblem(http.StatusConflict, "Connector %s already exists", name)
	}
	return c.createdReply(r, name, b.config.set), err
}

// createdReply describes a new connector, which has no task yet.
func (c rest) createdReply(r *http.Request, name string, config property.Map) reply {
	at := "http://" + r.Host + "/connectors/" + strings.ReplaceAll(url.PathEscape(name), "%3B", ";")
	return reply{http.StatusCreated, c.connectorInfo(r, name, Settings{Config: config}, Connector{Target: offsets.Stopped}), map[string]string{"Location": at}}
}

// storeConfig stores a configuration. It omits the name property if it equals the connector's
// name.
func (c rest) storeConfig(ctx context.Context, name string, config property.Map, revision uint64, t offsets.Target) error {
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	config = maps.Clone(config)
	if config["name"] == name {
		delete(config, "name")
	}
	return c.Worker.Configure(ctx, name, config, revision, t)
}

// putConfig creates a connector, or replaces its configuration.
func (c rest) putConfig(r *http.Request) (reply, error) {
	sent, err := readConfig(r)
	if err != nil {
		return reply{}, err
	}
	return c.updateConfig(r, func(name string, old Settings) (properties, error) {
		config := properties{property.Unmask(sent.set, old.Config), sent.null}
		return config, config.setName(name)
	})
}

// patchConfig replaces some properties of a connector, and removes those that are null.
func (c rest) patchConfig(r *http.Request) (reply, error) {
	sent, err := readConfig(r)
	if err != nil {
		return reply{}, err
	}
	return c.updateConfig(r, func(name string, old Settings) (properties, error) {
		if old.Revision == 0 {
			return sent, newProblem(http.StatusNotFound, notFound, name)
		}
		config := withName(name, old.Config)
		maps.Copy(config, property.Unmask(sent.set, old.Config))
		for _, name := range sent.null {
			delete(config, name)
		}
		return properties{set: config}, nil
	})
}

// updateConfig passes a connector's current settings to the update callback, then validates and
// stores the configuration that it returns. It retries after a concurrent modification.
func (c rest) updateConfig(r *http.Request, update func(name string, old Settings) (properties, error)) (reply, error) {
	ctx, name := r.Context(), r.PathValue("name")
	for {
		old, err := c.loadSettings(ctx, name)
		if err != nil && !errors.Is(err, offsets.ErrUnknownConnector) {
			return reply{}, err
		}
		config, err := update(name, old)
		if err == nil {
			err = c.requireValid(ctx, name, config)
		}
		if err != nil {
			return reply{}, err
		}
		switch err := c.storeConfig(ctx, name, config.set, old.Revision, offsets.Running); {
		case errors.Is(err, offsets.ErrChanged) && ctx.Err() == nil:
			continue
		case err != nil:
			return reply{}, err
		case old.Revision == 0:
			return c.createdReply(r, name, config.set), nil
		}
		all, err := c.Worker.States(ctx)
		return ok(c.connectorInfo(r, name, Settings{Config: config.set}, all[name])), err
	}
}

func (c rest) deleteConnector(r *http.Request) (reply, error) {
	name := r.PathValue("name")
	ctx, cancel := context.WithTimeout(r.Context(), clusterTimeout)
	defer cancel()
	return reply{code: http.StatusNoContent}, asNotFound(c.Worker.Delete(ctx, name), notFound, name)
}
