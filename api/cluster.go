package api

import (
	"context"
	"net/http"
	"time"

	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/internal/membership"
)

// clusterChanger is an optional interface of [Connectors].
type clusterChanger interface {
	AllowsClusterChanges() bool
	ChangeCluster(ctx context.Context, r membership.Request) error
}

const (
	maxClusterBody       = 4 << 10 // limits the ids and addresses that reach raft and the log
	clusterChangeTimeout = 10 * time.Second
)

type clusterHandler struct {
	cluster  clusterChanger
	access   *access.Guard
	refusals *refusalReporter
	log      *zap.Logger
}

// serveChange needs more than the administer role, because a new member receives the whole raft
// log, and the cluster port may require a certificate.
func (h clusterHandler) serveChange(w http.ResponseWriter, r *http.Request) {
	user := h.access.Name(r)
	if user == "" || !h.cluster.AllowsClusterChanges() {
		const why = "changing the cluster over HTTP requires http.membership: true and an authenticated administrator; run the command on a node, without --node and --token"
		h.refusals.rejectRequest(w, r, &access.Refusal{Code: http.StatusForbidden, Why: why})
		return
	}
	var request membership.Request
	r.Body = http.MaxBytesReader(w, r.Body, maxClusterBody)
	if err := decodeRequest(w, r, &request); err != nil {
		connect.Refuse(w, err)
		return
	}
	if err := request.Validate(); err != nil {
		connect.Refuse(w, connect.ProblemOf(http.StatusBadRequest, err))
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), clusterChangeTimeout)
	defer cancel()
	err := h.cluster.ChangeCluster(ctx, request)
	// A failed request is logged too, because it may have had an effect.
	h.log.Info("cluster change requested through the HTTP API", zap.Reflect("change", request),
		zap.Bool("succeeded", err == nil), zap.String("user", user), zap.String("remote", r.RemoteAddr))
	if err != nil {
		connect.Refuse(w, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
