package simnet

import (
	"io"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestSetLink_DownDeliversRequestButNoResponse(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		other, _ := f.connect(f.host, replica)
		f.host.SetLink(primary, Link{Delay: time.Minute})
		f.send(f.client, "request")
		f.send(f.server, "response")
		time.AfterFunc(time.Second, func() { f.host.SetLink(primary, Link{Down: true}) })
		f.expectError(tryRead(f.client), syscall.ECONNRESET)
		f.expectElapsed(time.Second)
		f.expectData(f.server, "request")
		f.expectError(tryRead(f.server), io.EOF)
		f.expectError(tryWrite(other), nil)
	})
}

func TestSetLink_DownAffectsOneAddress(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		other, _ := f.connect(f.host, replica)
		f.host.SetLink(primary, Link{Down: true})
		f.expectError(tryWrite(f.client), syscall.ECONNRESET)
		f.expectError(f.tryDial(primary), syscall.ECONNREFUSED)
		f.expectError(tryWrite(other), nil)
		f.host.SetLink(primary, Link{})
		f.connect(f.host, primary)
	})
}

func TestSetLink_GapSplitsWrite(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		packet := strings.Repeat("x", packetSize)
		f.host.SetLink(primary, Link{Gap: time.Second})
		f.send(f.server, packet+"rest")
		f.expectData(f.client, packet)
		f.expectElapsed(0)
		f.expectData(f.client, "rest")
		f.expectElapsed(time.Second)
	})
}

func TestSetLink_OnlyNewTargetCuts(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		f.host.SetLink(primary, Link{Target: replica})
		f.expectError(tryWrite(f.client), syscall.ECONNRESET)
		client, server := f.connect(f.host, primary)
		if got := server.LocalAddr().String(); got != replica {
			f.Errorf("reached %s, want %s", got, replica)
		}
		f.host.SetLink(primary, Link{Target: replica})
		f.expectError(tryWrite(client), nil)
	})
}

func TestDetach_IsolatesOneHostPermanently(t *testing.T) {
	runInBubble(t, func(f *fixture) {
		second, _ := f.connect(f.host, replica)
		other, _ := f.connect(f.network.Host(), primary)
		f.host.Detach()
		f.host.SetLink(primary, Link{})
		f.expectError(tryWrite(f.client), syscall.ECONNRESET)
		f.expectError(tryWrite(second), syscall.ECONNRESET)
		f.expectError(f.tryDial(primary), syscall.ECONNREFUSED)
		f.expectError(tryWrite(other), nil)
	})
}
