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

// markStore is an optional interface of [Connectors].
type markStore interface {
	Marks(ctx context.Context, name string) (status.MarkList, error)
	ClearMarks(ctx context.Context, name string, r status.ClearRequest) (status.ClearResponse, error)
}

type markHandler struct {
	connectors markStore
	access     *access.Guard
	log        *zap.Logger
}

// marksPerLine keeps a line of the audit log short enough for log collectors.
const marksPerLine = 100

func (h markHandler) serveList(w http.ResponseWriter, r *http.Request) {
	serveRequest(w, r, func(ctx context.Context, name string, _ struct{}) (status.MarkList, error) {
		return h.connectors.Marks(ctx, name)
	})
}

// serveClear also logs a failed request, because it may have had an effect.
func (h markHandler) serveClear(w http.ResponseWriter, r *http.Request) {
	serveRequest(w, r, func(ctx context.Context, name string, request status.ClearRequest) (status.ClearResponse, error) {
		if err := request.Validate(); err != nil {
			return status.ClearResponse{}, connect.ProblemOf(http.StatusBadRequest, err)
		}
		log := h.log.With(zap.String("connector", name), zap.String("by", request.By), zap.String("user", h.access.Name(r)), zap.String("remote", r.RemoteAddr))
		response, err := h.connectors.ClearMarks(ctx, name, request)
		for keys := range slices.Chunk(response.Cleared, marksPerLine) {
			log.Info("marks cleared through the HTTP API", zap.Int("total", len(response.Cleared)), zap.Reflect("marks", keys))
		}
		if err != nil {
			log.Info("a request to clear marks failed, and may have cleared some", zap.String("reason", string(request.Reason)),
				zap.Stringers("outputs", request.Outputs[:min(len(request.Outputs), marksPerLine)]), zap.Error(err))
		}
		return response, err
	})
}
