package fallback

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/problem"
	"cdcd/internal/server"
	"cdcd/source"
)

// Archive is a connector's archive. The zero value is an archive that is turned off.
type Archive struct {
	cfg    *archive.Config
	opened *archive.Archive
	err    error // the reason why opened is nil
	// failed is set after a store failure. Only a new store reads an AWS credentials file again.
	failed atomic.Bool
}

// BeginSession opens the archive, unless it works with the same settings or cfg is nil. An error
// is reported only when the archive is needed.
func (a *Archive) BeginSession(ctx context.Context, cfg *archive.Config) {
	if cfg == nil || (!a.failed.Swap(false) && a.opened != nil && reflect.DeepEqual(a.cfg, cfg)) {
		return
	}
	a.Close()
	a.cfg = cfg
	if a.opened, a.err = archive.Open(ctx, *cfg); a.err != nil {
		a.err = fmt.Errorf("%w: %w", archive.ErrUnavailable, problem.Quote(a.err))
	}
}

// Close releases the store's connections.
func (a *Archive) Close() {
	if a.opened != nil {
		_ = a.opened.Close() // nothing was written
	}
}

// Opened returns the archive, or nil if it is off or cannot be opened.
func (a *Archive) Opened() *archive.Archive { return a.opened }

// UploadWait returns how long a purged transaction may take to appear in the archive.
func (a *Archive) UploadWait() time.Duration {
	const upload = 5 * time.Second
	if a.cfg == nil {
		return 0
	}
	return a.cfg.SegmentAge + upload
}

// Reach returns the position from which a server must continue after a reader from pos has drained
// the archive. It also returns the error of [archive.Archive.Read] at that position.
func (a *Archive) Reach(ctx context.Context, pos event.Position) (_ event.Position, err error) {
	defer func() { a.recordFailure(err) }()
	if a.err != nil {
		return pos, a.err
	}
	end, err := position.Needed(pos)
	if err != nil {
		return pos, err
	}
	catalog, err := a.opened.List(ctx)
	if err != nil {
		return pos, err
	}
	last, ok, err := catalog.Reach(ctx, end)
	if err != nil {
		return pos, err
	}
	if ok {
		end = last.End
	}
	cursor, err := a.opened.Read(ctx, end)
	if err == nil { // the archive has grown
		err = errors.Join(archive.ErrNotArchived, cursor.Close())
	}
	return end, err
}

// recordFailure ignores an interrupted transaction. A damaged segment may have caused that, and only
// the open archive avoids that segment in the next session.
func (a *Archive) recordFailure(err error) {
	if errors.Is(err, archive.ErrUnavailable) && !errors.Is(err, binlog.ErrInterrupted) {
		a.failed.Store(true)
	}
}

// Explain replaces a session's error if the archive changes its meaning. reread resolves the
// configuration again, and may be nil.
func (a *Archive) Explain(ctx context.Context, login source.Config, reread func() (config.Config, error), err error) error {
	a.recordFailure(err)
	if errors.Is(err, archive.ErrUnknownKey) && reread != nil { // the archiver reloads the keys independently
		if now, rereadErr := reread(); rereadErr == nil && now.Archive != nil && !slices.Equal(now.Archive.Keys, a.cfg.Keys) {
			return fmt.Errorf("%w until the changed cdcd.archive.keys is loaded: %w", archive.ErrUnavailable, problem.Quote(err))
		}
	}
	if a.err != nil && errors.Is(err, binlog.ErrPurged) {
		return fmt.Errorf("the server no longer has the position: %w", a.err)
	}
	if !errors.Is(err, binlog.ErrArchiveAhead) {
		return err
	}
	switch lags, queryErr := isReplicating(ctx, login); {
	case queryErr != nil:
		return errors.Join(err, queryErr)
	case lags:
		return problem.Kind{Code: "archive.ahead", Retry: problem.Always, Class: problem.Source, Link: problem.ArchiveLink}.Errorf("%w: %w", source.ErrLagging, err)
	}
	return fmt.Errorf("%w. Restarting the connector skips these transactions; to publish them instead, first apply them to the server (see cdcd archive cat)", err)
}

// isReplicating calls [server.IsReplicating] on a new connection.
func isReplicating(ctx context.Context, login source.Config) (bool, error) {
	srv, err := source.Dial(ctx, login)
	if err != nil {
		return false, err
	}
	defer func() { _ = srv.Close() }()
	info, err := srv.Inspect(ctx)
	if err != nil {
		return false, err
	}
	return server.IsReplicating(ctx, srv, info)
}
