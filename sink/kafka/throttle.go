package kafka

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// throttle is until when brokers want nothing from us, because a quota is used up. They
// answer at once, and then do not read from the connection for so long (KIP-219): what is
// sent meanwhile would count as lost.
type throttle struct {
	log *zap.Logger

	mu    sync.Mutex // guards what follows
	until map[int32]time.Time
	said  time.Time
}

// A pause is worth a warning from worthSaying on, once in throttleEvery.
const (
	worthSaying   = time.Second
	throttleEvery = time.Minute
)

func (t *throttle) note(broker int32, resp kmsg.Response, now time.Time) {
	r, ok := resp.(kmsg.ThrottleResponse)
	if !ok {
		return
	}
	millis, _ := r.Throttle()
	if millis <= 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.until == nil {
		t.until = map[int32]time.Time{}
	}
	pause := time.Duration(millis) * time.Millisecond
	t.until[broker] = now.Add(pause)
	if pause >= worthSaying && now.Sub(t.said) >= throttleEvery {
		t.said = now
		t.log.Warn("Kafka throttles this client, whose quota is used up", zap.Int32("broker", broker), zap.Duration("pause", pause))
	}
}

// wait returns when the broker may be written to.
func (t *throttle) wait(ctx context.Context, broker int32) error {
	t.mu.Lock()
	d := time.Until(t.until[broker])
	t.mu.Unlock()
	if d <= 0 {
		return nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
