package connect

import (
	"context"
	"net/http"

	"go.uber.org/zap"

	"cdcd/internal/membership"
)

// clusterChanger is a [Worker] that serves cdcd cluster.
type clusterChanger interface {
	ChangeCluster(ctx context.Context, r membership.Request) error
}

// maxClusterBody limits the ids and addresses that reach raft and the log.
const maxClusterBody = 4 << 10

// changeCluster rejects anonymous callers even if they have the administer role, because a new
// member receives the whole raft log, and the cluster port may require a certificate.
func (c rest) changeCluster(changer clusterChanger) endpoint {
	return func(r *http.Request) (_ reply, err error) {
		var request membership.Request
		user := c.Access.Name(r)
		defer func() { // a failed request may have had an effect
			c.Logger.Info("cluster change requested through the HTTP API", zap.Reflect("change", request),
				zap.Bool("succeeded", err == nil), zap.String("user", user), zap.String("remote", r.RemoteAddr))
		}()
		if user == "" {
			return reply{}, newProblem(http.StatusForbidden, "changing the cluster over HTTP requires authentication; set http.token, or run the command on a node without --node")
		}
		if request, err = readClusterRequest(r); err != nil {
			return reply{}, err
		}
		return reply{code: http.StatusNoContent}, changer.ChangeCluster(r.Context(), request)
	}
}

// readClusterRequest returns no part of an invalid request, which may contain credentials.
func readClusterRequest(r *http.Request) (request membership.Request, _ error) {
	r.Body = http.MaxBytesReader(nil, r.Body, maxClusterBody)
	if err := readStrings(r, map[string]*string{"action": &request.Action, "node": &request.Node, "address": &request.Address}); err != nil {
		return membership.Request{}, err
	}
	if err := request.Validate(); err != nil {
		return membership.Request{}, badRequest("%v", err)
	}
	return request, nil
}
