package binlog

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/test/env/virtual"
)

// openStreamFunc returns a stream that ends after raws.
type openStreamFunc func(t *testing.T, raws [][]byte) Stream

func TestStream_File(t *testing.T) {
	testStreamContract(t, io.EOF, func(t *testing.T, raws [][]byte) Stream {
		t.Helper()
		s, err := openFiles(0, binlogFile(t, t.TempDir(), "binlog.000001", raws))
		if err != nil {
			t.Fatal(err)
		}
		return s
	})
}

// TestStream_Dump uses a server that pauses for a second before every 1,000 bytes.
func TestStream_Dump(t *testing.T) {
	testStreamContract(t, errConnectionLost, func(t *testing.T, raws [][]byte) Stream {
		t.Helper()
		near, far := net.Pipe()
		var server sync.WaitGroup
		t.Cleanup(server.Wait)
		server.Go(func() {
			defer far.Close()
			for chunk := range slices.Chunk(dumpPackets(raws), 1000) {
				virtual.Sleep(time.Second)
				if _, err := far.Write(chunk); err != nil {
					return
				}
			}
		})
		conn := &dumpConn{Conn: near, idleTimeout: time.Hour}
		conn.watchContext(t.Context())
		return &dumpStream{conn: conn, packets: mysqlpacket.NewReader(conn, 1, dumpOptions(maxReadBuffer))}
	})
}

// testStreamContract checks the contract of [Stream]. end is the error after the last event.
func testStreamContract(t *testing.T, end error, open openStreamFunc) {
	t.Helper()
	const damaged, timeout = 13, 300 * time.Millisecond
	raws := smallTransactions(20).query(strings.Repeat("x", maxBorrowedEvent)).query(strings.Repeat("y", maxBorrowedEvent)).xid().raws
	raws[damaged][headerSize] ^= 1

	f := func(name string, next func(*testing.T, Stream) ([][]byte, error)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := open(t, raws)
				defer s.Close()
				var got [][]byte
				events, err := next(t, s)
				for ; err == nil; events, err = next(t, s) {
					verified := s.Verified()
					for _, raw := range events {
						if verified && len(got) == damaged {
							t.Error("Verified is true for a damaged event")
						}
						got = append(got, retainBytes(raw))
					}
					// The server never pauses between two events, but a dump does not read past a large one.
					if n := len(got); n > 0 && n < len(raws) && len(got[n-1]) <= maxBorrowedEvent && !s.Pending() {
						t.Fatalf("Pending is false after %d of %d events", len(got), len(raws))
					}
				}
				if !slices.EqualFunc(got, raws, bytes.Equal) {
					t.Errorf("the %d events differ from the %d that were written", len(got), len(raws))
				}
				_, again := s.Next(t.Context())
				if len(events) > 0 || !errors.Is(err, end) || !errors.Is(again, end) || s.Pending() {
					t.Errorf("at the end: %d events, %v, then %v, Pending %t", len(events), err, again, s.Pending())
				}
				if err := errors.Join(s.Close(), s.Close()); err != nil {
					t.Error(err)
				}
			})
		})
	}
	f("deadline removed", func(t *testing.T, s Stream) ([][]byte, error) {
		t.Helper()
		s.SetDeadline(expiredDeadline())
		s.SetDeadline(time.Time{})
		events, err := s.Next(t.Context())
		if len(events) == 0 && err == nil {
			t.Fatal("Next did not wait")
		}
		return events, err
	})
	f("deadline", func(t *testing.T, s Stream) ([][]byte, error) {
		t.Helper()
		deadline := time.Now().Add(timeout)
		s.SetDeadline(deadline)
		events, err := s.Next(t.Context())
		if late := virtual.Since(deadline); late > 0 || (late < 0 && len(events) == 0 && err == nil) {
			t.Fatalf("Next returned %d events %s after its deadline", len(events), late)
		}
		return events, err
	})
	f("canceled context", func(t *testing.T, s Stream) ([][]byte, error) {
		t.Helper()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		start := time.Now()
		events, err := s.Next(ctx)
		if virtual.Since(start) > 0 {
			t.Fatal("Next waited")
		}
		if errors.Is(err, context.Canceled) {
			return s.Next(t.Context())
		}
		return events, err
	})
}
