package proxy

import (
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka is a Kafka cluster behind proxies, one for each broker. Its methods may
// be called concurrently.
type Kafka struct {
	t       testing.TB
	proxies []*Proxy
	byAddr  map[string]*Proxy // keyed by the broker's advertised address
	holds   *holds

	errorCounts errorCounts
	tracer      tracer
	imitation   atomic.Pointer[imitation]
}

// StartKafka starts a proxy for each broker of a cluster. brokers must list the advertised
// addresses of all brokers, as kafkatest.Cluster does. A response with any other address fails
// the test, because a client could bypass the proxies.
func StartKafka(t testing.TB, brokers ...string) *Kafka {
	t.Helper()
	k := &Kafka{t: t, byAddr: map[string]*Proxy{}, holds: &holds{}}
	for i, addr := range brokers {
		p := newProxy(t, addr, func() splitter { return newFramer(k, i).next }, k.holds)
		k.proxies, k.byAddr[addr] = append(k.proxies, p), p
	}
	k.Heal()
	return k
}

// Brokers returns the addresses of the proxies, in the order of the brokers.
func (k *Kafka) Brokers() []string {
	addrs := make([]string, len(k.proxies))
	for i, p := range k.proxies {
		addrs[i] = p.Addr()
	}
	return addrs
}

// Broker returns the proxy for broker i.
func (k *Kafka) Broker(i int) *Proxy { return k.proxies[i] }

// Hold intercepts the next request or response with the given API key, on any broker. Each call
// intercepts one message. If several calls match a message, the earliest gets it.
func (k *Kafka) Hold(key kmsg.Key, d Direction) *Hold { return k.holds.addHold(kind{key, d}) }

// Frames returns the number of frames with the given API key and direction that the proxies
// have received, including held and discarded frames.
func (k *Kafka) Frames(key kmsg.Key, d Direction) int { return k.holds.frameCount(key, d) }

// Cut closes the connections to all brokers, and refuses new ones until Heal is called.
func (k *Kafka) Cut() { k.forEachProxy((*Proxy).Cut) }

// HalfOpen silently discards the traffic of all brokers in direction d.
func (k *Kafka) HalfOpen(d Direction) { k.forEachProxy(func(p *Proxy) { p.HalfOpen(d) }) }

// Heal restores normal traffic to all brokers; see [Proxy.Heal].
func (k *Kafka) Heal() { k.forEachProxy((*Proxy).Heal) }

func (k *Kafka) forEachProxy(f func(*Proxy)) {
	for _, p := range k.proxies {
		f(p)
	}
}
