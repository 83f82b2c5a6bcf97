package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/internal/verify/repair"
)

// repairer is an optional interface of [Connectors].
type repairer interface {
	Barrier(ctx context.Context, name string, r repair.BarrierRequest) (repair.BarrierResponse, error)
	Repair(ctx context.Context, name string, r repair.Request) (repair.Response, error)
}

type repairHandler struct {
	connectors repairer
	access     *access.Guard
	log        *zap.Logger
}

func (h repairHandler) serveBarrier(w http.ResponseWriter, r *http.Request) {
	serveRequest(w, r, func(ctx context.Context, name string, request repair.BarrierRequest) (repair.BarrierResponse, error) {
		if len(request.Verified) > 0 {
			statusOnly := h.access.Check(r, access.Administer) != nil
			for i := range request.Verified {
				request.Verified[i].StatusOnly = statusOnly
			}
			h.log.Info("verification results reported through the HTTP API", zap.String("connector", name), zap.Int("total", len(request.Verified)),
				zap.String("user", h.access.Name(r)), zap.String("remote", r.RemoteAddr))
		}
		return h.connectors.Barrier(ctx, name, request)
	})
}

// serveRepair logs the request before it is sent, because a request that times out may have an effect.
func (h repairHandler) serveRepair(w http.ResponseWriter, r *http.Request) {
	serveRequest(w, r, func(ctx context.Context, name string, request repair.Request) (repair.Response, error) {
		h.log.Info("repair requested through the HTTP API", zap.String("connector", name), zap.Int("keys", len(request.Keys)),
			zap.String("user", h.access.Name(r)), zap.String("remote", r.RemoteAddr))
		return h.connectors.Repair(ctx, name, request)
	})
}

// serveRequest sends the request body to a connector, and writes the connector's response.
func serveRequest[In, Out any](w http.ResponseWriter, r *http.Request, send func(context.Context, string, In) (Out, error)) {
	var request In
	if err := decodeRequest(w, r, &request); err != nil {
		connect.Refuse(w, err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), signalTimeout)
	defer cancel()
	name := r.PathValue("name")
	response, err := send(ctx, name, request)
	if err != nil {
		connect.Refuse(w, connect.Missing(err, name))
		return
	}
	connect.Answer(w, http.StatusOK, response)
}

// decodeRequest parses a body, which may be empty. It omits the parser's error, which may quote a key.
func decodeRequest(w http.ResponseWriter, r *http.Request, request any) error {
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, repair.MaxBytes))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(request)
	if err == nil || errors.Is(err, io.EOF) {
		return nil
	}
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return &connect.Problem{Code: http.StatusRequestEntityTooLarge, Message: fmt.Sprintf("the request exceeds the limit of %d bytes", tooLarge.Limit)}
	}
	return &connect.Problem{Code: http.StatusBadRequest, Message: "cannot parse the request: invalid JSON, an unknown field or a wrong type"}
}
