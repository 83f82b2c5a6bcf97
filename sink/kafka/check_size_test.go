package kafka

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"cdcd/internal/testenv/kafkatest"
	"cdcd/sink/target"
)

// A second cached copy of a topic would repeat sequence numbers, and the broker would drop
// records as duplicates.
func TestCheckSize_ConcurrentWithAppend(t *testing.T) {
	brokers := kafkatest.Fake(t).Brokers()
	k, topic := open(t, brokers, func(c *Config) { c.Compression = None }), unique(t)
	large := batchOf(topic, "a", strings.Repeat("x", 2<<20))
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			err := k.CheckSize(t.Context(), large, 0)
			if _, ok := errors.AsType[*target.TooLargeError](err); !ok {
				t.Errorf("got %v, want a TooLargeError", err)
			}
		})
	}
	numbered(t, k, topic, 0, 2000, 7)
	wg.Wait()
	flush(t, k)
	checkNumbered(t, consume(t, brokers, 2000, topic.Name), 2000)
}
