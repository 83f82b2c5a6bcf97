package binlog

import (
	"context"
	"errors"

	"cdcd/internal/oracle/mutant"
)

var _ = mutant.Replace(mutant.MidReconnect, (*Tailer).mend, func(t *Tailer, ctx context.Context, err error) error {
	if err = t.mend(ctx, err); errors.Is(err, ErrInterrupted) {
		return t.disconnect()
	}
	return err
})
