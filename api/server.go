package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/connector"
	"cdcd/connector/signal"
	"cdcd/offsets"
)

// Component is a part of the daemon that reports its readiness and status. Its methods are
// called concurrently and must not block.
type Component interface {
	// Ready returns nil, or the reason why the component is not ready.
	Ready() error
	// Status returns a value that /status encodes as JSON.
	Status() any
}

// Notifier is a Component that keeps a connector's recent notifications. The server looks it up
// in Config.Parts under the key "connector NAME".
type Notifier interface {
	// Notifications returns the recent notifications as a value to encode as JSON.
	Notifications() any
}

// Connectors controls all connectors of the cluster, whichever node runs them. The daemon's
// implementation is also a [connect.Worker].
type Connectors interface {
	All(ctx context.Context) (map[string]Connector, error)
	SetTarget(ctx context.Context, name string, t offsets.Target) error
	Delete(ctx context.Context, name string) error
	// Signal returns once the signal's effect is durable. Its errors are those of
	// [connector.Connector.Signal].
	Signal(ctx context.Context, name string, m signal.Message) error
}

// Connector is the current state of a connector.
type Connector struct {
	Target offsets.Target
	Node   string          // "" while the connector is unassigned
	Phase  connector.Phase // lifecycle phase; "" until the node reports one
	Reason string          // why the connector makes no progress
}

// Config configures the HTTP server.
type Config struct {
	Listen   string // host:port
	Gatherer prometheus.Gatherer
	// Parts returns the daemon's components, keyed by name.
	Parts func() map[string]Component
	// NodeReady returns the reason why /readyz/node fails, or nil. If NodeReady is nil, that
	// route always succeeds.
	NodeReady func() error
	// Cluster returns the status of the whole cluster. It may be nil.
	Cluster func(context.Context) any
	// Connectors delivers signals to connectors. If it also implements [connect.Worker], the
	// server offers the Kafka Connect REST API. It may be nil.
	Connectors Connectors
	// Loggers holds the log levels that /admin/loggers sets. If it is nil, those levels have no
	// effect.
	Loggers *connect.Loggers
	// Version is the release of cdcd.
	Version string
	// Token is the API token that clients must send to make changes. If it is empty and Listen
	// is a loopback address, local callers may make changes without one.
	Token string
	// Access holds the users, roles and allowed CORS origins. If Access.Token is set, it
	// overrides Config.Token.
	Access access.Rules
	TLS    access.TLS
	Logger *zap.Logger // optional
	// AuditLogger logs changes and refused requests. It must ignore the levels set through
	// /admin/loggers, so that clients cannot silence it. If it is nil, Logger is used.
	AuditLogger *zap.Logger
	// Registerer registers the server's metrics. It may be nil.
	Registerer prometheus.Registerer
}

func (c Config) logger() *zap.Logger { return cmp.Or(c.Logger, zap.NewNop()) }

func (c Config) auditLogger() *zap.Logger { return cmp.Or(c.AuditLogger, c.logger()) }

// Server serves HTTP until it is closed.
type Server struct {
	http *http.Server
	addr net.Addr
	done chan struct{}
}

// Open listens on cfg.Listen and starts serving.
func Open(ctx context.Context, cfg Config) (*Server, error) {
	if _, err := access.New(cfg.Access, false, nil); err != nil {
		return nil, err
	}
	keys, err := cfg.TLS.Server(cfg.logger())
	if err != nil {
		return nil, err
	}
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("cannot listen for HTTP on %s: %w", cfg.Listen, err)
	}
	log := cfg.logger()
	local := l.Addr().(*net.TCPAddr).IP.IsLoopback()
	s := &Server{addr: l.Addr(), done: make(chan struct{}), http: newHTTP(Handler(cfg, local), log)}
	serve := s.http.Serve
	s.http.TLSConfig = keys
	if keys != nil {
		serve = func(l net.Listener) error { return s.http.ServeTLS(l, "", "") }
	}
	l = limitListener(l, maxConnections)
	go func() {
		defer close(s.done)
		if err := serve(l); !errors.Is(err, http.ErrServerClosed) {
			log.Error("HTTP server failed", zap.Error(err))
		}
	}()
	return s, nil
}

// newHTTP returns an HTTP server with timeouts that limit how long a slow client can hold a
// connection.
func newHTTP(handler http.Handler, log *zap.Logger) *http.Server {
	return &http.Server{
		Handler:           recoverPanics(handler, log),
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      time.Minute,
		IdleTimeout:       2 * time.Minute,
		ErrorLog:          zap.NewStdLog(log),
	}
}

// Addr returns the address that the server listens on.
func (s *Server) Addr() string { return s.addr.String() }

// Close stops the server. It waits for active requests until ctx is done.
func (s *Server) Close(ctx context.Context) error {
	err := s.http.Shutdown(ctx)
	if err != nil {
		_ = s.http.Close()
	}
	<-s.done
	return err
}
