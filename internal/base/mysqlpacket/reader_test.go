package mysqlpacket

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
)

var (
	fixed   = Options{MinBuffer: 16 << 10, MaxBuffer: 16 << 10}
	growing = Options{MinBuffer: 16 << 10, MaxBuffer: 256 << 10}
)

// packetsOf writes messages as a server does.
func packetsOf(messages ...[]byte) (wire []byte) {
	sequence := byte(1)
	for _, m := range messages {
		for n := MaxPayload; n == MaxPayload; sequence++ {
			n = min(len(m), MaxPayload)
			wire, m = append(append(wire, byte(n), byte(n>>8), byte(n>>16), sequence), m[:n]...), m[n:]
		}
	}
	return wire
}

// halting delivers pieces of any size, with timeouts between them.
type halting struct {
	io.Reader
	rng *rand.Rand
}

func (h halting) Read(b []byte) (int, error) {
	if h.rng.IntN(3) == 0 {
		return 0, os.ErrDeadlineExceeded
	}
	return h.Reader.Read(b[:min(len(b), 1<<h.rng.IntN(20))])
}

func nextMessage(p *Reader) ([]byte, error) {
	for {
		if m, err := p.Next(); !errors.Is(err, os.ErrDeadlineExceeded) {
			return m, err
		}
	}
}

// TestPackets_EverySize: messages around each limit arrive whole, wherever a read is
// interrupted, and what is retained of them stays.
func TestPackets_EverySize(t *testing.T) {
	noise := make([]byte, MaxPayload+1000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	var want, got [][]byte
	for _, limit := range []int{5, growing.MinBuffer, growing.MaxBuffer} {
		for size := limit - 5; size <= limit+1; size++ {
			want = append(want, noise[len(want):][:size])
		}
	}
	want = append(want, noise[:MaxPayload], noise[1:MaxPayload+2])
	for size := range 300 { // the sequence wraps
		want = append(want, noise[size:2*size])
	}
	p := NewReader(halting{bytes.NewReader(packetsOf(want...)), rand.New(rand.NewPCG(1, 2))}, 1, growing)
	for range want {
		m, err := nextMessage(p)
		if err != nil {
			t.Fatal(err)
		}
		if len(m) <= growing.MaxBuffer {
			m = slices.Clone(m)
		}
		got = append(got, m)
	}
	for i := range want {
		if !bytes.Equal(got[i], want[i]) {
			t.Errorf("message %d of %d bytes came otherwise, with %d", i, len(want[i]), len(got[i]))
		}
	}
	if _, err := nextMessage(p); !errors.Is(err, io.EOF) {
		t.Errorf("at the end: %v", err)
	}
	if len(p.buf) > growing.MaxBuffer {
		t.Errorf("the buffer grew to %d bytes", len(p.buf))
	}
}

func TestPackets_OutOfSequence(t *testing.T) {
	opts := fixed
	for _, opts.IgnoreSequence = range []bool{false, true} {
		if _, err := NewReader(bytes.NewReader(packetsOf([]byte("a"))), 2, opts).Next(); (err == nil) != opts.IgnoreSequence {
			t.Errorf("IgnoreSequence %t: got %v", opts.IgnoreSequence, err)
		}
	}
}

func TestPackets_ReuseLargeDoesNotAllocate(t *testing.T) {
	opts := fixed
	opts.ReuseLarge = true
	messages := [][]byte{bytes.Repeat([]byte("a"), 3*opts.MaxBuffer), []byte("b"), bytes.Repeat([]byte("c"), opts.MaxBuffer)}
	p := NewReader(bytes.NewReader(packetsOf(slices.Repeat(messages, 11)...)), 1, opts)
	if n := testing.AllocsPerRun(10, func() {
		for i, want := range messages {
			if got, err := p.Next(); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("message %d: %d bytes, %v", i, len(got), err)
			}
		}
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// FuzzPackets: the messages that are read are those that the wire begins with.
func FuzzPackets(f *testing.F) {
	f.Add(packetsOf([]byte("one"), nil, make([]byte, growing.MinBuffer)), uint64(1))
	f.Add([]byte("\xff\xff\xff\x01short"), uint64(2))
	f.Fuzz(func(t *testing.T, wire []byte, seed uint64) {
		p := NewReader(halting{bytes.NewReader(wire), rand.New(rand.NewPCG(seed, 0))}, 1, fixed)
		var got [][]byte
		for m, err := nextMessage(p); err == nil; m, err = nextMessage(p) {
			got = append(got, slices.Clone(m))
		}
		if !bytes.HasPrefix(wire, packetsOf(got...)) {
			t.Errorf("read %q", got)
		}
	})
}
