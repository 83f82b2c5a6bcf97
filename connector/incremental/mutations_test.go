package incremental

import (
	"cdcd/event"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/schema"
)

var _ = mutant.Replace(mutant.RenameEndsSnapshot, (*Stream).suspend, func(e *Stream, t event.Suspended, logOnly bool) {
	if t.Signal == backfillFor(t).Signal() || !e.cfg.Capture(t.ID) {
		e.suspend(t, logOnly)
	}
})

var _ = mutant.Replace(mutant.RenameEndsSnapshot, (*Stream).followRename, func(*Stream, schema.ID, schema.ID) {})

var _ = mutant.Replace(mutant.SwapEndsBackfill, (*Stream).suspendBackfills, func(*Stream, map[schema.ID]bool, map[schema.ID]schema.ID) {})
