package publish

import (
	"cdcd/connector/config"
	"cdcd/internal/test/oracle/mutant"
)

var _ = mutant.Replace(mutant.OmitChangedRows, DropsChanges, func(cfg *config.Config) bool { return !cfg.Snapshot.Streams() })
