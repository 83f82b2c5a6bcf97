package kafka

import (
	"io"
	"os"
	"testing"
)

func senderWithLimit(limit int) *sender {
	return &sender{k: &Kafka{cfg: Config{MaxRequestBytes: limit}}, maxBytes: limit}
}

func loseRequests(s *sender, size int) {
	for range 3 {
		_ = s.adjustRequestLimit(&produceRequest{sent: true, err: io.EOF, size: size})
	}
}

// Connections that break on a small request do not indicate a size limit at the broker.
func TestRequestLimit_SmallLostRequests(t *testing.T) {
	l := senderWithLimit(4 << 20)
	loseRequests(l, 74)
	if l.maxBytes != 4<<20 {
		t.Errorf("the limit is %d bytes, want 4 MiB", l.maxBytes)
	}
}

func TestRequestLimit_Recovers(t *testing.T) {
	const limit = 4 << 20
	l := senderWithLimit(limit)
	var took [2]int
	for i := range took {
		loseRequests(l, 100<<10)
		if l.maxBytes != 64<<10 {
			t.Fatalf("the limit is %d bytes, want 64 KiB", l.maxBytes)
		}
		for ; l.maxBytes != limit; took[i]++ {
			if took[i] > 1000 {
				t.Fatalf("the limit is still %d bytes after %d successful requests", l.maxBytes, took[i])
			}
			_ = l.adjustRequestLimit(&produceRequest{sent: true})
		}
	}
	// A broker with a real limit must not be probed at a constant rate.
	if took[1] != 2*took[0] {
		t.Errorf("recovery took %v requests, want twice as many the second time", took)
	}
}

func TestRequestLimit_Timeout(t *testing.T) {
	s := senderWithLimit(4 << 20)
	_ = s.adjustRequestLimit(&produceRequest{sent: true, err: os.ErrDeadlineExceeded, size: 4 << 20})
	if s.maxBytes != 2<<20 {
		t.Errorf("the limit is %d bytes, want 2 MiB", s.maxBytes)
	}
}
