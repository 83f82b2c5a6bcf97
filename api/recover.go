package api

import (
	"net/http"

	"go.uber.org/zap"

	"cdcd/api/connect"
	"cdcd/internal/base/panics"
)

// recoverPanics responds with status 500 and logs the stack if a handler panics. By default,
// net/http would close the connection and log the panic value, which may be a secret from the
// request.
func recoverPanics(next http.Handler, log *zap.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := panics.Catch(func() { next.ServeHTTP(w, r) }); err != nil {
			log.Error("HTTP request failed", zap.String("method", r.Method), zap.String("path", r.URL.Path), zap.Error(err), zap.String("stack", err.Stack))
			connect.Refuse(w, err)
		}
	})
}
