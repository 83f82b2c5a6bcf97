package proxy

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

func TestLink_DelaysDoNotAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay, messages = time.Second, 20
		client, from := net.Pipe()
		to, server := net.Pipe()
		l := &link{proxy: &Proxy{t: t, holds: &holds{}, delay: delay}, split: readOpaque}
		go l.forwardMessages(t.Context(), Request, from, to)
		defer client.Close()
		start := time.Now()
		for i := range byte(messages) {
			if _, err := client.Write([]byte{i}); err != nil {
				t.Fatal(err)
			}
		}
		for i := range byte(messages) {
			got := make([]byte, 1)
			if _, err := server.Read(got); err != nil || got[0] != i || virtual.Since(start) != delay {
				t.Errorf("message %d: got %v, %v after %v, want it after %v", i, got, err, virtual.Since(start), delay)
			}
		}
	})
}
