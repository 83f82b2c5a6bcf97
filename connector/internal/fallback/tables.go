package fallback

import (
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/schema"
)

// AddedTables warns of captured tables that were not captured yet when a chain was archived. The
// zero value is ready to use.
type AddedTables struct {
	captured func(schema.ID) bool // the open chain's filter; nil if it is the connector's
	omitted  map[schema.ID]bool   // the tables that have been reported as missing
}

// Switch logs the tables whose changes end or begin at a position, from which the stream continues
// in chain, or on the server if chain is nil.
func (a *AddedTables) Switch(log *zap.Logger, filter *config.Filter, tables func() []*schema.Table, chain *archive.Origin, at event.Position) {
	before, after := a.captured, parseFilter(filter, chain)
	if a.captured = after; before == nil && after == nil {
		return
	}
	var ending, beginning []string
	omitted := map[schema.ID]bool{}
	for _, t := range tables() {
		switch id := t.ID; {
		case !filter.Table(id):
		case after != nil && !after(id):
			if omitted[id] = true; !a.omitted[id] {
				ending = append(ending, id.String())
			}
		case before != nil && !before(id):
			beginning = append(beginning, id.String())
		}
	}
	if a.omitted = omitted; len(ending) > 0 {
		log.Warn("the binlog archive has no rows of tables that were added later; their changes after this position are not published", logFields(ending, at)...)
	}
	if len(beginning) > 0 {
		log.Warn("changes of added tables are published only from this position; snapshot them unless cdcd.snapshot.new.tables is set", logFields(beginning, at)...)
	}
}

// parseFilter returns the filter of a chain, or nil if the chain has every captured table. Lists
// that cannot be parsed match no table.
func parseFilter(filter *config.Filter, chain *archive.Origin) func(schema.ID) bool {
	if chain == nil || chain.SameFilter(filter.Origin()) {
		return nil
	}
	signals := chain.SignalTable
	lists, err := config.ParseLists(chain.Lists)
	return func(id schema.ID) bool {
		return strings.EqualFold(id.String(), signals) || err == nil && lists.Table(id)
	}
}

func logFields(tables []string, at event.Position) []zap.Field {
	const maxNames = 20
	slices.Sort(tables)
	return []zap.Field{zap.Stringer("position", at), zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), maxNames)])}
}
