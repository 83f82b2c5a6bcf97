package binlog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/client"

	"cdcd/event"
	"cdcd/internal/problem"
)

// errPositionMismatch is an [ErrMoved] for a server whose binlog was reset or replaced.
var errPositionMismatch error = positionMismatchError{}

type positionMismatchError struct{}

func (positionMismatchError) Error() string {
	return "the server's binlog no longer matches the position that the connector stored"
}

func (positionMismatchError) Problem() problem.Kind {
	return problem.Kind{Code: "source.position-mismatch", Retry: problem.Always, Class: problem.Source}
}

func (positionMismatchError) Is(target error) bool { return target == ErrMoved }

// errUnreadable is an [ErrDump] for a binlog file that disappeared during the dump.
var errUnreadable = problem.Errorf("source.position-mismatch", "%w, which may have been reset", ErrDump)

// verifyPosition checks that the resume position still matches the server's binlog. It uses the
// connection that is about to request the dump.
func (r resumePlan) verifyPosition(ctx context.Context, c *client.Conn, flavor event.Flavor) error {
	if r.abandoned != nil {
		if err := r.abandoned.verifyPurged(ctx, queryOn(c)); err != nil {
			return err
		}
	}
	if r.verify.IsZero() {
		return nil
	}
	r.verify.Flavor = flavor
	valid, err := VerifyOffset(ctx, queryOn(c), r.verify)
	if err == nil && !valid {
		return errPositionMismatch
	}
	return err
}

// probePosition reports whether a dump could resume at the file and offset of p. It opens its own
// connection.
func probePosition(ctx context.Context, cfg Config, p event.Position) (valid bool, err error) {
	p.Flavor = cfg.Flavor
	err = onNewConnection(ctx, cfg, func(q queryFunc) (err error) {
		valid, err = VerifyOffset(ctx, q, p)
		return err
	})
	return valid, err
}

// queryOn returns a queryFunc that runs statements on a dump connection. The function ignores
// its context argument, because dumpConn already handles cancellation.
func queryOn(c *client.Conn) queryFunc {
	return func(_ context.Context, statement string) ([][]sql.NullString, error) {
		result, err := c.Execute(statement)
		if err != nil {
			return nil, err
		}
		defer result.Close()
		rows := make([][]sql.NullString, result.RowNumber())
		for i := range rows {
			for j := range result.ColumnNumber() {
				text, err := result.GetString(i, j)
				if err != nil {
					return nil, err
				}
				rows[i] = append(rows[i], sql.NullString{String: strings.Clone(text), Valid: result.Values[i][j].Value() != nil})
			}
		}
		return rows, nil
	}
}

// resetError returns the error to report if the binlog may have been reset during a dump. File
// offsets from before a reset are no longer valid. If resuming by GTID set is still possible,
// the error is an [ErrMoved], so that the caller opens a new Tailer.
func (t *Tailer) resetError(ctx context.Context, cause error) error {
	if t.last.GTIDs == nil {
		return cause
	}
	// After a reset, the server may reuse GTIDs that were already read. Check for that now.
	// verifyPosition also checks before the next dump, but misses the reuse if the new
	// transactions happen to end at the old offset. If this query fails, verifyPosition is the
	// only check.
	check := func(q queryFunc) error { return checkReuse(ctx, q, event.MySQL, t.last, t.last.File) }
	if t.cfg.Flavor == event.MySQL && errors.Is(onNewConnection(ctx, t.cfg, check), ErrReplaced) {
		return fmt.Errorf("%w. The dump ended with: %w", binlogResetError(t.last), problem.Quote(cause))
	}
	return fmt.Errorf("%w (position %s): %w", errPositionMismatch, t.last, cause)
}

// checkIdleDump detects a binlog reset during an idle dump. If the file created by the reset
// has the same name as the file being read, MySQL reports no error and sends heartbeats until
// the new file reaches the old offset. A reset restarts the numbering, so only the first file is
// checked. MySQL 5.6 never reports an error, and begins a second file when gtid_purged is set.
func (t *Tailer) checkIdleDump(ctx context.Context, beat event.Heartbeat) error {
	if t.fromFiles || t.cfg.Flavor != event.MySQL || time.Since(t.checkedAt) < 2*t.cfg.ReadTimeout {
		return nil
	}
	dump, ok := t.reader.stream.(*dumpStream)
	old := ok && isMySQL56(dump.client)
	if mayBeRecreated := strings.HasSuffix(beat.File, ".000001") || (old && strings.HasSuffix(beat.File, ".000002")); !mayBeRecreated {
		return nil
	}
	t.checkedAt = time.Now()
	if old {
		if err := t.verifyFile(ctx, t.reader.identity); err != nil && !errors.Is(err, errConnectionLost) {
			return err
		}
	}
	sent := max(t.reader.pos, uint64(uint32(beat.Offset)))
	// Ignore errors from listing the files, because a later heartbeat repeats the check.
	var files []listedFile
	_ = onNewConnection(ctx, t.cfg, func(q queryFunc) (err error) {
		files, err = listBinlogFiles(ctx, q)
		return err
	})
	if !slices.ContainsFunc(files, func(f listedFile) bool { return f.name == beat.File && f.size < sent }) {
		return nil
	}
	if t.last.GTIDs == nil {
		return binlogResetError(t.last)
	}
	return t.resetError(ctx, fmt.Errorf("binlog file %s is shorter than the %d bytes that were read from it", beat.File, sent))
}

