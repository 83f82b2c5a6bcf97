package daemon

import (
	"go.uber.org/zap"

	"cdcd/internal/archive"
)

// prepareArchive creates a single node's default archive directory and key. cfg may be nil.
func prepareArchive(cfg *archive.Config, log *zap.Logger) error {
	if cfg == nil {
		return nil
	}
	generated, err := cfg.Prepare()
	if generated {
		log.Warn("generated a key for the binlog archive; back it up, because the archive is unreadable without it", zap.String("file", cfg.KeyFile))
	}
	return err
}
