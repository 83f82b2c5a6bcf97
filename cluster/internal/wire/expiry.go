package wire

import (
	"context"
	"crypto/x509"
	"math"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/problem"
	"cdcd/retry"
)

const (
	expiryCheckInterval = time.Minute
	expiryWarningDays   = 30 // daily warnings start this many days before expiry
)

// chainsExpiry returns the latest expiry time of the given certificate chains. A chain expires
// as soon as any of its certificates does.
func chainsExpiry(chains [][]*x509.Certificate) (until time.Time) {
	for _, chain := range chains {
		first := slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
		if first.After(until) {
			until = first
		}
	}
	return until
}

// expiryWarner schedules warnings before a certificate expires. Established connections are not
// verified again, so an expiry would otherwise go unnoticed until the nodes fail to reconnect.
type expiryWarner struct {
	lastDays int // the days remaining at the previous check
}

// daysLeft returns the days until expiry and whether a warning is due. At most one is due per
// day.
func (e *expiryWarner) daysLeft(until, now time.Time) (days int, due bool) {
	days = int(math.Floor(until.Sub(now).Hours() / 24))
	due = days < expiryWarningDays && days != e.lastDays
	e.lastDays = days
	return days, due
}

// WatchExpiry logs an approaching or past certificate expiry until ctx is done. Call it only if
// TLS is enabled.
func (w *Wire) WatchExpiry(ctx context.Context) {
	c := w.credentials
	e := expiryWarner{lastDays: expiryWarningDays}
	for {
		until := c.currentKeys().until
		switch days, due := e.daysLeft(until, time.Now()); {
		case due && days < 0:
			c.logger.Error("the node certificate has expired, so other nodes reject new connections from this node; replace the files of cluster.tls", zap.String("cert", c.files.Cert), zap.Time("valid_until", until))
		case due:
			c.logger.Warn("the node certificate expires soon; replace the files of cluster.tls", zap.String("cert", c.files.Cert), zap.Time("valid_until", until), zap.Int("days", days))
		}
		if retry.Sleep(ctx, expiryCheckInterval) != nil {
			return
		}
	}
}

// ValidUntil returns when this node's certificate expires, or the zero time without TLS.
func (w *Wire) ValidUntil() time.Time {
	if w.credentials == nil {
		return time.Time{}
	}
	return w.credentials.currentKeys().until
}

// CheckCertificate returns an error if the certificate of this node or of its CA has expired.
func (w *Wire) CheckCertificate() error {
	if until := w.ValidUntil(); !until.IsZero() && time.Now().After(until) {
		return problem.Errorf("node.certificate-expiry", "the certificate %s expired at %s, so other nodes reject new connections from this node; replace it", w.cfg.TLS.Cert, until.UTC().Format(time.RFC3339))
	}
	return nil
}
