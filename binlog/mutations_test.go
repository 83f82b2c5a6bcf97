package binlog

import (
	"context"
	"errors"

	"cdcd/internal/oracle/mutant"
)

var _ = mutant.Replace(mutant.MidReconnect, (*Tailer).handleStreamError, func(t *Tailer, ctx context.Context, err error) error {
	if err = t.handleStreamError(ctx, err); errors.Is(err, ErrInterrupted) {
		return t.disconnect()
	}
	return err
})
