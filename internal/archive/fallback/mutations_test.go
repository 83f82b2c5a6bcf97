package fallback

import (
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/schema"
)

var _ = mutant.Replace(mutant.NewestChain, CountMissing, func(*config.Filter, *schema.Tracker, archive.Origin) int { return 0 })

var _ = mutant.Replace(mutant.NewestChain, (*AddedTables).CheckChanges, func(*AddedTables, *zap.Logger, *config.Filter, []schema.Change) {})

var _ = mutant.Replace(mutant.NewestChain, (*AddedTables).Switch,
	func(a *AddedTables, log *zap.Logger, filter *config.Filter, tracker *schema.Tracker, chain *archive.Origin, at event.Position) {
		before, after := a.captured, parseFilter(filter, chain)
		a.captured = after
		onlyIn := func(has, lacks func(schema.ID) bool) []schema.ID {
			return slices.DeleteFunc(listCaptured(filter, tracker), func(id schema.ID) bool { return lacks == nil || lacks(id) || (has != nil && !has(id)) })
		}
		if ids := onlyIn(before, after); len(ids) > 0 {
			log.Warn("the binlog archive has no rows of tables that were added later; their changes after this position are not published", logFields(ids, at)...)
		}
		if ids := onlyIn(after, before); len(ids) > 0 {
			log.Warn("changes of added tables are published only from this position; snapshot them unless cdcd.snapshot.new.tables is set", logFields(ids, at)...)
		}
	})
