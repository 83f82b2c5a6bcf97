package binlog

import (
	"context"
	"errors"

	"cdcd/event"
	"cdcd/internal/test/oracle/mutant"
)

var _ = mutant.Replace(mutant.MidReconnect, (*Tailer).handleStreamError, func(t *Tailer, ctx context.Context, err error) error {
	if err = t.handleStreamError(ctx, err); errors.Is(err, ErrInterrupted) {
		return t.disconnect()
	}
	return err
})

var _ = mutant.Replace(mutant.ForgetRestore, checkReuse, func(ctx context.Context, query queryFunc, flavor event.Flavor, p event.Position, file string) error {
	if flavor == event.MariaDB {
		return nil
	}
	return checkReuse(ctx, query, flavor, p, file)
})

var _ = mutant.Replace(mutant.ForgetRestore, verifyFingerprint, func(ctx context.Context, cfg Config, p event.Position) (string, error) {
	if cfg.Flavor == event.MariaDB {
		return p.Fingerprint, nil
	}
	return verifyFingerprint(ctx, cfg, p)
})
