package kafka

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// lane is a goroutine that sends Produce requests to one broker, one request at a time.
type lane struct {
	*sender
	wake  chan struct{}
	codec compressor

	inFlight bool         // a request is in flight; guarded by Kafka.mu
	taken    []*partition // the partitions in the current request
	parts    produceParts
}

// startLane starts a goroutine that sends Produce requests to s's broker. The caller must hold
// Kafka.mu.
func (s *sender) startLane() *lane {
	l := &lane{sender: s, wake: make(chan struct{}, 1)}
	l.codec, _ = newCompressor(s.k.cfg.Compression) // withDefaults has already validated the codec
	if s.k.ctx.Err() == nil {
		s.k.spawn(l.run)
	}
	return l
}

func (l *lane) run() {
	for l.k.ctx.Err() == nil {
		if wait := l.selectPartitions(); len(l.taken) == 0 {
			l.k.sleepOrWake(wait, l.wake)
			continue
		}
		l.send()
	}
}

// selectPartitions fills l.taken with the partitions for the next request. If none is ready, it
// returns how long to wait.
func (l *lane) selectPartitions() time.Duration {
	k := l.k
	k.mu.Lock()
	defer k.mu.Unlock()
	l.taken = l.taken[:0]
	limit := l.requestBudget()
	if k.owner == noProducer || limit == 0 {
		return idleWait
	}
	wait, size, now := idleWait, 0, time.Now()
	ready := l.ready
	l.ready = ready[:0:0]
	for _, p := range ready {
		switch d := p.sendDelay(now, k.effectiveLinger()); {
		case !k.canSend(p), l != l.main && !k.isVerified(p):
			l.ready = append(l.ready, p)
		case d > 0:
			wait = min(wait, d)
			l.ready = append(l.ready, p)
		case size > 0 && size+p.nextBatchSize() > limit:
			l.ready = append(l.ready, p)
		default:
			size += p.nextBatchSize()
			p.queued, p.busy = false, true
			p.prepareHead(k.owner)
			l.taken = append(l.taken, p)
		}
	}
	l.inFlight = len(l.taken) > 0
	return wait
}

// secondLaneMinBytes is how many bytes must be ready for a broker before a second, concurrent
// Produce request is sent to it.
const secondLaneMinBytes = 1 << 20

// requestBudget returns the maximum size in bytes of l's next Produce request. A large backlog
// for one broker is split in half: the main goroutine sends one half, and wakes a second
// goroutine to send the other concurrently.
func (l *lane) requestBudget() int {
	bulk := 0
	for _, p := range l.ready {
		if l.k.isVerified(p) {
			bulk += p.nextBatchSize()
		}
	}
	switch {
	case l != l.main && bulk < secondLaneMinBytes:
		return 0
	case l != l.main, bulk < 2*secondLaneMinBytes, l.second != nil && l.second.inFlight:
		return l.maxBytes
	case l.second == nil:
		l.second = l.startLane()
	}
	wakeUp(l.second.wake)
	return min(l.maxBytes, bulk/2)
}

func (k *Kafka) effectiveLinger() time.Duration {
	if k.waiters > 0 || k.batcher != nil {
		return 0
	}
	return k.cfg.Linger
}

// send writes the oldest batch of each partition in l.taken in one Produce request, and handles
// the response.
func (l *lane) send() {
	slices.SortFunc(l.taken, func(a, b *partition) int {
		return cmp.Or(strings.Compare(a.topic.name, b.topic.name), cmp.Compare(a.index, b.index))
	})
	start := time.Now()
	for _, p := range l.taken {
		l.finalizeHead(p, start)
	}
	resp, sent, err := l.sendProduce()
	if l.k.ctx.Err() != nil {
		return // the sink is closing, so ignore the response
	}
	l.k.handleResponse(l, resp, sent, err, time.Since(start))
}

// finalizeHead compresses p's oldest batch and fills in its header. No other goroutine accesses
// the batch while p.busy is set, so only the update of the buffered byte count needs the lock.
func (l *lane) finalizeHead(p *partition, now time.Time) {
	b := p.head
	before := cap(b.buf)
	if !b.framed {
		b.frame(l.codecOf(p), l.k.wire.attributes, now, &l.k.bufs)
	}
	if !b.stamped {
		b.stampHeader()
	}
	if freed := before - cap(b.buf); freed != 0 {
		l.k.release(int64(freed))
	}
}

func (l *lane) codecOf(p *partition) compressor {
	if p.raw {
		return nil
	}
	return l.codec
}

func (l *lane) sendProduce() (*kmsg.ProduceResponse, bool, error) {
	k := l.k
	resp := kmsg.NewPtrProduceResponse()
	resp.SetVersion(k.wire.version)
	x := &exchange{broker: l.broker, key: resp.Key(), correlation: k.client.correlation.Add(1), response: resp}
	x.parts = l.parts.encode(k.wire, k.client.clientID, x.correlation, k.cfg.RequestTimeout*2/3, l.taken)
	sent, err := k.client.run(k.ctx, x)
	return resp, sent, err
}
