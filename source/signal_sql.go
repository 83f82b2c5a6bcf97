package source

import (
	"context"
	"fmt"
	"strings"
	"time"

	"cdcd/internal/problem"
)

// ErrSlowFilter means that a query with a signal's SQL returned no row in time.
var ErrSlowFilter = problem.New("signal.slow-filter", "the signal's filter returned no row within database.query.timeout.ms; "+
	"check whether it waits for a lock or needs an index, or raise the timeout")

// SetSignalSQL sets whether the next statements contain SQL from a signal. If so, [Server.Close]
// stops an interrupted statement, which the server could otherwise run indefinitely. With
// [Config.LimitSignalSQL], the query timeout also applies to each row of [Server.Stream], and causes
// [ErrSlowFilter].
func (s *Server) SetSignalSQL(on bool) { s.signalSQL = on }

func (s *Server) limitsSignalSQL() bool { return s.signalSQL && s.cfg.LimitSignalSQL && s.timeout > 0 }

func (s *Server) timeoutError() error {
	if s.limitsSignalSQL() {
		return ErrSlowFilter
	}
	return context.DeadlineExceeded
}

// startRowTimer calls expired if the server sends no row within the query timeout.
func (s *Server) startRowTimer(expired func()) (stop func()) {
	s.rowTimer = time.AfterFunc(s.timeout, expired)
	return func() {
		s.rowTimer.Stop()
		s.rowTimer = nil
	}
}

// withoutRowTimer calls f, which may wait for the sink, and then restarts the row timer.
func (s *Server) withoutRowTimer(f func() error) error {
	if s.rowTimer != nil {
		s.rowTimer.Stop()
		defer s.rowTimer.Reset(s.timeout)
	}
	return f()
}

// killTimeout limits how long Close tries to stop a statement on the server.
const killTimeout = 2 * time.Second

// killOnClose makes Close stop a signal's statement if ctx has interrupted it.
func (s *Server) killOnClose(ctx context.Context, statement string) {
	if !s.signalSQL || ctx.Err() == nil {
		return
	}
	s.kill.Store(new(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), killTimeout)
		defer cancel()
		_ = killStatement(ctx, *s.cfg, s.conn.GetConnectionID(), statement) // the caller reports the interruption
	}))
}

// killStatement ends a connection of the same account, which needs no privilege. It first compares
// the statement, because the ID may belong to another connection behind a proxy or after a restart.
func killStatement(ctx context.Context, cfg Config, id uint32, statement string) error {
	s, err := DialUser(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { _ = s.Quit() }()
	// On MySQL, information_schema.PROCESSLIST fails if a statement has a four-byte character.
	rows, err := s.QueryNamed(ctx, "SHOW PROCESSLIST")
	for _, row := range rows {
		// The server truncates the statement, and may replace such a character with question marks.
		running, _, _ := strings.Cut(row["Info"].String, "?")
		if row["Id"].String == fmt.Sprint(id) && row["User"].String == cfg.User && running != "" && strings.HasPrefix(statement, running) {
			_, err = s.Query(ctx, fmt.Sprintf("KILL %d", id))
		}
	}
	return err
}
