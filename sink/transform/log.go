package transform

import (
	"slices"

	"go.uber.org/zap"
)

// ForTable returns a copy of the chain whose log entries include the table name. If table is
// empty, it returns the chain unchanged.
func (chain Chain) ForTable(table string) Chain {
	if table == "" {
		return chain
	}
	chain = slices.Clone(chain)
	for i := range chain {
		if s := &chain[i]; s.log != nil {
			s.log = s.log.WithLazy(zap.String("table", table))
		}
	}
	return chain
}