// onNewConnection calls f with a short-lived connection to the server of the dump.
func onNewConnection(ctx context.Context, cfg Config, f func(queryFunc) error) error {
	conn, c, err := dialServer(ctx, cfg)
	if err != nil {
		return err
	}
	for i := 0; err == nil && i < len(cfg.Session); i++ {
		_, err = c.Execute(cfg.Session[i])
	}
	if err == nil {
		err = checkServer(c, cfg)
	}
	if err == nil {
		err = f(queryOn(c))
	}
	_ = c.Quit() // a failed disconnect does not affect the result of f
	_ = conn.Close()
	return err
}

// queryServer is like onNewConnection, but classifies the error as that of a dump.
func queryServer(ctx context.Context, cfg Config, f func(queryFunc) error) error {
	if err := onNewConnection(ctx, cfg, f); err != nil {
		return classifyDumpError(err, resumePlan{})
	}
	return nil
}

// fileIdentity identifies a binlog file by name and creation time.
type fileIdentity struct {
	name    string
	created uint32
}

// checkFileIdentity detects a binlog reset on a server without GTIDs. It returns an error if
// the file that was read last now has a different creation time. The creation time is the
// timestamp of the format description event.
func (r *reader) checkFileIdentity() error {
	last, now := r.cfg.lastFile, fileIdentity{r.file, r.header.Timestamp}
	if last == nil || r.gtids != nil {
		return nil
	}
	if last.name == now.name && last.created != now.created {
		return binlogResetError(event.Position{File: r.file, Offset: r.pos})
	}
	*last = now
	return nil
}

// checkFileSwitch is called at a format description. A dump that was reading a file when a reset
// deleted it continues in a file of the new binlog. After a rotation, the next file has the time of
// the rotate event, so only other switches need a query. The first file calls verifyStart.
func (r *reader) checkFileSwitch(ctx context.Context) error {
	if r.cfg.verifyStart != nil && r.format == nil {
		return r.cfg.verifyStart(ctx)
	}
	if r.cfg.verifyFile == nil || r.format == nil || r.rotatedAt == r.header.Timestamp || r.identity == (fileIdentity{r.file, r.header.Timestamp}) {
		return nil
	}
	return r.cfg.verifyFile(ctx, r.identity)
}

// verifyPending repeats the search for a witness that the server had not logged, once a dump or a chain
// continues the position. A restored primary may have assigned that GTID again in the meantime.
func (t *Tailer) verifyPending(ctx context.Context) error {
	if !t.witnessPending {
		return nil
	}
	switch _, err := searchWitnesses(ctx, t.cfg, t.last); {
	case t.acceptFingerprint(err):
		return nil
	case errors.Is(err, ErrReplaced):
		return err
	default:
		return fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err)) // the next connection reports a permanent cause
	}
}

// acceptFingerprint records the result of verifyFingerprint, and reports whether the fingerprint is usable.
func (t *Tailer) acceptFingerprint(err error) bool {
	isPending, isUncompared := errors.Is(err, errWitnessPending), errors.Is(err, errUncompared)
	if err != nil && !isPending && !isUncompared {
		return false
	}
	t.witnessPending, t.uncompared = isPending, t.uncompared || isUncompared
	return true
}

// historyChecker is an optional extension of [Tables] for a caller that stores its positions.
type historyChecker interface {
	// CheckUncompared is called before the stream follows a history that may differ from that of a position.
	// The definitions are those of that position.
	CheckUncompared(at event.Position) error
}

// verifyStart is called when the server has accepted a dump.
func (t *Tailer) verifyStart(ctx context.Context) error {
	if err := t.verifyPending(ctx); err != nil || (!t.uncompared && !t.uncomparedSeam) {
		return err
	}
	if err := t.reportUncompared(ctx); err != nil {
		return err
	}
	t.uncompared, t.uncomparedSeam = false, false
	return nil
}

// reportUncompared notifies the caller, unless the archive confirms the position.
func (t *Tailer) reportUncompared(ctx context.Context) error {
	checker, ok := t.cfg.Tables.(historyChecker)
	if !ok {
		return nil
	}
	if !t.uncomparedSeam { // the archive would confirm only the history after the seam
		if confirmed, err := t.compareWithArchive(ctx); confirmed || err != nil {
			return err
		}
	}
	return checker.CheckUncompared(t.last)
}

// verifyFile returns an error if the server has another file of the same name.
func (t *Tailer) verifyFile(ctx context.Context, file fileIdentity) error {
	switch result, err := (fingerprint{fileIdentity: file}).compare(ctx, t.cfg); {
	case err != nil:
		return fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err)) // the next connection reports a permanent cause
	case result != offsetInvalid:
		return nil
	case t.last.GTIDs == nil:
		return binlogResetError(t.last)
	}
	return t.resetError(ctx, fmt.Errorf("binlog file %s was replaced while it was read", file.name))
}

// checkOnlyPurged returns mismatch unless a purge explains why the server lacks a file. After a purge,
// unlike a reset, the caller can still compare the offsets that it has seen.
func (t *Tailer) checkOnlyPurged(ctx context.Context, file string, mismatch error) error {
	if server, err := inspectServer(ctx, t.cfg); err != nil || server.HasPurgedFile(file) {
		return err
	}
	return mismatch
}
