package connector

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/internal/problem"
	"cdcd/source"
)

// Differences from Debezium:
//   - A heartbeat waits for a transaction boundary, because it is written with the position.
//   - heartbeat.action.query runs in the background, and is skipped while its last run is
//     unfinished, so that a lock does not delay changes.

// newHeartbeats returns the pipeline's heartbeat settings, or nil if heartbeats are off. At a
// connector's first start, a heartbeat is written immediately, as Debezium does after its
// snapshot.
func (s *session) newHeartbeats() *pipeline.Heartbeats {
	cfg := s.cfg.Heartbeat
	if cfg.Interval == 0 {
		return nil
	}
	h := &pipeline.Heartbeats{Printer: s.encoder.Heartbeats(cfg.Topic), Interval: cfg.Interval, Immediate: s.at.initial, Now: time.Now}
	if cfg.Query != "" {
		h.Action = (&heartbeatAction{statement: &heartbeatStatement{cfg: s.cfg}, confirm: s.deps.Store.Confirm, log: s.log}).runWhenDue
	}
	return h
}

// runWhenDue runs heartbeat.action.query at each heartbeat. It runs concurrently with the
// stream, so a statement that waits for a lock does not delay records.
func (a *heartbeatAction) runWhenDue(ctx context.Context, due <-chan struct{}) error {
	defer a.statement.close()
	for {
		select {
		case <-due:
		case <-ctx.Done():
			return nil
		}
		if err := a.run(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

// heartbeatAction runs heartbeat.action.query.
type heartbeatAction struct {
	statement interface {
		execute(ctx context.Context) error
		close()
	}
	confirm func(ctx context.Context) error
	log     *zap.Logger
}

// ErrAction means that heartbeat.action.query failed permanently.
var ErrAction = problem.Kind{Code: "source.statement", Retry: problem.Never}.
	New("heartbeat.action.query: the server rejected the statement")

// run executes heartbeat.action.query once, if the connector is still assigned to this process.
// The check is needed because the database, unlike Kafka, does not fence a process that has
// lost the connector. A statement that is already running may still complete. As in Debezium, a
// statement that can never succeed stops the connector, and other failures are logged.
func (a *heartbeatAction) run(ctx context.Context) error {
	switch err := a.confirm(ctx); {
	case errors.Is(err, ErrUnavailable):
		a.log.Warn("skipping heartbeat.action.query: the cluster is unavailable, so this node cannot confirm that it should run the connector", zap.Error(err))
		return nil
	case err != nil:
		return err
	}
	err := a.statement.execute(ctx)
	var serverErr *mysql.MyError
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &serverErr):
		a.statement.close()
		a.log.Error("heartbeat.action.query failed", zap.Error(err))
	case (serverErr.State == "42000" || serverErr.State == "3D000") && !source.IsTransient(err): // 42000 includes connection limits
		return fmt.Errorf("%w (error %d, SQL state %s)", ErrAction, serverErr.Code, serverErr.State)
	case serverErr.Code == mysql.ER_OPTION_PREVENTS_STATEMENT:
		a.log.Error("heartbeat.action.query failed", zap.Uint16("code", serverErr.Code), zap.String("state", serverErr.State),
			zap.String("fix", "the server is probably read-only; remove the property if the connector reads a replica"))
	default: // omit the server's message, which may quote the statement
		a.log.Error("heartbeat.action.query failed", zap.Uint16("code", serverErr.Code), zap.String("state", serverErr.State))
	}
	return nil
}

// heartbeatStatement executes heartbeat.action.query on a dedicated connection.
type heartbeatStatement struct {
	cfg config.Config
	srv *source.Server
}

func (s *heartbeatStatement) execute(ctx context.Context) error {
	if s.srv == nil {
		srv, err := source.DialUser(ctx, s.cfg.Source())
		if err != nil {
			return err
		}
		s.srv = srv
	}
	_, err := s.srv.Query(ctx, s.cfg.Heartbeat.Query)
	return err
}

func (s *heartbeatStatement) close() {
	if s.srv != nil {
		_ = s.srv.Close()
		s.srv = nil
	}
}
