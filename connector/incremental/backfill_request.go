package incremental

import (
	"slices"

	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/schema"
)

// RequestBackfill starts or restarts the backfills that the configuration allows for a table, and
// reports whether they cover all its outputs. The request is part of the stream's next commit. Only
// the stream's source may call it, from Next.
func (b *Inbox) RequestBackfill(id schema.ID) bool {
	h := b.handler.Load()
	if h == nil || h.stream.cfg.Backfill == nil {
		return false
	}
	e, rules := h.stream, h.stream.cfg.Backfill
	allowed := rules.allowedBackfills(id)
	for _, backfill := range allowed {
		i := slices.IndexFunc(e.signals.Tables, func(t *event.Incremental) bool {
			queued, ok := t.Backfills()
			return ok && queued == backfill
		})
		if i < 0 || e.signals.Tables[i].After != nil { // otherwise it has not published a row yet
			e.cancelBackfill(backfill)
			e.requestBackfill(backfill)
		}
	}
	outputs := 0
	if rules.filter.HasChangeTopic(id) {
		outputs++
	}
	for _, c := range rules.contracts {
		if publish.SourceOf(c, id) != nil {
			outputs++
		}
	}
	return len(allowed) == outputs
}
