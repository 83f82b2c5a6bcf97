package dial

import (
	"context"
	"net"
	"time"
)

const keepAlive = 15 * time.Second

// Func opens a connection, like [net.Dialer.DialContext].
type Func = func(ctx context.Context, network, address string) (net.Conn, error)

type contextKey struct{}

// With returns a context under which [Open] calls f instead of the operating system.
func With(ctx context.Context, f Func) context.Context {
	return context.WithValue(ctx, contextKey{}, f)
}

// Open connects to an address. A timeout of 0 leaves the deadline to ctx.
func Open(ctx context.Context, network, address string, timeout time.Duration) (net.Conn, error) {
	f, ok := ctx.Value(contextKey{}).(Func)
	if !ok {
		f = (&net.Dialer{KeepAlive: keepAlive}).DialContext
	}
	if timeout != 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	return f(ctx, network, address)
}
