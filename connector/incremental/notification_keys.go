package incremental

import (
	"context"
	"slices"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/internal/base/redact"
	"cdcd/schema"
	"cdcd/snapshot"
)

// publishedColumnsFunc returns the columns whose values a topic receives for every row of a table.
type publishedColumnsFunc func(*schema.Table) []int

// newPublishedColumns returns nil if no notification channel includes keys. The function caches the
// result for each table's last version, and is not safe for concurrent use.
func newPublishedColumns(ctx context.Context, cfg *config.Config) publishedColumnsFunc {
	if n := cfg.Notifications; n.Topic == "" && n.Webhook.URL.IsZero() {
		return nil
	}
	type entry struct {
		version *schema.Table
		columns []int
	}
	cache := map[schema.ID]entry{}
	return func(t *schema.Table) []int {
		if cache[t.ID].version != t {
			cache[t.ID] = entry{t, layout.FindPublished(ctx, cfg, t).EveryRow}
		}
		return cache[t.ID].columns
	}
}

// formatKey returns a key of a chunk's table for a notification, or a placeholder unless the
// connector publishes all of its values.
func (e *Stream) formatKey(c *pendingChunk, key snapshot.Key) string {
	if e.cfg.Published == nil {
		return redact.Placeholder
	}
	published := e.cfg.Published(c.version)
	isHidden := func(column int) bool { return !slices.Contains(published, column) }
	if slices.ContainsFunc(c.version.Key, isHidden) || c.table.Surrogate != "" && isHidden(c.version.Column(c.table.Surrogate)) {
		return redact.Placeholder
	}
	return key.Plain()
}
