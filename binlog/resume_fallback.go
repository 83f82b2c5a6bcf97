package binlog

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/position"
)

// A position has two forms: a file and offset, and a GTID set. If the server cannot start a
// dump from one form, the Tailer falls back to the other.

// missingFileError is the [ErrPurged] for a binlog file that the server does not have.
type missingFileError struct{ error }

// Unwrap returns the ErrPurged.
func (e *missingFileError) Unwrap() error { return e.error }

// errAnonymous means that a binlog dump that was requested by GTID set reached a transaction
// that has no GTID.
var errAnonymous = fmt.Errorf("%w from a GTID set", ErrDump)

// abandonedOffset is a binlog position whose file the server does not have. The Tailer keeps it
// after falling back to GTIDs.
type abandonedOffset struct {
	at  event.Position
	err error // MySQL's error for the missing file; nil on MariaDB
}

// prepareFallback reports whether a dump that failed with err can be requested another way: by
// GTIDs if the binlog file is missing, or by file and offset if a transaction has no GTID. In
// the first case it also switches t.last to GTIDs.
func (t *Tailer) prepareFallback(err error) bool {
	if t.reader.inTxn || t.last.File == "" || t.last.GTIDs == nil {
		return false
	}
	if _, gone := errors.AsType[*missingFileError](err); gone {
		t.cfg.Logger.Info("the position's binlog file was purged; resuming by GTIDs", zap.Stringer("position", t.last))
		t.fallBackToGTIDs(err)
		return true
	}
	if !errors.Is(err, errAnonymous) {
		return false
	}
	plan, planErr := planResume(t.last, t.xa)
	return planErr == nil && plan.request.File != ""
}

// fallBackToGTIDs removes the file and offset from t.last, so that the next dump is requested
// by GTIDs.
func (t *Tailer) fallBackToGTIDs(err error) {
	if t.cfg.Flavor == event.MariaDB {
		err = nil
	}
	t.abandoned = &abandonedOffset{t.last, err}
	t.last.File, t.last.Offset = "", 0
}

// verifyPurged returns an error unless the missing MySQL binlog file was purged, rather than
// lost in a binlog reset. After a purge, gtid_purged contains every transaction read so far. If
// unread transactions were purged too, the server itself rejects the dump, so that case is not
// checked here.
func (l *abandonedOffset) verifyPurged(ctx context.Context, query queryFunc) error {
	if l.err == nil {
		return nil
	}
	server, err := Inspect(ctx, query, event.MySQL, position.Retained)
	if err != nil {
		return err
	}
	if purged, err := position.Covers(server.Oldest.Position, l.at); !purged || !server.HasGTIDs {
		return errors.Join(err, l.err)
	}
	return nil
}

// describeRequest returns the requested position for error messages.
func (r resumePlan) describeRequest() string {
	if r.abandoned == nil || r.request.File != "" {
		return r.request.String()
	}
	return fmt.Sprintf("%s:%d (not found) and then %s", r.abandoned.at.File, r.abandoned.at.Offset, r.request)
}
