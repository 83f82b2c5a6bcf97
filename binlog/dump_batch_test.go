package binlog

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
)

// dumpOf is a dump that has the events, and then ends.
func dumpOf(t *testing.T, raws [][]byte, pieces func(io.Reader) io.Reader) *dumpStream {
	t.Helper()
	near, far := net.Pipe()
	s := &dumpStream{conn: &dumpConn{Conn: near, deadline: time.Now()}, packets: mysqlpacket.NewReader(pieces(bytes.NewReader(dumpPackets(raws))), 1, dumpOptions(maxReadBuffer))}
	s.conn.watchContext(t.Context())
	t.Cleanup(func() { _, _ = s.Close(), far.Close() })
	return s
}

// dumpPackets frames events as a server does in a dump.
func dumpPackets(raws [][]byte) []byte {
	messages := make([][]byte, len(raws))
	for i, raw := range raws {
		messages[i] = append([]byte{0}, raw...)
	}
	return packetsOf(messages...)
}

func atOnce(r io.Reader) io.Reader { return r }

func smallTransactions(n int) *history {
	h := mysqlHistory(withChecksums)
	for id := range n {
		h = h.gtid(uint64(id+1)).begin().insert("t", id).xid()
	}
	return h
}

// TestRun_SameEvents: events come as they were sent wherever the dump pauses, and most of them
// are verified together.
func TestRun_SameEvents(t *testing.T) {
	raws := smallTransactions(2000).raws[1:] // after the format
	s := dumpOf(t, raws, func(r io.Reader) io.Reader { return halting{r, rand.New(rand.NewPCG(1, 2))} })
	together := 0
	for i := 0; i < len(raws); {
		events, err := s.Next(t.Context())
		if s.Verified() {
			together += len(events)
		}
		if want := raws[i:][:len(events)]; err != nil || !slices.EqualFunc(events, want, bytes.Equal) {
			t.Fatalf("events from %d are %x, want %x (%v)", i, events, want, err)
		}
		i += len(events)
	}
	if together < len(raws)*9/10 {
		t.Errorf("%d of %d events were verified together", together, len(raws))
	}
}

// TestRun_Damaged: a wrong byte anywhere in a run stops the reader in its own transaction.
func TestRun_Damaged(t *testing.T) {
	const first, each = 1, 5 // events before the transactions, and in each
	h := smallTransactions(3)
	for n := first; n < len(h.raws); n++ {
		for at := headerSize; at < len(h.raws[n]); at++ {
			raws := slices.Clone(h.raws)
			raws[n] = slices.Clone(raws[n])
			raws[n][at] ^= 1 << (at % 8)
			r := of(h).open(t)
			r.stream = dumpOf(t, raws, atOnce)
			commits := 0
			item, err := r.next(t.Context())
			for ; err == nil; item, err = r.next(t.Context()) {
				if _, ok := item.(event.Commit); ok {
					commits++
				}
			}
			if !errors.Is(err, errChecksum) || commits != (n-first)/each {
				t.Fatalf("byte %d of event %d: %v after %d transactions", at, n, err, commits)
			}
		}
	}
}

func TestDump_FramingErrors(t *testing.T) {
	f := func(wire []byte, sequence byte, retryable bool, want string) {
		t.Helper()
		s, opts := dumpOf(t, nil, atOnce), dumpOptions(0)
		opts.MaxMessage = 1 << 20
		s.packets = mysqlpacket.NewReader(bytes.NewReader(wire), sequence, opts)
		if _, err := s.Next(t.Context()); err == nil || err.Error() != want || Retryable(err) != retryable || errors.Is(err, io.EOF) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	f(nil, 1, true, "connection lost: closed by the server")
	f(packetsOf([]byte("a")), 2, true, "connection lost: packet out of order: got sequence number 1, want 2")
	f(packetsOf(make([]byte, mysqlpacket.MaxPayload)), 1, false, "the server cannot send its binlog: an event exceeds the limit of 1073741824 bytes")
}

// packetsOf writes messages as a server does.
func packetsOf(messages ...[]byte) (wire []byte) {
	sequence := byte(1)
	for _, m := range messages {
		for n := mysqlpacket.MaxPayload; n == mysqlpacket.MaxPayload; sequence++ {
			n = min(len(m), mysqlpacket.MaxPayload)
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
