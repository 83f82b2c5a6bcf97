package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"cdcd/cluster"
	"cdcd/connector/signal"
	"cdcd/daemon"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
)

// connectorControl operates connectors, through the cluster port or the REST API. Each request
// has a time limit.
type connectorControl struct {
	local *daemon.Config // nil for the REST API
	node  nodeClient
}

// controlCommand makes cmd run the callback. Without --node and --token it uses the cluster port,
// which works even if the node's REST API accepts no changes.
func controlCommand(config *string, cmd *cobra.Command, do func(cmd *cobra.Command, c connectorControl, args []string) error) *cobra.Command {
	var f nodeFlags
	f.registerOptional(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.config = *config
		c, err := f.newControl(cmd)
		if err != nil {
			return err
		}
		return do(cmd, c, args)
	}
	return cmd
}

// registerOptional is like register, for a command that uses the cluster port by default.
func (f *nodeFlags) registerOptional(cmd *cobra.Command) {
	f.register(cmd)
	cmd.Flag("node").Usage = "URL of a node, such as http://127.0.0.1:8083 (default: the cluster in --config)"
}

// newFinder is like newControl, for a command that needs cdcd.yaml even with --node.
func (f *nodeFlags) newFinder(cmd *cobra.Command) (daemon.Finder, error) {
	c, err := f.newControl(cmd)
	if err != nil {
		return daemon.Finder{}, err
	}
	if c.local != nil {
		return daemon.Finder{Config: *c.local}, nil
	}
	cfg, err := daemon.LoadConfig(f.config)
	if err != nil {
		return daemon.Finder{}, fmt.Errorf("this command needs a copy of the node's cdcd.yaml, also with --node: %w", err)
	}
	return daemon.Finder{Config: cfg, Node: c.node.doJSON}, nil
}

func (f *nodeFlags) newControl(cmd *cobra.Command) (connectorControl, error) {
	if _, err := nodeURL(f.node); err != nil && cmd.Flags().Changed("node") {
		return connectorControl{}, err // an unset shell variable must not select the local cluster
	}
	if f.node != "" || f.token != "" {
		node, err := f.newClient()
		return connectorControl{node: node}, err
	}
	cfg, err := daemon.LoadConfig(f.config)
	return connectorControl{local: &cfg}, err
}

// send makes a request that has no result: an HTTP request, or its equivalent on the cluster port.
func (c connectorControl) send(ctx context.Context, method, path string, body any, local func(context.Context, *cluster.Client) error) error {
	if c.local != nil {
		return callCluster(ctx, *c.local, local)
	}
	_, err := c.node.do(ctx, method, path, body)
	return err
}

func (c connectorControl) setTarget(ctx context.Context, name string, t offsets.Target) error {
	route := map[offsets.Target]string{offsets.Paused: "pause", offsets.Running: "resume", offsets.Stopped: "stop"}[t]
	return c.send(ctx, http.MethodPut, connectorPath(name, route), nil, func(ctx context.Context, client *cluster.Client) error {
		return daemon.NewAdmin(client).SetTarget(ctx, name, t)
	})
}

func (c connectorControl) deleteConnector(ctx context.Context, name string) error {
	return c.send(ctx, http.MethodDelete, connectorPath(name), nil, func(ctx context.Context, client *cluster.Client) error {
		return daemon.NewAdmin(client).Delete(ctx, name)
	})
}

// restart also returns the connector's target state, which a restart does not change.
func (c connectorControl) restart(ctx context.Context, name string) (target string, _ error) {
	v, err := c.fetchView(ctx)
	if err != nil {
		return "", err
	}
	target, path := v.Connectors[name].Target, connectorPath(name, "restart")+"?includeTasks=true"
	if target == offsets.Paused.String() { // only this route restarts the archiver
		path = connectorPath(name, "tasks", "0", "restart")
	}
	return target, c.send(ctx, http.MethodPost, path, nil, func(ctx context.Context, client *cluster.Client) error {
		return daemon.NewAdmin(client).Restart(ctx, name)
	})
}

func (c connectorControl) sendSignal(ctx context.Context, name string, m signal.Message) error {
	return c.send(ctx, http.MethodPost, connectorPath(name, "signals"), json.RawMessage(m.Text()), func(ctx context.Context, client *cluster.Client) error {
		return client.Deliver(ctx, name, m.Text())
	})
}

func (c connectorControl) sendBarrier(ctx context.Context, name string, r repair.BarrierRequest) (response repair.BarrierResponse, err error) {
	if c.local == nil {
		err = c.node.doJSON(ctx, http.MethodPost, connectorPath(name, "barrier"), r, &response)
		return response, err
	}
	err = callCluster(ctx, *c.local, func(ctx context.Context, client *cluster.Client) (err error) {
		response, err = daemon.NewAdmin(client).Barrier(ctx, name, r)
		return err
	})
	return response, err
}

// fetchView returns the cluster status, which may be stale.
func (c connectorControl) fetchView(ctx context.Context) (v cluster.View, err error) {
	if c.local == nil {
		s, err := c.node.fetchStatus(ctx)
		return s.Cluster, err
	}
	err = callCluster(ctx, *c.local, func(ctx context.Context, client *cluster.Client) (err error) {
		v, err = client.View(ctx)
		return err
	})
	return v, err
}
