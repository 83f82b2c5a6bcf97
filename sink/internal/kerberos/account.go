package kerberos

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/client"
	"github.com/oiweiwei/gokrb5.fork/v9/messages"
)

// The delay after the KDC has rejected a key doubles within these limits.
const minRejectionDelay, maxRejectionDelay = time.Minute, 32 * time.Minute

// account limits the attempts with a rejected key, because they can lock the principal.
type account struct {
	lock      chan struct{} // held during an attempt; guards the other fields
	rejection error
	delay     time.Duration
	retryAt   time.Time
}

// accounts maps the hash of a principal and its keys to an *account. It is global because the KDC
// counts the failures of all connectors and sessions together.
var accounts sync.Map

// authenticate obtains a ticket-granting ticket.
func authenticate(ctx context.Context, cl *client.Client, now time.Time) (reply messages.ASRep, err error) {
	c := cl.Credentials
	id := sha256.Sum256(fmt.Append(nil, c.CName(), c.Realm(), c.Keyset()))
	stored, _ := accounts.LoadOrStore(id, &account{lock: make(chan struct{}, 1)})
	a := stored.(*account)
	select {
	case a.lock <- struct{}{}:
		defer func() { <-a.lock }()
	case <-ctx.Done():
		return reply, ctx.Err()
	}
	if now.Before(a.retryAt) {
		return reply, a.rejection
	}
	request, err := messages.NewASReqForTGT(c.Realm(), cl.Config, c.CName())
	if err != nil {
		return reply, err
	}
	switch reply, err = cl.ASExchange(c.Realm(), request, 0); {
	case err == nil:
		a.delay = 0
		return reply, nil
	case strings.Contains(err.Error(), "KDC_ERR_PREAUTH_FAILED"):
		a.delay = min(max(2*a.delay, minRejectionDelay), maxRejectionDelay)
		a.retryAt = now.Add(a.delay)
	case strings.Contains(err.Error(), "KDC_ERR_CLIENT_REVOKED"): // only a wrong key counts towards a lock
		a.retryAt = now.Add(minRejectionDelay)
	default:
		return reply, err
	}
	a.rejection = fmt.Errorf("%w (next attempt at %s, or sooner if the keytab gets a new key)", explainError(err), a.retryAt.UTC().Format(time.RFC3339))
	return reply, a.rejection
}
