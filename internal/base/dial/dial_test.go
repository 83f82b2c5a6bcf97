package dial

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

func TestOpen_DefaultsToOperatingSystem(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := Open(t.Context(), "tcp", l.Addr().String(), time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got := c.RemoteAddr().String(); got != l.Addr().String() {
		t.Errorf("connected to %s, want %s", got, l.Addr())
	}
}

func TestOpen_UsesInnermostFunc(t *testing.T) {
	want := &net.TCPConn{}
	ctx := With(With(t.Context(), hang), func(_ context.Context, network, address string) (net.Conn, error) {
		if network != "memory" || address != "database" {
			t.Errorf("dialed %s %s", network, address)
		}
		return want, nil
	})
	if got, err := Open(ctx, "memory", "database", time.Second); got != want || err != nil {
		t.Errorf("got %v, %v; want the function's connection", got, err)
	}
}

func TestOpen_EndsAtEarlierDeadline(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{0: time.Minute, time.Second: time.Second, time.Hour: time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(With(t.Context(), hang), time.Minute)
			defer cancel()
			began := time.Now()
			_, err := Open(ctx, "memory", "database", timeout)
			if took := virtual.Since(began); !errors.Is(err, context.DeadlineExceeded) || took != want {
				t.Errorf("timeout %v: got %v after %v, want a timeout after %v", timeout, err, took, want)
			}
		})
	}
}

func hang(ctx context.Context, _, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}
