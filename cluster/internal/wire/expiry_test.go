package wire

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
)

// TestExpiry_IsSaidOnceADay: from thirty days before the end on, and after it.
func TestExpiry_IsSaidOnceADay(t *testing.T) {
	const day = 24 * time.Hour
	e, end := expiryWarner{lastDays: expiryWarningDays}, time.Unix(0, 0).Add(1000*day)
	f := func(left time.Duration, days int, due bool) {
		t.Helper()
		if gotDays, gotDue := e.daysLeft(end, end.Add(-left)); gotDays != days || gotDue != due {
			t.Errorf("%s before the end: %d, %t", left, gotDays, gotDue)
		}
	}
	f(90*day, 90, false)
	f(30*day, 30, false)
	f(30*day-time.Minute, 29, true)
	f(29*day+time.Hour, 29, false)
	f(time.Hour, 0, true)
	f(time.Minute, 0, false)
	f(-time.Minute, -1, true)
	f(-time.Hour, -1, false)
	f(-25*time.Hour, -2, true)
	f(80*day, 80, false) // renewed
	f(time.Hour, 0, true)
}

// TestExpiry_OfTheNearest: a CA may run out before the certificates that it signed.
func TestExpiry_OfTheNearest(t *testing.T) {
	ca := newAuthority(t)
	expiry := time.Now().Truncate(time.Second).Add(30 * time.Minute)
	for notAfter, want := range map[time.Time]time.Time{expiry: expiry, expiry.Add(9 * time.Hour): ca.cert.NotAfter} {
		files := ca.issue(t, "n1", func(c *x509.Certificate) { c.NotAfter = notAfter })
		c, err := openCredentials(files, func(*x509.Certificate) error { return nil }, zap.NewNop())
		if err != nil {
			t.Fatal(err)
		}
		if got := c.currentKeys().until; !got.Equal(want) {
			t.Errorf("a certificate that expires at %s is valid until %s, want %s", notAfter, got, want)
		}
	}
}

func TestCheckCertificate(t *testing.T) {
	w := &Wire{cfg: Config{TLS: TLS{Cert: "n1.pem"}}}
	if err := w.CheckCertificate(); err != nil {
		t.Errorf("in the clear: %v", err)
	}
	keys := &keyMaterial{until: time.Now().Add(time.Hour)}
	w.credentials = &credentials{lastCheck: time.Now(), interval: time.Hour, current: keys}
	if err := w.CheckCertificate(); err != nil {
		t.Error(err)
	}
	keys.until = time.Now().Add(-time.Hour)
	if err := w.CheckCertificate(); err == nil || !strings.Contains(err.Error(), "the certificate n1.pem expired at ") {
		t.Error(err)
	}
}
