package monitor

import (
	"strings"
	"testing"
	"testing/synctest"

	"go.uber.org/zap"

	"cdcd/source"
)

func TestLimiter_BusyServerIsNotDialed(t *testing.T) {
	server := source.Config{Host: "127.0.0.1", Port: uint16(closedPort(t))}
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		acquire := func(address string) func() {
			release, err := l.acquire(t.Context(), address)
			if err != nil {
				t.Fatal(err)
			}
			return release
		}
		var release func()
		for range maxChecks {
			release = acquire(server.Address())
		}
		acquire("another server")

		f := &fixture{t: t, cfg: Config{Source: server, Streams: true}}
		f.monitor = New(f, &l, zap.NewNop())
		if got := f.check().Problems; len(got) != 1 || !strings.Contains(got[0].Text, "the checks of other connectors") {
			t.Errorf("got problems %v, want a timeout in the queue", got)
		}
		release()
		acquire(server.Address())
	})
}
