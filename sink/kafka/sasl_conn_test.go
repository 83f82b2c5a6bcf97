package kafka

import (
	"context"
	"encoding/binary"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/virtual"
	"cdcd/sink/format"
)

// TestSession has logins that hold for a moment. After that a broker closes the connection
// at the next request, and leaves open what became of it: no request begins so late.
func TestSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dial := virtualCluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "u", "p"), kfake.SeedTopics(4, "orders"))
		var round, late atomic.Int32
		x, _ := owned(t, c.ListenAddrs(), &raft{}, func(c *TxnConfig) {
			c.SASL = SASL{Mechanism: "PLAIN", User: "u", Password: "p"}
			c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := dial(ctx, network, address)
				return &expiringConn{Conn: conn, round: &round, late: &late, openedIn: round.Load()}, err
			}
		})
		for n := range 3 {
			mustTransact(t, x, &format.Topic{Name: "orders"}, n, n+1)
			virtual.Sleep(loginLifetime) // every login expires
			round.Add(1)
		}
		if late.Load() > 0 {
			t.Errorf("%d requests on connections whose login has expired", late.Load())
		}
	})
}

const loginLifetime = 200 * time.Millisecond

// expiringConn reports loginLifetime in the SASL response. It counts the writes that occur
// after the round in which it was opened.
type expiringConn struct {
	net.Conn
	late     *atomic.Int32
	login    bool
	round    *atomic.Int32
	openedIn int32
}

func (c *expiringConn) Write(b []byte) (int, error) {
	if c.round.Load() > c.openedIn {
		c.late.Add(1)
	}
	c.login = len(b) > 8 && binary.BigEndian.Uint16(b[4:]) == uint16(kmsg.SASLAuthenticate)
	return c.Conn.Write(b)
}

func (c *expiringConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.login && n >= 20 {
		binary.BigEndian.PutUint64(b[n-8:], uint64(loginLifetime.Milliseconds()))
	}
	return n, err
}
