package failover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/source"
)

// Archive is the connector's binlog archive; see fallback.Archive.
type Archive interface {
	Reach(context.Context, event.Position) (event.Position, error)
	UploadWait() time.Duration
}

// checkBridged verifies that the archive covers the purged transactions after pos. The error is a
// binlog.ErrPurged, which may cause a new snapshot, only if those changes are certainly lost.
func (s *Selector) checkBridged(ctx context.Context, srv *source.Server, found *server, pos event.Position, sources config.Sources) error {
	end, reason := s.Archive.Reach(ctx, pos)
	if end.GTIDs == nil {
		end = pos
	}
	err := found.checkRetained(ctx, srv, end, sources)
	if !errors.Is(err, binlog.ErrPurged) {
		return err
	}
	// The next chain may begin after transactions that gtid.source.* excludes.
	if sources.Published() != nil && archive.IsAbsent(reason) {
		set, err := binlog.GTIDsAfterFailover(found.info.Flavor, end.GTIDs, event.GTIDText(found.position), found.info.Purged, sources.Allows)
		if err != nil {
			return err
		}
		if text := set.String(); text != end.GTIDs.String() && text != pos.GTIDs.String() {
			return s.checkBridged(ctx, srv, found, event.Position{Flavor: found.info.Flavor, GTIDs: set}, sources)
		}
	}
	if text := end.String(); text != s.archiveEnd {
		s.archiveEnd, s.archiveEndSeen = text, time.Now()
	}
	if !archive.IsAbsent(reason) || errors.Is(reason, archive.ErrNotArchived) && time.Since(s.archiveEndSeen) < s.Archive.UploadWait() {
		return fmt.Errorf("%s: %w", err.Error(), reason)
	}
	return fmt.Errorf("%w: %w", err, reason)
}
