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
	"cdcd/source"
)

// heartbeats returns nil if heartbeats are off. A connector's first session writes one
// immediately, as Debezium does after its snapshot.
func (s *session) heartbeats() *pipeline.Heartbeats {
	cfg := s.cfg.Heartbeat
	if cfg.Interval == 0 {
		return nil
	}
	h := &pipeline.Heartbeats{Printer: s.json.Heartbeats(cfg.Topic), Interval: cfg.Interval, Immediate: s.at.first, Now: time.Now}
	if cfg.Query != "" {
		h.Action = (&action{statement: &statement{cfg: s.cfg}, confirm: s.deps.Store.Confirm, log: s.deps.Logger}).runWhenDue
	}
	return h
}

// runWhenDue runs the action with each heartbeat, beside the stream: a statement that
// waits for a lock holds nothing up.
func (a *action) runWhenDue(ctx context.Context, due <-chan struct{}) error {
	defer a.close()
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

// action is what is done with each heartbeat.
type action struct {
	statement interface {
		execute(ctx context.Context) error
		close()
	}
	confirm func(ctx context.Context) error
	log     *zap.Logger
}

// ErrAction says that heartbeat.action.query cannot succeed.
var ErrAction = errors.New("heartbeat.action.query: the server refuses the statement")

// run runs the statement once, if this process still owns the connector: the
// records of one that was taken over are fenced by Kafka, but its statements are
// not by the server. What an owner began before it lost the connector may still
// come to its end. As in Debezium a statement that cannot succeed ends the
// connector, and any other failure is logged.
func (a *action) run(ctx context.Context) error {
	switch err := a.confirm(ctx); {
	case errors.Is(err, ErrUnavailable):
		a.log.Warn("heartbeat.action.query was left out: the cluster does not say whose the connector is", zap.Error(err))
		return nil
	case err != nil:
		return err
	}
	err := a.statement.execute(ctx)
	var refused *mysql.MyError
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &refused):
		a.close()
		a.log.Error("heartbeat.action.query failed", zap.Error(err))
	case refused.State == "42000" || refused.State == "3D000":
		return fmt.Errorf("%w (error %d, SQL state %s)", ErrAction, refused.Code, refused.State)
	case refused.Code == mysql.ER_OPTION_PREVENTS_STATEMENT:
		a.log.Error("heartbeat.action.query failed", zap.Uint16("code", refused.Code), zap.String("state", refused.State),
			zap.String("fix", "the server is probably read-only; remove the property if the connector reads a replica"))
	default: // its text may quote the statement
		a.log.Error("heartbeat.action.query failed", zap.Uint16("code", refused.Code), zap.String("state", refused.State))
	}
	return nil
}

func (a *action) close() { a.statement.close() }

// statement is heartbeat.action.query on a connection of its own.
type statement struct {
	cfg config.Config
	srv *source.Server
}

func (s *statement) execute(ctx context.Context) error {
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

func (s *statement) close() {
	if s.srv != nil {
		_ = s.srv.Close()
		s.srv = nil
	}
}
