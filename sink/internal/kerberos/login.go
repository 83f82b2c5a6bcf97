package kerberos

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/messages"
)

// Login holds a client's identity and caches its tickets. It is safe for concurrent use.
type Login struct {
	Principal string // the realm defaults to default_realm
	Keytab    string // a path
	Service   string // the first component of the brokers' principals

	failedKDCs sync.Map         // the addresses to skip while another KDC replies
	now        func() time.Time // replaces time.Now in tests
	mu         sync.Mutex       // guards brokers and their fields
	brokers    map[string]*broker
}

// retryInterval is the minimum time between two requests for a broker's ticket.
const retryInterval = time.Second

// broker holds the ticket for one host.
type broker struct {
	ticket             *messages.TGSRep
	renewAt, expiresAt time.Time
	// unconfirmed is the start of the first login after the last successful one, or zero. The Kafka
	// client does not report a rejected ticket, as after a change of the broker's key.
	unconfirmed time.Time

	pending chan struct{} // closed when the running request ends; nil if there is none
	retryAt time.Time
	err     error // the result of the last request
}

func (b *broker) needsRequest(now time.Time) bool {
	rejected := !b.unconfirmed.IsZero() && now.Sub(b.unconfirmed) > retryInterval
	return b.pending == nil && now.After(b.retryAt) && (rejected || now.After(b.renewAt))
}

// Start begins a login to a broker, and returns the first message. A ticket is replaced after 80%
// of its lifetime. After a failure, which is passed to warn, it stays in use until expiry. Errors
// wrap login.ErrRefused if the KDC rejected the request, and never contain a key.
func (l *Login) Start(ctx context.Context, host string, warn func(error)) (*Session, []byte, error) {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	ticket, err := l.getTicket(ctx, host, warn)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot get a Kerberos ticket for %s/%s as %s: %w", l.Service, host, l.Principal, err)
	}
	return newSession(ticket, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.brokers[host].unconfirmed = time.Time{}
	})
}

func (l *Login) getTicket(ctx context.Context, host string, warn func(error)) (*messages.TGSRep, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.findBroker(host)
	for b.pending != nil && l.now().After(b.expiresAt) && ctx.Err() == nil {
		pending := b.pending
		l.mu.Unlock()
		select {
		case <-pending:
		case <-ctx.Done():
		}
		l.mu.Lock()
	}
	if b.needsRequest(l.now()) {
		previous := b.err
		l.renewTicket(ctx, host, b)
		if previous == nil && b.err != nil && l.now().Before(b.expiresAt) {
			warn(b.err)
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case b.err != nil && l.now().After(b.expiresAt):
		return nil, b.err
	case b.unconfirmed.IsZero():
		b.unconfirmed = l.now()
	}
	return b.ticket, nil
}

func (l *Login) findBroker(host string) *broker {
	if l.now == nil {
		l.now = time.Now
	}
	if l.brokers == nil {
		l.brokers = map[string]*broker{}
	}
	if l.brokers[host] == nil {
		l.brokers[host] = new(broker)
	}
	return l.brokers[host]
}

// renewTicket releases l.mu during the request.
func (l *Login) renewTicket(ctx context.Context, host string, b *broker) {
	began := l.now()
	b.pending = make(chan struct{})
	l.mu.Unlock()
	ticket, err := l.requestTicket(ctx, host)
	l.mu.Lock()
	close(b.pending)
	b.pending = nil
	if err != nil && ctx.Err() != nil {
		return // the failure applies only to this caller
	}
	now := l.now()
	b.err, b.retryAt = err, now.Add(retryInterval)
	if err != nil {
		// An unresponsive KDC must not delay every connection while the ticket is valid.
		b.renewAt = now.Add(b.expiresAt.Sub(now) / 2)
		return
	}
	lifetime := ticket.DecryptedEncPart.EndTime.Sub(ticket.DecryptedEncPart.AuthTime) // independent of clock skew
	b.ticket, b.renewAt, b.expiresAt, b.unconfirmed = ticket, began.Add(lifetime/5*4), began.Add(lifetime), time.Time{}
}
