package main

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"cdcd/daemon"
	"cdcd/internal/reset/edit"
)

// stateFlags are the flags that the offsets and schema commands share.
type stateFlags struct {
	config    string
	control   connectorControl
	connector string
	asJSON    bool
}

func (f *stateFlags) register(cmd *cobra.Command) {
	addConfigFlag(cmd.Flags(), &f.config)
	jsonFlags(cmd, &f.asJSON, "print JSON")
	run := cmd.RunE
	controlCommand(&f.config, cmd, func(cmd *cobra.Command, c connectorControl, args []string) error {
		f.control = c
		return run(cmd, args)
	})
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
	node := f.control.node
	if f.control.local == nil {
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

// The timeouts exceed the node's own, so they expire only if the node hangs.
const (
	stateTimeout = 30 * time.Second
	resetTimeout = 6*time.Hour + stateTimeout
)

func (s remoteState) send(ctx context.Context, timeout time.Duration, method, path string, body, response any) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.node.doJSON(ctx, method, path, body, response)
}

func (remoteState) Online() bool { return true }

func (s remoteState) listPositions(ctx context.Context) (p edit.Positions, err error) {
	err = s.send(ctx, stateTimeout, http.MethodGet, s.path+"/positions", nil, &p)
	return p, err
}

func (s remoteState) listTables(ctx context.Context, table string) (tables []edit.Table, err error) {
	err = s.send(ctx, stateTimeout, http.MethodGet, s.path+"/schema?table="+url.QueryEscape(table), nil, &tables)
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
	path, timeout := s.path+"/schema", 2*stateTimeout
	if _, isReset := r.(edit.Reset); isReset {
		path, timeout = s.path+"/positions", resetTimeout
	}
	if c.Digest != "" {
		path += "?confirm=" + url.QueryEscape(c.Digest)
	}
	return s.send(ctx, timeout, http.MethodPost, path, r, c)
}
