package wire

import (
	"context"
	"net"
)

// Check validates cfg as [Open] does, without listening. It accepts any host name, because only
// DNS could show whether that is a loopback address.
func Check(ctx context.Context, cfg Config) error {
	w := &Wire{cfg: cfg}
	if err := w.loadIdentity(); err != nil {
		return err
	}
	if w.credentials != nil {
		once, cancel := context.WithCancel(ctx)
		cancel()
		w.WatchExpiry(once)
	}
	if host, _, _ := net.SplitHostPort(cfg.Listen); host != "" && net.ParseIP(host) == nil {
		return nil
	}
	return w.checkPlaintext(cfg.Listen)
}
