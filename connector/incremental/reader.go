package incremental

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/position/errant"
	"cdcd/internal/problem"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// chunkReader queries the chunks of an incremental snapshot. It is safe for concurrent use.
type chunkReader interface {
	// readChunk reads one chunk. If the result's error is errRetryChunk, the caller should
	// retry.
	readChunk(ctx context.Context, j chunkJob) chunkResult
	Close() error
}

// chunkJob describes the rows of one chunk.
type chunkJob struct {
	increment  *snapshot.ChunkReader
	table      *schema.Table
	after, max snapshot.Key // the key range; max is nil until it has been queried
	filtered   bool         // the signal has a filter for the table
	totals     bool         // notifications need the table's row count
	rows       int
	watermark  string         // the ID of the watermarks to write; "" for none
	position   event.Position // the stream has emitted all changes up to this position
	filePos    event.Position // the stream's binlog file and offset on this server
	sameTable  func(*schema.Table, string) (bool, error)
}

// pooledReader is a chunkReader with a pool of server connections.
type pooledReader struct {
	cfg   source.Config
	info  source.ServerInfo // the server's settings at the start of the session
	marks watermarks
	log   *zap.Logger

	mu     sync.Mutex // guards the fields below
	logged time.Time
	free   []*source.Server
}

var _ chunkReader = (*pooledReader)(nil)

// Close closes the connections. No read may be in progress.
func (r *pooledReader) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var errs []error
	for _, s := range r.free {
		errs = append(errs, s.Close())
	}
	r.free = nil
	return errors.Join(errs...)
}

// chunkRetryDelay is the delay before a failed chunk is retried.
const chunkRetryDelay = time.Second

// errRetryChunk means that a chunk query failed temporarily. The stream discards the chunk and
// starts a new one for the same rows.
var errRetryChunk = problem.New("snapshot.retrying", "temporary failure reading the chunk")

// readChunk implements [chunkReader]. The caller retries transient errors.
func (r *pooledReader) readChunk(ctx context.Context, j chunkJob) chunkResult {
	result, err := r.readOnce(ctx, j)
	if err == nil {
		return result
	}
	if ctx.Err() != nil { // the session ends, and the next one reads the chunk
		return chunkResult{err: errors.Join(errRetryChunk, err)}
	}
	// A privilege that earlier chunks had was probably revoked by mistake.
	if revoked := j.after != nil && source.IsDenied(err); !revoked && isPermanent(err) {
		return chunkResult{err: err}
	}
	if r.isLogDue() {
		r.log.Warn("cannot read an incremental snapshot chunk; retrying", zap.Stringer("table", j.table.ID), zap.Error(err))
	}
	return chunkResult{err: errors.Join(errRetryChunk, retry.Sleep(ctx, chunkRetryDelay)), cause: err}
}

func (r *pooledReader) isLogDue() bool {
	const logInterval = 10 * time.Second
	r.mu.Lock()
	defer r.mu.Unlock()
	due := time.Since(r.logged) >= logInterval
	if due {
		r.logged = time.Now()
	}
	return due
}

// isPermanent reports whether retrying the chunk cannot fix err.
func isPermanent(err error) bool {
	if errors.Is(err, snapshot.ErrSurrogate) || errors.Is(err, event.ErrDamaged) || errors.Is(err, source.ErrTruncated) || errors.Is(err, errCondition) ||
		errors.Is(err, source.ErrSlowFilter) {
		return true
	}
	mayPass := source.IsTransient(err) || problem.ClassOf(err) == problem.Login || mysqlpacket.IsDiskFull(err) || source.HasCode(err, mysql.ER_LOCK_WAIT_TIMEOUT)
	return source.IsServerError(err) && !mayPass
}

