package incremental

import (
	"cdcd/internal/test/oracle/mutant"
	"cdcd/schema"
)

var _ = mutant.Replace(mutant.SwapEndsBackfill, (*Stream).suspendBackfills, func(*Stream, map[schema.ID]bool, map[schema.ID]schema.ID) {})
