package source

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/go-mysql-org/go-mysql/mysql"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/base/panics"
	"cdcd/schema"
)

// Servers is a pool of connections to one server. The caller of [DialPool] owns the first
// connection.
type Servers []*Server

var _ schema.Querier = Servers(nil)

// DialPool returns a pool for running many slow statements in parallel. The pool contains srv
// and additional connections to the same server. If an additional connection fails or reaches a
// different server, DialPool returns a smaller pool. It returns an error only if srv fails.
func DialPool(ctx context.Context, cfg Config, srv *Server) (Servers, error) {
	const maxConnections = 3 // limit the load on the server
	identity, err := srv.queryIdentity(ctx)
	if err != nil {
		return nil, err
	}
	all := Servers{srv}
	for len(all) < maxConnections {
		conn := dialSameServer(ctx, cfg, identity)
		if conn == nil {
			break
		}
		all = append(all, conn)
	}
	return all, nil
}

// dialSameServer opens a connection. It returns nil if that fails or the server has a different
// identity.
func dialSameServer(ctx context.Context, cfg Config, identity string) *Server {
	srv, err := Dial(ctx, cfg)
	if err != nil {
		return nil
	}
	if id, err := srv.queryIdentity(ctx); err == nil && id == identity {
		return srv
	}
	_ = srv.Close()
	return nil
}

// queryIdentity returns a string that distinguishes servers behind a load balancer. server_id
// is not enough, because Galera nodes may share it.
func (s *Server) queryIdentity(ctx context.Context) (string, error) {
	rows, err := s.Query(ctx, "SELECT @@server_id, @@hostname, @@port")
	if err != nil {
		return "", fmt.Errorf("query the server's identity: %w", err)
	}
	return fmt.Sprint(rows), nil
}

// Ask implements [schema.Querier]. The statements run concurrently, in any order. An error may
// leave the connections unusable. SHOW CREATE TABLE returns an empty definition for a missing table,
// which [schema.Load] ignores: the table was dropped or renamed after it was listed. For a damaged
// table, a third column holds the error.
func (s Servers) Ask(ctx context.Context, statements ...string) ([][]sql.NullString, error) {
	const maxBatch = 64
	batchSize := min(maxBatch, len(statements)/len(s)+1)
	var next atomic.Int64
	parts := slices.Collect(slices.Chunk(statements, batchSize))
	results := make([][][]sql.NullString, len(parts))
	g, ctx := errgroup.WithContext(ctx)
	for _, srv := range s[:min(len(s), len(parts))] {
		g.Go(func() (err error) {
			defer panics.Recover(ctx, &err)
			for i := next.Add(1) - 1; i < int64(len(parts)) && err == nil; i = next.Add(1) - 1 {
				results[i], err = srv.askSkippingMissing(ctx, parts[i])
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return slices.Concat(results...), nil
}

func (s *Server) askSkippingMissing(ctx context.Context, statements []string) ([][]sql.NullString, error) {
	rows, err := s.askRetryingDeadlock(ctx, statements...)
	if (!IsNoSuchTable(err) && !isDamagedTable(err)) || !strings.HasPrefix(statements[0], schema.ShowCreate) {
		return rows, err
	}
	for _, statement := range statements {
		result, err := s.askRetryingDeadlock(ctx, statement)
		switch {
		case IsNoSuchTable(err):
			result = [][]sql.NullString{{{}, {}}}
		case isDamagedTable(err):
			result = [][]sql.NullString{{{}, {}, {String: err.Error(), Valid: true}}}
		case err != nil:
			return nil, err
		}
		rows = append(rows, result...)
	}
	return rows, nil
}

// askRetryingDeadlock repeats statements that only read. MySQL ends SHOW CREATE TABLE with a deadlock if
// the table's database is being dropped.
func (s *Server) askRetryingDeadlock(ctx context.Context, statements ...string) (rows [][]sql.NullString, err error) {
	const maxAttempts = 3
	for range maxAttempts {
		if rows, err = s.Ask(ctx, statements...); !HasCode(err, mysql.ER_LOCK_DEADLOCK) {
			break
		}
	}
	return rows, err
}

// isDamagedTable reports whether the server cannot open a table because its files or its storage
// engine are missing or corrupt.
func isDamagedTable(err error) bool {
	const (
		noFile, badFile, crashed, repairFailed = 29, 130, 145, 144 // errors of MyISAM and Aria
		tablespaceMissing, tablespaceDiscarded = 1812, 1814
		tableCorrupt, notInEngine              = 1877, 1932
	)
	return HasCode(err, noFile, badFile, crashed, repairFailed, tablespaceMissing, tablespaceDiscarded, tableCorrupt, notInEngine,
		mysql.ER_FILE_NOT_FOUND, mysql.ER_NOT_FORM_FILE, mysql.ER_NOT_KEYFILE, mysql.ER_WRONG_MRG_TABLE, mysql.ER_CRASHED_ON_USAGE,
		mysql.ER_CRASHED_ON_REPAIR, mysql.ER_UNKNOWN_STORAGE_ENGINE)
}

// Close closes all connections except the first, which belongs to the caller of [DialPool].
func (s Servers) Close() error {
	var errs []error
	for _, srv := range s[1:] {
		errs = append(errs, srv.Close())
	}
	return errors.Join(errs...)
}
