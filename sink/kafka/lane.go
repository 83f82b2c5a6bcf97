package kafka

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// lane is a goroutine of a sender, which has one request at a time with the broker.
type lane struct {
	*sender
	wake  chan struct{}
	codec compressor

	away  bool         // it has a request; guarded by Kafka.mu
	taken []*partition // of that
	parts produceParts
}

// startLane starts another lane, which waits for the lock that the caller holds.
func (s *sender) startLane() *lane {
	l := &lane{sender: s, wake: make(chan struct{}, 1)}
	l.codec, _ = newCompressor(s.k.cfg.Compression) // checked by withDefaults
	if s.k.ctx.Err() == nil {
		s.k.spawn(l.run)
	}
	return l
}

func (l *lane) run() {
	for l.k.ctx.Err() == nil {
		if wait := l.gather(); len(l.taken) == 0 {
			l.k.sleepOrWake(wait, l.wake)
			continue
		}
		l.send()
	}
}

// gather takes the partitions of the next request. When there are none it
// returns how long to wait.
func (l *lane) gather() time.Duration {
	k := l.k
	k.mu.Lock()
	defer k.mu.Unlock()
	l.taken = l.taken[:0]
	most := l.share()
	if k.owner == noProducer || most == 0 {
		return idle
	}
	wait, size, now := idle, 0, time.Now()
	ready := l.ready
	l.ready = ready[:0:0]
	for _, p := range ready {
		switch d := p.due(now, k.linger()); {
		case !k.admits(p), l != l.main && !k.verified(p):
			l.ready = append(l.ready, p)
		case d > 0:
			wait = min(wait, d)
			l.ready = append(l.ready, p)
		case size > 0 && size+p.size() > most:
			l.ready = append(l.ready, p)
		default:
			size += p.size()
			p.queued, p.busy = false, true
			p.take(k.owner)
			l.taken = append(l.taken, p)
		}
	}
	l.away = len(l.taken) > 0
	return wait
}

// worthLane is how many bytes are worth a request of the second lane.
const worthLane = 1 << 20

// share is how many bytes the lane takes at most. The main one leaves half of a large amount
// to the second, and wakes that.
func (l *lane) share() int {
	bulk := 0
	for _, p := range l.ready {
		if l.k.verified(p) {
			bulk += p.size()
		}
	}
	switch {
	case l != l.main && bulk < worthLane:
		return 0
	case l != l.main, bulk < 2*worthLane, l.second != nil && l.second.away:
		return l.most
	case l.second == nil:
		l.second = l.startLane()
	}
	nudge(l.second.wake)
	return min(l.most, bulk/2)
}

func (k *Kafka) linger() time.Duration {
	if k.waiters > 0 || k.group != nil {
		return 0
	}
	return k.cfg.Linger
}

// send frames what gather took, exchanges one request, and settles each batch.
func (l *lane) send() {
	slices.SortFunc(l.taken, func(a, b *partition) int {
		return cmp.Or(strings.Compare(a.topic.name, b.topic.name), cmp.Compare(a.index, b.index))
	})
	start := time.Now()
	for _, p := range l.taken {
		l.frame(p, start)
	}
	resp, sent, err := l.exchange()
	if l.k.ctx.Err() != nil {
		return // closing: whatever came back is not told any more
	}
	l.k.settle(l, resp, sent, err, time.Since(start))
}

// frame makes p's head final. The bytes of head are the sender's while p is
// busy; what they count is put right under the lock.
func (l *lane) frame(p *partition, now time.Time) {
	b := p.head
	before := cap(b.buf)
	if !b.framed {
		b.frame(l.codecOf(p), l.k.dialect.attributes, now, &l.k.bufs)
	}
	if !b.stamped {
		b.stamp()
	}
	if less := before - cap(b.buf); less != 0 {
		l.k.release(int64(less))
	}
}

func (l *lane) codecOf(p *partition) compressor {
	if p.raw {
		return nil
	}
	return l.codec
}

func (l *lane) exchange() (*kmsg.ProduceResponse, bool, error) {
	k := l.k
	resp := kmsg.NewPtrProduceResponse()
	resp.SetVersion(k.dialect.version)
	x := &exchange{broker: l.broker, key: resp.Key(), correlation: k.client.next.Add(1), response: resp}
	x.parts = l.parts.encode(k.dialect, k.client.clientID, x.correlation, k.cfg.RequestTimeout*2/3, l.taken)
	sent, err := k.client.run(k.ctx, x)
	return resp, sent, err
}
