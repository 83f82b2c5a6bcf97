package confirm

import (
	"context"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/source"
)

// optionalTimeout limits a check whose failure is reported instead of retried.
const optionalTimeout = 10 * time.Second

// SkippedDML warns if a table may have had a trigger when DML in statement format changed it. The
// stream skips such DML if the table has no trigger now. The only error is that of ctx.
func (c *Checker) SkippedDML(ctx context.Context, id schema.ID, before event.Position) error {
	limited, cancel := context.WithTimeout(ctx, optionalTimeout) // a Kafka transaction may be open
	defer cancel()
	changed := true
	srv, err := source.Dial(limited, c.Source)
	if err == nil {
		defer func() { _ = srv.Quit() }()
		changed, err = c.hasUnread(limited, srv, before, "", func(s statement) bool {
			return s.triggerDatabase == id.Database || (s.changes(id) && c.hides(s.DDL, "ENGINE")) // such as MERGE
		})
	}
	if changed && ctx.Err() == nil {
		c.Marks.Warn(c.Logger, mark.OfAll(mark.Skipped).At(before.String()), "DML is in statement format, and a trigger that no longer exists may have changed captured rows; run cdcd verify --repair",
			zap.Stringer("table", id), zap.Stringer("position", before), zap.Error(err))
	}
	return ctx.Err()
}
