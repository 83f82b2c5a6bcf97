package daemon

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/internal/verify"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/kafka"
)

// RemoteConnector is a client for one connector of a running cluster. Its barriers and repairs fail
// once the connector's configuration has changed.
type RemoteConnector struct {
	Config config.Config // with resolved secrets, and the key encoding in use
	Kafka  kafka.Config  // zero for another sink
	// Identity is a hash that changes with the properties that can affect a verification's scan.
	Identity string

	admin  connectorAdmin
	sealed []byte
}

// connectorAdmin sends the requests of a [RemoteConnector].
type connectorAdmin interface {
	connectorLoader
	Barrier(ctx context.Context, name string, r repair.BarrierRequest) (repair.BarrierResponse, error)
	Repair(ctx context.Context, name string, r repair.Request) (repair.Response, error)
	Marks(ctx context.Context, name string) (status.MarkList, error)
	ClearMarks(ctx context.Context, name string, r status.ClearRequest) (status.ClearResponse, error)
}

// connectorLoader reads what the cluster stores about a connector.
type connectorLoader interface {
	loadApplied(ctx context.Context, name string) (appliedConnector, error)
	loadHistory(ctx context.Context, name string) ([]*schema.Table, error)
}

// portAdmin implements connectorAdmin with the cluster port.
type portAdmin struct {
	Admin
	client *cluster.Client
}

func (p portAdmin) loadApplied(ctx context.Context, name string) (appliedConnector, error) {
	ctx, cancel := context.WithTimeout(ctx, raftTimeout)
	defer cancel()
	stored, err := p.client.Store(name).Load(ctx)
	return appliedConnector{Stored: stored}, err
}

func (p portAdmin) loadHistory(ctx context.Context, name string) ([]*schema.Table, error) {
	return readHistory(ctx, p.client.Store(name))
}

// FetchConnector loads a connector's configuration from the cluster, and resolves its references in
// this process.
func FetchConnector(ctx context.Context, cfg Config, client *cluster.Client, name string) (*RemoteConnector, error) {
	return Finder{Config: cfg}.FetchConnector(ctx, client, name)
}

// FetchConnector is like the function [FetchConnector]. It uses client only if f.Node is nil.
func (f Finder) FetchConnector(ctx context.Context, client *cluster.Client, name string) (*RemoteConnector, error) {
	c := &RemoteConnector{Config: config.Config{Name: name}, admin: httpAdmin{f.Node}}
	if f.Node == nil {
		c.admin = portAdmin{NewAdmin(client), client}
	}
	a, err := c.load(ctx)
	if err != nil {
		return nil, err
	}
	if a.Config, err = f.openProperties(name, a); err != nil {
		return nil, err
	}
	identity := verify.IdentifyConfig(property.Key{}, a.Config, f.Config.ConnectorWorker().Properties) // the command adds the work key
	parsed, target, err := f.resolve(name, a, true)
	if err == nil {
		err = f.checkSystems(ctx, parsed, target, kafkaSystem, databaseSystem, storeSystem)
	}
	if err != nil {
		return nil, err
	}
	stored := a.Stored
	if usesLegacyKeys(parsed, stored) {
		if parsed.Format, _, err = parsed.LegacyFormat(); err != nil {
			return nil, err
		}
	}
	c.Config, c.Kafka, c.sealed = parsed, target.Config, stored.Config
	c.Identity = fmt.Sprint(identity, parsed.Format.LegacyKeys)
	return c, nil
}

// identifyConfig returns a hash that changes with a connector's configuration and the version of cdcd.
func identifyConfig(sealed []byte, w config.Worker) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, Version(), sealed, w.Properties)))
}

// usesLegacyKeys reports whether the connector's session has chosen the key encoding of cdcd 0.2.
// The state in raft may be older than that session.
func usesLegacyKeys(cfg config.Config, stored cluster.Stored) bool {
	if stored.Level < offsets.Level3 {
		return true
	}
	keys := cmp.Or(cfg.Keys, stored.Offset.Keys)
	return keys == event.LegacyKeys || (keys == "" && stored.Offset.Schema != 0)
}

func (c *RemoteConnector) load(ctx context.Context) (appliedConnector, error) {
	a, err := c.admin.loadApplied(ctx, c.Config.Name)
	switch stored := a.Stored; {
	case err != nil:
		return a, fmt.Errorf("load the configuration from the cluster: %w", err)
	case stored.Config == nil:
		return a, fmt.Errorf("%w: it was deleted, or the leader runs an older release; check cdcd status", repair.ErrRejected)
	case c.sealed != nil && !bytes.Equal(stored.Config, c.sealed):
		return a, fmt.Errorf("%w: its configuration has changed; verify it again", repair.ErrRejected)
	}
	return a, nil
}

// Tables returns the connector's current table definitions, and all stored versions.
func (c *RemoteConnector) Tables(ctx context.Context) (current, history []*schema.Table, err error) {
	if history, err = c.admin.loadHistory(ctx, c.Config.Name); err != nil || len(history) == 0 {
		return nil, nil, err
	}
	current, err = verify.CurrentTables(history)
	return current, history, err
}

// Barrier calls [Admin.Barrier].
func (c *RemoteConnector) Barrier(ctx context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	if _, err := c.load(ctx); err != nil {
		return repair.BarrierResponse{}, err
	}
	return c.admin.Barrier(ctx, c.Config.Name, r)
}

// Repair calls [Admin.Repair].
func (c *RemoteConnector) Repair(ctx context.Context, r repair.Request) (repair.Response, error) {
	if _, err := c.load(ctx); err != nil {
		return repair.Response{}, err
	}
	return c.admin.Repair(ctx, c.Config.Name, r)
}

// Marks calls [Admin.Marks].
func (c *RemoteConnector) Marks(ctx context.Context) (status.MarkList, error) {
	ctx, cancel := context.WithTimeout(ctx, raftTimeout)
	defer cancel()
	return c.admin.Marks(ctx, c.Config.Name)
}

// ClearMarks calls [Admin.ClearMarks].
func (c *RemoteConnector) ClearMarks(ctx context.Context, r status.ClearRequest) (status.ClearResponse, error) {
	if _, err := c.load(ctx); err != nil {
		return status.ClearResponse{}, err
	}
	return c.admin.ClearMarks(ctx, c.Config.Name, r)
}
