package daemon

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"cdcd/api/connect"
	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/internal/health/status"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/schema"
)

// appliedConnector is the input of a command that connects to a connector's systems itself.
type appliedConnector struct {
	Stored cluster.Stored    // over HTTP, Stored.Config is a hash
	Config map[string]string // decrypted, with unresolved references; nil from the cluster port

	// These fields are set only over HTTP.
	Shared  map[string]string // see listSharedSettings
	DataDir string            // see locateDataDir
	Systems map[string]string `json:",omitempty"` // see identifySystems
	History []versionedTable  `json:",omitempty"`
}

// versionedTable adds the version, which the JSON of a table omits.
type versionedTable struct {
	Version schema.Version
	Table   schema.Table
}

// DescribeApplied returns a connector's configuration, including its passwords, for a [NodeAPI].
// with selects an expensive part: "history" or "systems".
func (c connectWorker) DescribeApplied(ctx context.Context, name, with string) (any, error) {
	store := c.offsetStore(name)
	stored, err := store.Load(ctx)
	if err != nil {
		return nil, wrapUnavailable(err)
	}
	if stored.Config == nil {
		return nil, offsets.ErrUnknownConnector
	}
	hash, o := sha256.Sum256(stored.Config), stored.Offset
	a := appliedConnector{
		Stored: cluster.Stored{Config: hash[:], Level: stored.Level},
		Shared: listSharedSettings(c.settings), DataDir: locateDataDir(c.settings.Config),
	}
	a.Stored.Offset = offsets.Offset{Position: o.Position, Keys: o.Keys, Schema: o.Schema, DeadLetterTotal: o.DeadLetterTotal}
	if a.Config, err = openConfig(c.key, name, stored.Config); err != nil {
		return a, err
	}
	switch with {
	case "history":
		history, err := readHistory(ctx, store)
		for _, t := range history {
			a.History = append(a.History, versionedTable{t.Version, *t})
		}
		return a, wrapUnavailable(err)
	case "systems":
		cfg, target, err := Finder{Config: c.settings.Config}.resolve(name, a, false)
		if err == nil {
			a.Systems, err = identifySystems(ctx, cfg, target)
		}
		return a, err
	}
	return a, nil
}

// listSharedSettings returns the settings of cdcd.yaml that determine where and how records are written,
// without secrets. With other values, store gc could delete objects that are still referenced.
func listSharedSettings(s Settings) map[string]string {
	shared := map[string]string{
		"cluster.name":            s.Config.Cluster.Name,
		"kafka.bootstrap.servers": strings.Join(slices.Sorted(slices.Values(s.Kafka.Brokers)), ","),
	}
	const pulsarURL = pulsarPrefix + "client.serviceUrl"
	shared["pulsar.client.serviceUrl"] = property.Mask(property.Map{pulsarURL: s.Config.Pulsar["client.serviceUrl"]})[pulsarURL]
	for name, value := range property.Mask(s.worker().Properties) {
		shared["worker."+name] = value
	}
	return shared
}

// checkShared returns an error if the local cdcd.yaml does not describe the node's cluster.
func (a appliedConnector) checkShared(s Settings) error {
	if a.Shared == nil {
		return nil
	}
	local := listSharedSettings(s)
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(local)), slices.Sorted(maps.Keys(a.Shared))) {
		if local[name] != a.Shared[name] {
			return fmt.Errorf("%s differs between the node and the local cdcd.yaml; pass a copy of the node's file with --config", name)
		}
	}
	return nil
}

// locateDataDir returns host:directory.
func locateDataDir(c Config) string {
	host, _ := os.Hostname() // without it, only the directories are compared
	return host + ":" + c.ConnectorWorker().DataDir
}

// NodeAPI sends a request to a node's REST API, and decodes the JSON response. If the node refuses the
// request, the error wraps a [connect.Problem].
type NodeAPI func(ctx context.Context, method, path string, body, response any) error

// httpAdmin implements connectorAdmin with the REST API.
type httpAdmin struct{ api NodeAPI }

// call adds the sentinel errors that end the retries of a verification.
func (h httpAdmin) call(ctx context.Context, method, name, route string, body, response any) error {
	err := h.api(ctx, method, "/connectors/"+url.PathEscape(name)+"/"+route, body, response)
	switch p, refused := errors.AsType[*connect.Problem](err); {
	case !refused, p.Code >= http.StatusInternalServerError:
	case p.Code != http.StatusConflict:
		return &translatedError{err, [2]error{cluster.ErrUseless, repair.ErrRejected}}
	case frozen.Recognize(p.Cause, p.Message).Code == "cluster.not-finalized":
		return &translatedError{err, [2]error{offsets.ErrLevel, p}}
	}
	return err
}

func (h httpAdmin) loadApplied(ctx context.Context, name string) (a appliedConnector, err error) {
	err = h.call(ctx, http.MethodGet, name, "applied", nil, &a)
	return a, err
}

func (h httpAdmin) loadHistory(ctx context.Context, name string) ([]*schema.Table, error) {
	var a appliedConnector
	err := h.call(ctx, http.MethodGet, name, "applied?with=history", nil, &a)
	history := make([]*schema.Table, len(a.History))
	for i, t := range a.History {
		t.Table.Version = t.Version
		t.Table.Share()
		history[i] = &t.Table
	}
	return history, err
}

// Barrier is like [Admin.Barrier].
func (h httpAdmin) Barrier(ctx context.Context, name string, r repair.BarrierRequest) (response repair.BarrierResponse, err error) {
	err = h.call(ctx, http.MethodPost, name, "barrier", r, &response)
	return response, err
}

// Repair is like [Admin.Repair].
func (h httpAdmin) Repair(ctx context.Context, name string, r repair.Request) (response repair.Response, err error) {
	err = h.call(ctx, http.MethodPost, name, "repair", r, &response)
	return response, err
}

// Marks is like [Admin.Marks].
func (h httpAdmin) Marks(ctx context.Context, name string) (list status.MarkList, err error) {
	err = h.call(ctx, http.MethodGet, name, "marks", nil, &list)
	return list, err
}

// ClearMarks is like [Admin.ClearMarks].
func (h httpAdmin) ClearMarks(ctx context.Context, name string, r status.ClearRequest) (response status.ClearResponse, err error) {
	err = h.call(ctx, http.MethodPost, name, "marks/clear", r, &response)
	return response, err
}
