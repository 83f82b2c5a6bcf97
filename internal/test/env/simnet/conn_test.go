package simnet

import (
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestConn_DelaysEachDirection(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		f.host.SetLink(primary, Link{Delay: time.Second})
		f.send(f.client, "ping")
		f.expectElapsed(0)
		f.expectData(f.server, "ping")
		f.expectElapsed(time.Second)
		client, server := f.connect(f.host, primary)
		f.send(server, "pong")
		f.expectData(client, "pong")
		f.expectElapsed(2 * time.Second)
	})
}

func TestConn_KeepsOrderWhenDelayEnds(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		f.host.SetLink(primary, Link{Delay: time.Second})
		f.send(f.client, "slow")
		f.host.SetLink(primary, Link{})
		f.send(f.client, "fast")
		f.expectData(f.server, "sl")
		f.expectData(f.server, "owfast")
		f.expectElapsed(time.Second)
	})
}

func TestConn_CopiesWrittenData(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		buffer := []byte("data")
		_, err := f.client.Write(buffer)
		f.expectError(err, nil)
		clear(buffer)
		f.expectData(f.server, "data")
	})
}

func TestConn_ReadTimeoutLosesNoData(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		f.host.SetLink(primary, Link{Delay: time.Minute})
		f.send(f.server, "late")
		f.expectError(f.client.SetReadDeadline(f.began.Add(time.Second)), nil)
		if err := tryRead(f.client); !os.IsTimeout(err) {
			f.Fatalf("got %v, want a timeout", err)
		}
		f.expectElapsed(time.Second)
		f.expectError(f.client.SetReadDeadline(time.Time{}), nil)
		f.expectData(f.client, "late")
	})
}

func TestConn_DeadlineEndsBlockedRead(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		time.AfterFunc(time.Second, func() { _ = f.client.SetDeadline(time.Now()) })
		f.expectError(tryRead(f.client), os.ErrDeadlineExceeded)
		f.expectError(tryWrite(f.client), os.ErrDeadlineExceeded)
		f.expectElapsed(time.Second)
	})
}

func TestConn_FullWindowBlocksWrite(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		f.send(f.client, strings.Repeat("x", window))
		time.AfterFunc(time.Second, func() { _ = tryRead(f.server) })
		f.send(f.client, "x")
		f.expectElapsed(time.Second)
		f.expectError(f.client.SetWriteDeadline(f.began.Add(time.Minute)), nil)
		f.expectError(tryWrite(f.client), os.ErrDeadlineExceeded)
		f.expectElapsed(time.Minute)
	})
}

func TestConn_CloseEndsBlockedWriteOfPeer(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		f.send(f.server, strings.Repeat("x", window))
		time.AfterFunc(time.Second, func() { f.client.Close() })
		f.expectError(tryWrite(f.server), syscall.EPIPE)
		f.expectError(tryRead(f.server), io.EOF)
		f.expectError(tryRead(f.client), net.ErrClosed)
	})
}
