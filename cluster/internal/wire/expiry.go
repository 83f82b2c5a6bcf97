package wire

import (
	"context"
	"crypto/x509"
	"fmt"
	"math"
	"time"

	"go.uber.org/zap"

	"cdcd/retry"
)

const (
	lookForExpiry = time.Minute // between two looks at the files
	warnedDays    = 30          // before a certificate runs out, each day
)

// runsOut is when a certificate is accepted no more: the first one on the way to the CA
// has run out, on all ways.
func runsOut(ways [][]*x509.Certificate) (until time.Time) {
	for _, way := range ways {
		first := way[0].NotAfter
		for _, cert := range way {
			if cert.NotAfter.Before(first) {
				first = cert.NotAfter
			}
		}
		if first.After(until) {
			until = first
		}
	}
	return until
}

// expiry warns before a certificate runs out. Connections that stand are not asked for
// it again: without a word the nodes would lose each other when they break.
type expiry struct {
	said int // days that were left at the last warning
}

// look returns the days that are left, if they are to be said now: once each.
func (e *expiry) look(until, now time.Time) (days int, due bool) {
	days = int(math.Floor(until.Sub(now).Hours() / 24))
	due = days < warnedDays && days != e.said
	e.said = days
	return days, due
}

// WatchExpiry looks at the files of the certificates until ctx ends. The wire must use TLS.
func (w *Wire) WatchExpiry(ctx context.Context) {
	c := w.credentials
	e := expiry{said: warnedDays}
	for {
		until := c.now().until
		switch days, due := e.look(until, time.Now()); {
		case due && days < 0:
			c.logger.Error("the certificate has run out: other nodes accept no new connection of this one", zap.String("cert", c.files.Cert), zap.Time("valid_until", until))
		case due:
			c.logger.Warn("the certificate runs out soon", zap.String("cert", c.files.Cert), zap.Time("valid_until", until), zap.Int("days", days))
		}
		if retry.Sleep(ctx, lookForExpiry) != nil {
			return
		}
	}
}

// ValidUntil returns when the wire's certificate expires, or the zero time without TLS.
func (w *Wire) ValidUntil() time.Time {
	if w.credentials == nil {
		return time.Time{}
	}
	return w.credentials.now().until
}

// CheckCertificate returns why other nodes accept no new connection of this one, where its
// certificate, or its CA's, has run out.
func (w *Wire) CheckCertificate() error {
	if until := w.ValidUntil(); !until.IsZero() && time.Now().After(until) {
		return fmt.Errorf("the certificate %s ran out at %s: other nodes accept no new connection of this one", w.cfg.TLS.Cert, until.UTC().Format(time.RFC3339))
	}
	return nil
}
