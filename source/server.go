package source

import (
	"cmp"
	"context"
	"crypto/tls"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog"
	"cdcd/internal/base/dial"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// Server is a connection for SQL statements. It is not safe for concurrent use.
type Server struct {
	conn    *client.Conn
	raw     net.Conn
	tls     *tls.Config
	timeout time.Duration       // the statement timeout; 0 disables it
	packets *mysqlpacket.Reader // reads raw result packets; nil until Stream is called

	cfg       *Config                // a pointer, so that Server stays comparable
	signalSQL bool                   // see SetSignalSQL
	rowTimer  *time.Timer            // limits the wait for the next row of a signal's SQL, or is nil
	kill      atomic.Pointer[func()] // stops an interrupted statement on the server
}

// Dial logs in, applies [SessionSettings] and runs the initial statements. It then selects
// UTF-8 and clears sql_mode, so that SHOW CREATE TABLE has the same format on every server.
// [ErrAccess], [ErrTLS], [ErrInClear] and [ErrInitial] are permanent errors. No error contains
// the password or statement text. With a server list, Dial uses the first reachable server.
func Dial(ctx context.Context, cfg Config) (*Server, error) {
	s, err := connect(ctx, cfg, true)
	if err != nil {
		return nil, err
	}
	if _, err := s.Query(ctx, "SET NAMES utf8mb4, SESSION sql_mode = ''"); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// DialUser opens a connection for user-supplied SQL. Unlike [Dial], it keeps the server's
// sql_mode and the effects of database.initial.statements. It then runs any additional
// statements that the caller passes.
func DialUser(ctx context.Context, cfg Config, more ...string) (*Server, error) {
	s, err := connect(ctx, cfg, false)
	if err != nil {
		return nil, err
	}
	for _, statement := range more {
		if _, err := s.Query(ctx, statement); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// connect logs in and initializes the session. multiStatements must be false for connections
// that run user-supplied SQL.
func connect(ctx context.Context, cfg Config, multiStatements bool) (*Server, error) {
	cfg, err := cfg.Choose(ctx, "")
	if err != nil {
		return nil, err
	}
	return cfg.logInWithKeeper(ctx, func(cfg Config) (*Server, error) { return connectOnce(ctx, cfg, multiStatements) })
}

func connectOnce(ctx context.Context, cfg Config, multiStatements bool) (*Server, error) {
	s, err := dialAndLogIn(ctx, cfg, multiStatements)
	if err != nil {
		user := cmp.Or(cfg.UserReference, cfg.User)
		if e, ok := errors.AsType[*mysql.MyError](err); ok {
			e.Message = strings.ReplaceAll(e.Message, "'"+cfg.User+"'", "'"+user+"'")
		}
		return nil, problem.Kind{Code: "source.unreachable", Generic: true, Locates: true}.Errorf("connect to %s as %s: %w", cfg.Address(), user, cfg.explainLoginError(err))
	}
	if err := s.initSession(ctx, cfg); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func dialAndLogIn(ctx context.Context, cfg Config, multiStatements bool) (*Server, error) {
	cfg, err := cfg.withToken(ctx) // AWS's response time does not count against the server
	if err != nil {
		return nil, err
	}
	if cfg.ConnectTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, cfg.ConnectTimeout, fmt.Errorf("%w after %v", ErrTimeout, cfg.ConnectTimeout))
		defer cancel()
	}
	secure, err := cfg.TLS.clientConfig(cfg.Host)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTLS, err)
	}
	s, err := login(ctx, cfg, secure, multiStatements)
	if cfg.TLS.Mode == TLSPreferred && err != nil && offersNoTLS(err) {
		return login(ctx, cfg, nil, multiStatements)
	}
	return s, err
}

// offersNoTLS reports whether err is go-mysql's untyped error for a server without TLS.
func offersNoTLS(err error) bool { return strings.Contains(err.Error(), "does not support TLS") }

// login makes one attempt to connect and authenticate. ctx applies to the entire attempt.
func login(ctx context.Context, cfg Config, secure *tls.Config, multiStatements bool) (*Server, error) {
	raw, err := dial.Open(ctx, "tcp", cfg.Address(), 0)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	guard := newLoginGuard(raw, cfg, secure == nil)
	if secure == nil {
		guard.Conn = binlog.EveryWay(raw, cfg.Password.Reveal())
	}
	defer context.AfterFunc(ctx, func() { interrupt(raw) })()
	conn, err := handshake(ctx, cfg, guard, secure, multiStatements)
	switch {
	case err == nil:
		guard.loggedIn = true
		return &Server{conn: conn, raw: raw, tls: secure, timeout: cfg.QueryTimeout, cfg: &cfg}, nil
	case guard.refused:
		err = ErrInClear
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case guard.requestedKey && (HasCode(err, mysql.ER_ACCESS_DENIED_ERROR) || errors.Is(err, errNotMySQL)): // the server returned no RSA key
		err = errNoRSAKey
	case secure != nil && guard.sentClientHello() && !isTLSError(err):
		err = fmt.Errorf("%w: %w", errNoHello, rootCause(err))
	case guard.packets > 0: // the client replied, so the server's greeting was valid
		err = binlog.Dismissed(err)
	}
	_ = raw.Close()
	return nil, err
}

// interrupt aborts pending I/O and leaves the connection unusable.
func interrupt(raw net.Conn) { _ = raw.SetDeadline(time.Unix(1, 0)) }

func handshake(ctx context.Context, cfg Config, raw net.Conn, secure *tls.Config, multiStatements bool) (conn *client.Conn, err error) {
	defer recoverProtocolPanic(&err)
	dialer := func(context.Context, string, string) (net.Conn, error) { return raw, nil }
	configure := func(c *client.Conn) error {
		c.SetTLSConfig(secure)
		c.BufferSize = 4 << 10 // Server.Stream reads large results into its own buffer
		// Server.Stream handles packets itself, and supports neither CLIENT_QUERY_ATTRIBUTES
		// nor CLIENT_DEPRECATE_EOF.
		c.UnsetCapability(mysql.CLIENT_QUERY_ATTRIBUTES)
		c.UnsetCapability(mysql.CLIENT_DEPRECATE_EOF)
		if !multiStatements {
			return nil
		}
		return errors.Join(c.SetCapability(mysql.CLIENT_MULTI_STATEMENTS), c.SetCapability(mysql.CLIENT_MULTI_RESULTS)) // CALL needs CLIENT_MULTI_RESULTS
	}
	conn, err = client.ConnectWithDialer(ctx, "tcp", cfg.Address(), cfg.User, cfg.Password.Reveal(), "", dialer, configure)
	return conn, mysqlpacket.RedactToken(err)
}

// recoverProtocolPanic converts a panic in go-mysql to an error. The library indexes out of
// range if the server uses another protocol. The panic message is dropped because it may
// contain received data.
func recoverProtocolPanic(err *error) {
	if recover() != nil {
		*err = errNotMySQL
	}
}

// TLS returns the connection's TLS configuration, or nil if it is unencrypted. With
// TLSPreferred, callers use it to encrypt the binlog connection only if this connection is
// encrypted.
func (s *Server) TLS() *tls.Config { return s.tls }

// Query runs one statement and returns its rows as strings. If ctx interrupts the statement,
// the connection becomes unusable.
func (s *Server) Query(ctx context.Context, query string) ([][]sql.NullString, error) {
	return s.Ask(ctx, query)
}

// Ask is like Query for several statements in one round trip. It returns all their rows in
// order, or stops at the first error.
func (s *Server) Ask(ctx context.Context, statements ...string) ([][]sql.NullString, error) {
	var rows [][]sql.NullString
	err := s.run(ctx, strings.Join(statements, ";"), func(r *mysql.Result) (err error) {
		rows, err = appendRows(rows, r)
		return err
	})
	if err != nil {
		return nil, err
	}
	return rows, nil
}

// QueryNamed is like Query, and returns each row as a map from column name to value.
func (s *Server) QueryNamed(ctx context.Context, query string) ([]map[string]sql.NullString, error) {
	var named []map[string]sql.NullString
	err := s.run(ctx, query, func(r *mysql.Result) error {
		rows, err := appendRows(nil, r)
		for _, row := range rows {
			columns := make(map[string]sql.NullString, len(row))
			for i, value := range row {
				columns[string(r.Fields[i].Name)] = value
			}
			named = append(named, columns)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return named, nil
}

// run executes SQL statements and passes each result to the collect function, which must not
// retain the result.
func (s *Server) run(ctx context.Context, statements string, collect func(*mysql.Result) error) error {
	if s.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, s.timeout, s.timeoutError())
		defer cancel()
	}
	stop := context.AfterFunc(ctx, func() { interrupt(s.raw) })
	defer stop()
	defer s.watchLocks(ctx)()
	switch err := execute(s.conn, statements, collect); {
	case err != nil && ctx.Err() != nil:
		s.killOnClose(ctx, statements)
		return fmt.Errorf("query the server: %w", context.Cause(ctx))
	case err != nil:
		return fmt.Errorf("query the server: %w", binlog.Dismissed(err))
	}
	return nil
}

var _ schema.Querier = (*Server)(nil)

func execute(conn *client.Conn, text string, collect func(*mysql.Result) error) (err error) {
	defer recoverProtocolPanic(&err)
	var failed error
	_, err = conn.ExecuteMultiple(text, func(r *mysql.Result, err error) {
		if err == nil {
			defer r.Close()
			err = collect(r)
		}
		failed = cmp.Or(failed, err)
	})
	return cmp.Or(err, failed)
}

// appendRows copies the rows of a result, if it has any.
func appendRows(rows [][]sql.NullString, r *mysql.Result) ([][]sql.NullString, error) {
	if r.Resultset == nil {
		return rows, nil
	}
	for _, data := range r.RowDatas {
		row, err := textRow(data, len(r.Fields))
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// textRow decodes a raw text-protocol row, bypassing go-mysql's conversion of numbers.
func textRow(data []byte, columns int) ([]sql.NullString, error) {
	row := make([]sql.NullString, columns)
	for i := range row {
		text, null, n, err := mysql.LengthEncodedString(data)
		if err != nil {
			return nil, err
		}
		row[i] = sql.NullString{String: string(text), Valid: !null}
		data = data[n:]
	}
	return row, nil
}

// Close closes the connection.
func (s *Server) Close() error {
	err := s.raw.Close()
	if kill := s.kill.Swap(nil); kill != nil {
		(*kill)()
	}
	return err
}

// Quit logs out and closes an idle connection. Unlike with Close, the server does not log
// an aborted connection.
func (s *Server) Quit() error {
	if err := s.conn.Quit(); err != nil {
		return errors.Join(err, s.Close())
	}
	return nil
}
