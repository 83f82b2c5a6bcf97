package api

import (
	"context"
	"net/http"
	"slices"

	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/internal/health/status"
)

// verifier is an optional interface of [Connectors].
type verifier interface {
	Verifications(ctx context.Context, name string) (status.VerificationList, error)
	StartVerification(ctx context.Context, name string, r status.VerifyRequest) (status.QueueResponse, error)
	ApproveRepairs(ctx context.Context, name string, r status.ApproveRequest) (status.QueueResponse, error)
}

// verificationHandler logs a request before it is sent, because a request that times out may have an effect.
type verificationHandler struct {
	connectors verifier
	access     *access.Guard
	refusals   *refusalReporter
	log        *zap.Logger
}

func (h verificationHandler) serveList(w http.ResponseWriter, r *http.Request) {
	serveRequest(w, r, func(ctx context.Context, name string, _ struct{}) (status.VerificationList, error) {
		return h.connectors.Verifications(ctx, name)
	})
}

func (h verificationHandler) serveStart(w http.ResponseWriter, r *http.Request) {
	serveRequest(w, r, func(ctx context.Context, name string, request status.VerifyRequest) (status.QueueResponse, error) {
		if refusal := h.access.Check(r, access.Administer); request.Repair && refusal != nil {
			h.refusals.report(r, refusal)
			return status.QueueResponse{}, refusal
		}
		if err := request.Validate(); err != nil {
			return status.QueueResponse{}, connect.ProblemOf(http.StatusBadRequest, err)
		}
		h.auditLogger(r).Info("verification requested through the HTTP API", zap.Bool("repair", request.Repair), zap.Bool("marked", request.Marked),
			zap.Int("total", len(request.Tables)), zap.Strings("tables", request.Tables[:min(len(request.Tables), marksPerLine)]))
		return h.connectors.StartVerification(ctx, name, request)
	})
}

func (h verificationHandler) serveApprove(w http.ResponseWriter, r *http.Request) {
	serveRequest(w, r, func(ctx context.Context, name string, request status.ApproveRequest) (status.QueueResponse, error) {
		if err := request.Validate(); err != nil {
			return status.QueueResponse{}, connect.ProblemOf(http.StatusBadRequest, err)
		}
		for repairs := range slices.Chunk(request.Repairs, marksPerLine) {
			h.auditLogger(r).Info("approval of repairs requested through the HTTP API", zap.Int("total", len(request.Repairs)), zap.Reflect("repairs", repairs))
		}
		return h.connectors.ApproveRepairs(ctx, name, request)
	})
}

func (h verificationHandler) auditLogger(r *http.Request) *zap.Logger {
	return h.log.With(zap.String("connector", r.PathValue("name")), zap.String("user", h.access.Name(r)), zap.String("remote", r.RemoteAddr))
}
