package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/virtual"
)

// producerQuota applies a broker's formula to the Produce requests of a connector's sessions.
type producerQuota struct {
	rate float64 // bytes per second

	mu       sync.Mutex // guards the following fields
	client   *client
	requests []sizedRequest
	sent     int // the bytes of the current session
}

type sizedRequest struct {
	at   time.Time
	size int
}

type quotaConn struct {
	net.Conn
	quota     *producerQuota
	remaining int // unwritten bytes of the current request
}

// Write passes the pause to the client directly, because kfake reports none.
func (c *quotaConn) Write(p []byte) (int, error) {
	if c.remaining == 0 {
		c.remaining = 4 + int(binary.BigEndian.Uint32(p))
		if kmsg.Key(binary.BigEndian.Uint16(p[4:])) == kmsg.Produce {
			c.quota.charge(c.remaining)
		}
	}
	c.remaining -= len(p)
	return c.Conn.Write(p)
}

func (q *producerQuota) charge(size int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.sent += size
	now, total := time.Now(), 0
	q.requests = append(slices.DeleteFunc(q.requests, func(r sizedRequest) bool { return now.Sub(r.at) > quotaWindow }), sizedRequest{now, size})
	for _, r := range q.requests {
		total += r.size
	}
	q.client.throttle.recordResponse(0, &kmsg.ProduceResponse{ThrottleMillis: int32(1000 * (float64(total)/q.rate - quotaWindow.Seconds()))}, now)
}

// quotaCase is a backlog of rows with 20 KB.
type quotaCase struct {
	rate, rows, perTxn int
	change             func(*TxnConfig)
	timeouts           int // the number of sessions that may end in a timeout
}

func TestBudget_Quota(t *testing.T) {
	for name, c := range map[string]quotaCase{
		"200 KB/s":            {rate: 200_000, rows: 1500, perTxn: 1},
		"compressed":          {rate: 100_000, rows: 1000, perTxn: 1, change: func(c *TxnConfig) { c.Compression = LZ4 }},
		"a very low quota":    {rate: 5000, rows: 250, perTxn: 1, timeouts: 1},
		"classic":             {rate: 5000, rows: 250, perTxn: 1, timeouts: 1, change: func(c *TxnConfig) { c.Classic = true }},
		"a short timeout":     {rate: 100_000, rows: 400, perTxn: 1, timeouts: 1, change: func(c *TxnConfig) { c.Timeout = 15 * time.Second }},
		"large transactions":  {rate: 200_000, rows: 1350, perTxn: 450},
		"a split transaction": {rate: 50_000, rows: 500, perTxn: 500, timeouts: 1, change: func(c *TxnConfig) { c.Split = true }},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, c.run) })
	}
}

func (c quotaCase) run(t *testing.T) {
	t.Helper()
	cluster, dial := virtualCluster(t)
	quota, r, seen := &producerQuota{rate: float64(c.rate)}, &raft{}, &Brokers{}
	for session := 0; ; session++ {
		x, from := owned(t, cluster.ListenAddrs(), r, func(cfg *TxnConfig) {
			cfg.Seen, cfg.Dial = seen, func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := dial(ctx, network, address)
				return &quotaConn{Conn: conn, quota: quota}, err
			}
			if c.change != nil {
				c.change(cfg)
			}
		})
		quota.client, quota.sent = x.k.client, 0
		began := time.Now()
		err := c.write(t.Context(), x, int(from))
		_ = x.Close()
		if err != nil && !strings.Contains(err.Error(), "producer_byte_rate") {
			t.Errorf("the error does not name the quota: %v", err)
		}
		if needsTakeover(err) && session < c.timeouts {
			if took := virtual.Since(began); took > 2*time.Minute || errors.Is(err, errPaused) {
				t.Errorf("the session ended after %v with %v, want a prompt timeout", took, err)
			}
			continue
		}
		if err != nil {
			t.Fatalf("session %d ended with %v", session, err)
		}
		if rate := float64(quota.sent) / virtual.Since(began).Seconds(); rate < 0.8*quota.rate {
			t.Errorf("%.0f bytes/s, want at least 80 %% of %d", rate, c.rate)
		}
		if payload := c.rows * 20_000; quota.sent > payload*11/10 {
			t.Errorf("%d bytes were sent for rows of %d bytes", quota.sent, payload)
		}
		if got := len(committedRecords(t, cluster.ListenAddrs(), shop.Name, c.rows, kgo.Dialer(dial))); got != c.rows {
			t.Errorf("%d records are committed, want %d", got, c.rows)
		}
		return
	}
}

func (c quotaCase) write(ctx context.Context, x *Transactional, from int) error {
	random, row := rand.NewChaCha8([32]byte{}), make([]byte, 20_000)
	for n := from + 1; n <= c.rows; n++ {
		_, _ = random.Read(row[:len(row)/2])
		if err := x.Append(ctx, batchOf(shop, itoa(n), string(row))); err != nil {
			return err
		}
		if n%c.perTxn != 0 {
			x.Offer(at(n))
		} else if err := x.CommitWithNext(ctx, at(n)); err != nil {
			return err
		}
	}
	return x.Flush(ctx)
}

func TestBudget_Limit(t *testing.T) {
	b, now := sendBudget{horizon: quotaWindow}, time.Now()
	f := func(name string, idle time.Duration, compressed int, pause time.Duration, want int64) {
		t.Helper()
		now = now.Add(idle)
		if compressed > 0 {
			b.record(2*compressed, compressed, pause, now)
		}
		if got := b.limit(now); got != want {
			t.Errorf("%s: the limit is %d, want %d", name, got, want)
		}
	}
	f("at the start", 0, 0, 0, 4<<20)
	f("with a compression ratio", 0, 1<<20, 0, 8<<20)
	f("on a fast link", 0, 31<<20, 0, 64<<20)
	f("after an idle time", time.Hour, 0, 0, 8<<20)
	f("throttled", 0, 1<<20, 30*time.Second, 512<<10)
	f("the quota is remembered", time.Hour, 1<<10, 0, 512<<10)
	f("the quota is lifted", time.Hour, 16<<20, 0, 32<<20)
	f("the floor has recovered", time.Hour, 0, 0, 8<<20)
}

func TestThrottle_OversizeNamesARecentPause(t *testing.T) {
	for age, want := range map[time.Duration]bool{0: true, time.Hour: false} {
		err := (&throttle{latest: time.Now().Add(-age)}).annotateTimeout(ErrOversize)
		if !errors.Is(err, ErrOversize) || strings.Contains(err.Error(), "producer_byte_rate") != want {
			t.Errorf("%v after a pause: got %v", age, err)
		}
	}
}
