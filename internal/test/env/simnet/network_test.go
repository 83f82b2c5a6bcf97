package simnet

import (
	"context"
	"net"
	"syscall"
	"testing"
	"time"
)

func TestListen_HoldsAddressUntilClose(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		l := f.listen(spare)
		_, err := f.network.Listen("tcp", spare)
		f.expectError(err, syscall.EADDRINUSE)
		time.AfterFunc(time.Second, func() { l.Close() })
		_, err = l.Accept()
		f.expectError(err, net.ErrClosed)
		f.expectError(f.tryDial(spare), syscall.ECONNREFUSED)
		go f.accept(f.listen(spare))
		l.Close() // must not remove the new listener
		f.connect(f.host, spare)
	})
}

func TestDial_EndsWithoutAccept(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		l := f.listen(spare)
		ctx, cancel := context.WithTimeout(f.Context(), time.Second)
		defer cancel()
		_, err := f.host.Dial(ctx, "tcp", spare)
		f.expectError(err, context.DeadlineExceeded)
		time.AfterFunc(time.Second, func() { l.Close() })
		f.expectError(f.tryDial(spare), syscall.ECONNREFUSED)
		f.expectElapsed(2 * time.Second)
	})
}
