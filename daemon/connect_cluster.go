package daemon

import (
	"context"
	"net/http"

	"cdcd/cluster"
	"cdcd/internal/membership"
)

// ChangeCluster sends a request to the cluster port, as cdcd cluster does on this node.
func (c connectWorker) ChangeCluster(ctx context.Context, r membership.Request) error {
	client, err := cluster.Dial(ctx, c.settings.Config.ClusterConfig())
	if err != nil {
		return err
	}
	defer client.Close()
	return asProblem(wrapUnavailable(r.Send(ctx, client)), http.StatusConflict, cluster.ErrUnknownNode, cluster.ErrQuorum, cluster.ErrOldRelease)
}

// AllowsClusterChanges returns the setting http.membership.
func (c connectWorker) AllowsClusterChanges() bool { return c.settings.Config.HTTP.Membership }
