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

// examining bounds how long a connector that runs looks at its Kafka cluster.
const examining = time.Minute

// adviseKafka logs what the owner of the Kafka cluster should know, once in the life of the
// connector, after a while. The connector does not wait for it; the function that is returned
// ends it.
func (c *Connector) adviseKafka(ctx context.Context, out target.Sink, tables []*schema.Table, after time.Duration) (end func()) {
	if c.kafkaAdvised {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(ctx, examining)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer panics.Recover(ctx, nil)
		if retry.Sleep(ctx, after) != nil {
			return
		}
		n, err := needsOf(ctx, c.cfg, tables)
		if err != nil {
			return // the session says it
		}
		r := out.Examine(ctx, n)
		if ctx.Err() != nil {
			return
		}
		c.kafkaAdvised = true
		for _, f := range r.Found {
			c.deps.Logger.Warn(f.Text, zap.String("fix", f.Fix))
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}
