package proxy

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Exchange is a Kafka request and its response. Its times are those at which the proxy received
// them, before any delay.
type Exchange struct {
	Key               kmsg.Key
	Broker            int // its index
	Request, Response time.Time
}

// tracer collects exchanges. The zero value discards them.
type tracer struct {
	mu        sync.Mutex // guards the fields below
	enabled   bool
	exchanges []Exchange
}

// Trace records the exchanges with all brokers. stop returns them in the order of their responses.
func (k *Kafka) Trace() (stop func() []Exchange) {
	k.tracer.reset(true)
	return func() []Exchange { return k.tracer.reset(false) }
}

func (t *tracer) reset(enabled bool) (recorded []Exchange) {
	t.mu.Lock()
	defer t.mu.Unlock()
	recorded, t.exchanges, t.enabled = t.exchanges, nil, enabled
	return recorded
}

func (t *tracer) record(c call, broker int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.enabled {
		t.exchanges = append(t.exchanges, Exchange{c.key, broker, c.received, time.Now()})
	}
}
