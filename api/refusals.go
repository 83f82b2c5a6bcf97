package api

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"cdcd/api/access"
	"cdcd/api/connect"
)

// refusalReporter logs and counts unauthorized requests, which may be attempts to guess a
// token.
type refusalReporter struct {
	log   *zap.Logger // sampled to a few entries per second
	count *prometheus.CounterVec
}

func newRefusalReporter(cfg Config) *refusalReporter {
	r := &refusalReporter{
		log: cfg.auditLogger().WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core {
			return zapcore.NewSamplerWithOptions(c, time.Second, 5, 0)
		})),
		count: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "cdcd", Subsystem: "http", Name: "refused_changes_total", Help: "Rejected changes and failed logins to the status page, by code (401 or 403). Alert on it to detect token guessing.",
		}, []string{"code"}),
	}
	for _, code := range []int{http.StatusUnauthorized, http.StatusForbidden} {
		r.count.WithLabelValues(strconv.Itoa(code))
	}
	if cfg.Registerer != nil {
		cfg.Registerer.MustRegister(r.count)
	}
	return r
}

// rejectRequest responds to an unauthorized request and reports it.
func (f *refusalReporter) rejectRequest(w http.ResponseWriter, r *http.Request, refusal *access.Refusal) {
	f.report(r, refusal)
	connect.Refuse(w, refusal)
}

// report logs an unauthorized request, and counts it if it attempted a change or a login. It
// never logs credentials or the body.
func (f *refusalReporter) report(r *http.Request, refusal *access.Refusal) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		f.count.WithLabelValues(strconv.Itoa(refusal.Code)).Inc()
	}
	f.log.Warn("unauthorized HTTP request rejected", zap.String("method", r.Method), zap.String("path", fmt.Sprintf("%.200s", r.URL.Path)), zap.String("connector", fmt.Sprintf("%.1024s", r.PathValue("name"))),
		zap.Int("code", refusal.Code), zap.String("remote", r.RemoteAddr), zap.Error(refusal))
}
