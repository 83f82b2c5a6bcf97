package connector

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/target"
)

// adviceAfter has a connector get on first: many may start at once.
const adviceAfter = 5 * time.Second

// examining bounds how long a connector that runs looks at its target.
const examining = time.Minute

// adviseTarget logs what the owner of the target should know, once in the life of the
// connector, after a while. The connector does not wait for it; the function that is returned
// ends it.
func (a *advisor) adviseTarget(ctx context.Context, out target.Examiner, tables []*schema.Table, after time.Duration) (end func()) {
	if a.targetAdvised {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(ctx, examining)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer panics.Recover(ctx, nil)
		if retry.Sleep(ctx, after) != nil {
			return
		}
		n, err := needsOf(ctx, *a.cfg, tables)
		if err != nil {
			return // the session says it
		}
		r := out.Examine(ctx, n)
		if ctx.Err() != nil {
			return
		}
		a.targetAdvised = true
		for _, f := range r.Found {
			a.log.Warn(f.Text, zap.String("fix", f.Fix))
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}
