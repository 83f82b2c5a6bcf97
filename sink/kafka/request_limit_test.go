package kafka

import (
	"io"
	"testing"
)

// requestOf returns a lane with the limit whose request has one batch of size bytes.
func requestOf(limit, size int) *lane {
	k := &Kafka{cfg: Config{MaxRequestBytes: limit}}
	return &lane{sender: &sender{k: k, maxBytes: limit}, taken: []*partition{{head: &batch{buf: make([]byte, size)}}}}
}

func loseRequests(l *lane) {
	for range 3 {
		_ = l.adjustRequestLimit(true, io.EOF)
	}
}

// Connections that break on a small request do not indicate a size limit at the broker.
func TestRequestLimit_SmallLostRequests(t *testing.T) {
	l := requestOf(4<<20, 74)
	loseRequests(l)
	if l.maxBytes != 4<<20 {
		t.Errorf("the limit is %d bytes, want 4 MiB", l.maxBytes)
	}
}

func TestRequestLimit_Recovers(t *testing.T) {
	const limit = 4 << 20
	l := requestOf(limit, 100<<10)
	var took [2]int
	for i := range took {
		loseRequests(l)
		if l.maxBytes != 64<<10 {
			t.Fatalf("the limit is %d bytes, want 64 KiB", l.maxBytes)
		}
		for ; l.maxBytes != limit; took[i]++ {
			if took[i] > 1000 {
				t.Fatalf("the limit is still %d bytes after %d successful requests", l.maxBytes, took[i])
			}
			_ = l.adjustRequestLimit(true, nil)
		}
	}
	// A broker with a real limit must not be probed at a constant rate.
	if took[1] != 2*took[0] {
		t.Errorf("recovery took %v requests, want twice as many the second time", took)
	}
}
