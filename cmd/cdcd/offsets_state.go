package main

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"cdcd/daemon"
	"cdcd/internal/reset/edit"
)

// stateFlags are the flags that the offsets and schema commands share.
type stateFlags struct {
	nodeFlags
	connector string
	asJSON    bool
}

func (f *stateFlags) register(cmd *cobra.Command) {
	addConfigFlag(cmd.Flags(), &f.config)
	f.nodeFlags.register(cmd)
	cmd.Flag("node").Usage = "URL of a node, such as http://127.0.0.1:8083 (default: the cluster in --config)"
	jsonFlags(cmd, &f.asJSON, "print JSON")
	addConnectorArg(cmd, &f.connector)
}

// stateAccess runs the operations of package edit, in this process or on a node.
type stateAccess interface {
	listPositions(ctx context.Context) (edit.Positions, error)
	listTables(ctx context.Context, table string) ([]edit.Table, error)
	// plan may also apply the change if it is already confirmed.
	plan(ctx context.Context, r edit.Request, confirmed bool) (*edit.Change, error)
	apply(ctx context.Context, r edit.Request, c *edit.Change) error
	// Online reports whether the daemon is running.
	Online() bool
}

// opener is [daemon.Inspect] or [daemon.Edit].
type opener func(ctx context.Context, config, connector string, log *zap.Logger) (*daemon.StoredConnector, error)

// withState passes the connector's state to do. It calls open unless the flags select HTTP.
func (f *stateFlags) withState(cmd *cobra.Command, open opener, do func(stateAccess) error) error {
	if _, err := nodeURL(f.node); err != nil && cmd.Flags().Changed("node") {
		return err // an unset shell variable must not select the local cluster
	}
	if f.node != "" || f.token != "" {
		node, err := f.newClient()
		if err != nil {
			return err
		}
		node.noTimeout = true
		return markInterrupted(cmd.Context(), do(remoteState{node, connectorPath(f.connector)}))
	}
	stored, err := open(cmd.Context(), f.config, f.connector, newLogger(cmd.ErrOrStderr(), quiet))
	if err != nil {
		return err
	}
	return errors.Join(do(localState{stored}), stored.Close())
}

// localState uses the cluster port, or the data directory of a stopped single node.
type localState struct{ *daemon.StoredConnector }

func (s localState) listPositions(context.Context) (edit.Positions, error) {
	return edit.ListPositions(s.Offsets()), nil
}

func (s localState) listTables(ctx context.Context, table string) ([]edit.Table, error) {
	history, err := s.History(ctx)
	return edit.ListTables(history, table), err
}

func (s localState) plan(ctx context.Context, r edit.Request, _ bool) (*edit.Change, error) {
	return r.Plan(ctx, s.StoredConnector)
}

func (localState) apply(ctx context.Context, _ edit.Request, c *edit.Change) error {
	return c.Apply(ctx)
}

// remoteState uses the REST API.
type remoteState struct {
	node nodeClient
	path string
}

func (remoteState) Online() bool { return true }

func (s remoteState) listPositions(ctx context.Context) (p edit.Positions, err error) {
	err = s.node.doJSON(ctx, http.MethodGet, s.path+"/positions", nil, &p)
	return p, err
}

func (s remoteState) listTables(ctx context.Context, table string) (tables []edit.Table, err error) {
	err = s.node.doJSON(ctx, http.MethodGet, s.path+"/schema?table="+url.QueryEscape(table), nil, &tables)
	return tables, err
}

func (s remoteState) plan(ctx context.Context, r edit.Request, confirmed bool) (*edit.Change, error) {
	c := &edit.Change{}
	if confirmed { // saves a second search of the binlog
		c.Digest = edit.Unconditional
	}
	return c, s.apply(ctx, r, c)
}

// apply replaces c with the node's response. Without a digest, the node only plans the change.
func (s remoteState) apply(ctx context.Context, r edit.Request, c *edit.Change) error {
	path := s.path + "/schema"
	if _, isReset := r.(edit.Reset); isReset {
		path = s.path + "/positions"
	}
	if c.Digest != "" {
		path += "?confirm=" + url.QueryEscape(c.Digest)
	}
	return s.node.doJSON(ctx, http.MethodPost, path, r, c)
}
