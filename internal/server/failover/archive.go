package failover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/problem"
	"cdcd/internal/server"
)

// Archive is the connector's binlog archive; see fallback.Archive.
type Archive interface {
	Reach(context.Context, event.Position) (event.Position, error)
	UploadWait() time.Duration
}

// checkBridged verifies that the archive covers the purged transactions. The error is a
// binlog.ErrPurged, which may cause a new snapshot, only if those changes are certainly lost.
func (s *Selector) checkBridged(ctx context.Context, found *server.Server, need position.Need) error {
	end, reason := s.Archive.Reach(ctx, need.From)
	if end.GTIDs == nil {
		end = need.From
	}
	v, err := position.Continue(need, &found.Facts, end)
	if err != nil || v.Lost.Empty() {
		return err
	}
	// The next chain may begin after transactions that gtid.source.* excludes.
	if need.Published != nil && archive.IsAbsent(reason) {
		set, err := binlog.GTIDsAfterFailover(found.Info.Flavor, end.GTIDs, found.End.GTIDs, found.Oldest.GTIDs, need.Required)
		if err != nil {
			return err
		}
		if text := set.String(); text != end.GTIDs.String() && text != need.From.GTIDs.String() {
			need.From = event.Position{Flavor: found.Info.Flavor, GTIDs: set}
			return s.checkBridged(ctx, found, need)
		}
	}
	if text := end.String(); text != s.archiveEnd {
		s.archiveEnd, s.archiveEndSeen = text, time.Now()
	}
	awaitsUpload := errors.Is(reason, archive.ErrNotArchived) && time.Since(s.archiveEndSeen) < s.Archive.UploadWait()
	if awaitsUpload || !archive.IsAbsent(reason) {
		return fmt.Errorf("%w: %w", problem.Quote(purgedError(v)), reason)
	}
	return fmt.Errorf("%w: %w", purgedError(v), reason)
}