// readOnce makes one attempt to read a chunk. A connection that failed is not reused.
func (r *pooledReader) readOnce(ctx context.Context, j chunkJob) (result chunkResult, err error) {
	s, err := r.acquireConn(ctx)
	if err != nil {
		return result, err
	}
	result, err = r.readWithBounds(ctx, s, j)
	if errors.Is(err, snapshot.ErrChanged) {
		result = chunkResult{err: err}
		err = r.endView(ctx, s, j, &result)
	}
	if err != nil {
		return result, errors.Join(err, s.Close())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.free = append(r.free, s)
	return result, nil
}

// acquireConn returns a free connection or opens a new one.
func (r *pooledReader) acquireConn(ctx context.Context) (*source.Server, error) {
	r.mu.Lock()
	if n := len(r.free); n > 0 {
		defer r.mu.Unlock()
		s := r.free[n-1]
		r.free = r.free[:n-1]
		return s, nil
	}
	r.mu.Unlock()
	return Dial(ctx, r.cfg, r.info)
}

// maxDials limits the attempts to reach the stream's server through a load balancer.
const maxDials = 20

// Dial opens a connection for reading chunks to the server of the binlog stream, which ServerID and,
// unless it is empty, Instance identify. It returns [binlog.ErrMoved] if every attempt reaches another
// server. Multi-statement queries are disabled, because signals contain user-defined SQL conditions.
func Dial(ctx context.Context, cfg source.Config, known source.ServerInfo) (*source.Server, error) {
	for range maxDials {
		// Strict mode prevents the server from silently truncating a watermark.
		s, err := source.DialUser(ctx, cfg, append(snapshot.Settings(),
			"SET sql_mode = 'ALLOW_INVALID_DATES,STRICT_ALL_TABLES'", "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")...)
		if err != nil {
			return nil, err
		}
		var info source.ServerInfo
		if err := source.InspectVariables(ctx, s, &info); err != nil {
			return nil, errors.Join(err, binlog.ErrMoved, s.Close())
		}
		if info.ServerID == known.ServerID && (known.Instance == "" || info.Instance == known.Instance) {
			return s, nil
		}
		_ = s.Quit() // nothing was written
	}
	return nil, fmt.Errorf("%w: none of %d connections to %s reached server %s, from which the connector streams; if the address is a load balancer, route it to that server",
		binlog.ErrMoved, maxDials, cfg.Address(), strings.TrimSpace(known.ServerID+" "+known.Instance))
}

// readWithBounds reads a chunk and determines the binlog range in which the read took place.
func (r *pooledReader) readWithBounds(ctx context.Context, s *source.Server, j chunkJob) (chunkResult, error) {
	if err := source.CheckNonePrepared(ctx, s); err != nil {
		return chunkResult{}, err
	}
	switch {
	case j.watermark != "":
		return r.readBetweenWatermarks(ctx, s, j)
	case r.info.Flavor == event.MariaDB:
		return r.readAtSnapshotPosition(ctx, s, j)
	}
	return r.readWithGTIDs(ctx, s, j)
}

// readWithGTIDs reads a chunk from MySQL with GTIDs. It reads gtid_executed before the query
// and the end of the binlog afterwards. The query sees all transactions in that GTID set, and
// none after that binlog position.
func (r *pooledReader) readWithGTIDs(ctx context.Context, s *source.Server, j chunkJob) (result chunkResult, err error) {
	// Make sure that all streamed transactions are visible to queries: the server sends a
	// transaction to binlog readers before other sessions can see it.
	if err := source.CheckExecuted(ctx, s, r.info, errant.Required(j.position, r.info.ServerID), false); err != nil {
		return result, err
	}
	low := event.Position{Flavor: event.MySQL}
	if low.GTIDs, err = source.QueryGTIDs(ctx, s, "SELECT @@GLOBAL.gtid_executed"); err != nil {
		return result, err
	}
	if err := r.beginView(ctx, s); err != nil {
		return result, err
	}
	if err := r.queryRows(ctx, s, j, &result); err != nil {
		return result, err
	}
	if err := r.endView(ctx, s, j, &result); err != nil {
		return result, err
	}
	cover, err := binlog.NewCover(low)
	result.visible = func(n txnKeys) (bool, error) { return cover.Has(n.group) }
	return result, err
}

// readAtSnapshotPosition reads a chunk from MariaDB, which reports the exact binlog position of
// a consistent snapshot. If that snapshot is behind the binlog stream, the function retries
// with a new transaction.
func (r *pooledReader) readAtSnapshotPosition(ctx context.Context, s *source.Server, j chunkJob) (result chunkResult, err error) {
	const retryDelay = 10 * time.Millisecond
	for {
		if err := r.beginView(ctx, s); err != nil {
			return result, err
		}
		if result.high, err = s.SnapshotPosition(ctx); err != nil {
			return result, err
		}
		if binlog.Reached(result.high.File, result.high.Offset, j.filePos) {
			break
		}
		if err := errors.Join(s.Commit(ctx), retry.Sleep(ctx, retryDelay)); err != nil {
			return result, err
		}
	}
	if err := r.queryRows(ctx, s, j, &result); err != nil {
		return result, err
	}
	view := result.high
	result.visible = func(n txnKeys) (bool, error) {
		return n.end.File != "" && binlog.Reached(view.File, view.Offset, n.end), nil // unknown without an offset
	}
	return result, s.Commit(ctx)
}

// readBetweenWatermarks reads a chunk between two writes to the signal table. The query sees
// every transaction before the first watermark and none after the second.
func (r *pooledReader) readBetweenWatermarks(ctx context.Context, s *source.Server, j chunkJob) (result chunkResult, err error) {
	opened := time.Now()
	if err := r.marks.writeOpen(ctx, s, j.watermark, opened); err != nil {
		return result, err
	}
	if err := r.beginView(ctx, s); err != nil {
		return result, err
	}
	if err := r.queryRows(ctx, s, j, &result); err != nil {
		return result, err
	}
	return result, errors.Join(s.Commit(ctx), r.marks.writeClose(ctx, s, j.watermark, opened))
}

func (r *pooledReader) beginView(ctx context.Context, s *source.Server) error {
	_, err := s.Query(ctx, "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY")
	return err
}

// endView commits the read transaction and then queries the end of the binlog.
func (r *pooledReader) endView(ctx context.Context, s *source.Server, j chunkJob, result *chunkResult) error {
	if err := s.Commit(ctx); err != nil {
		return err
	}
	info := r.info
	if err := source.InspectBinlogEnd(ctx, s, &info); err != nil {
		return err
	}
	result.high = info.Position
	return checkBinlogEnd(result.high, j.filePos)
}

// checkBinlogEnd returns an error if the binlog ends before a position that the stream had already read.
// The stream has then yet to notice that the server was reloaded.
func checkBinlogEnd(end, read event.Position) error {
	if read.File == "" || binlog.Reached(end.File, end.Offset, read) {
		return nil
	}
	return fmt.Errorf("the binlog ends at %s:%d, before the position that the connector has already read; the server may have been restored or its binlog reset", end.File, end.Offset)
}

// errCondition means that the server rejected a signal's filter.
var errCondition = problem.New("signal.condition", "the server rejected the signal's condition for the table; correct --where, or its filter in additional-conditions")

// asConditionError converts an SQL syntax or unknown-name error to errCondition. The caller
// must already have queried the table without the signal's filter, so that only the filter can
// be at fault.
func asConditionError(err error) error {
	my, ok := errors.AsType[*mysql.MyError](err)
	if !ok || !strings.HasPrefix(my.State, "42") || source.IsDenied(err) { // SQL state class 42 covers syntax errors and unknown names
		return err
	}
	return fmt.Errorf("%w (error %d, SQL state %s)", errCondition, my.Code, my.State)
}

// queryRows verifies the table definition and reads the chunk's rows.
func (r *pooledReader) queryRows(ctx context.Context, s *source.Server, j chunkJob, result *chunkResult) (err error) {
	view := source.SnapshotSession{Server: s}
	create, err := lockDefinition(ctx, view, j.table, j.sameTable)
	if err != nil {
		return err
	}
	if j.filtered {
		s.SetSignalSQL(true)
		defer s.SetSignalSQL(false)
		defer func() { err = asConditionError(err) }()
	}
	if !r.info.Release.AtLeast(5, 7, 0) {
		j.increment = j.increment.ForMySQL56()
	}
	result.max = j.max
	if j.max == nil {
		if result.max, err = j.increment.LastKey(ctx, view); err == nil {
			result.expected, err = expectedRows(ctx, s, view, j, result.max)
		}
		if err != nil {
			return err
		}
	}
	result.chunk, err = j.increment.WithDefinition(create).Chunk(ctx, view, j.after, result.max, j.rows, maxChunkBytes)
	return err
}

// lockDefinition returns the server's definition, or [snapshot.ErrChanged] unless it matches t. The
// metadata lock keeps the definition stable until the transaction ends.
func lockDefinition(ctx context.Context, view source.SnapshotSession, t *schema.Table, sameTable func(*schema.Table, string) (bool, error)) (string, error) {
	name := schema.Backquoted(t.ID)
	if _, err := view.Query(ctx, "SELECT SQL_NO_CACHE 1 FROM "+name+" LIMIT 0"); err != nil { // a cached result takes no lock
		return "", err
	}
	rows, err := view.Query(ctx, schema.ShowCreate+name)
	if err != nil {
		return "", err
	}
	create, err := snapshot.Definition(rows)
	if err != nil {
		return "", err
	}
	if same, err := sameTable(t, create); err != nil || !same {
		return "", errors.Join(err, snapshot.ErrChanged)
	}
	return create, nil
}
