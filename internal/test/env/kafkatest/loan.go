package kafkatest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"cdcd/internal/test/env/wait"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// resetTimeout limits the time to reset a borrowed broker.
const resetTimeout = 20 * time.Second

// loan is the reply of a [Pool] to a request for a broker.
type loan struct {
	Address     string
	Error       string
	Unavailable bool // the error wraps fetch.ErrUnavailable
}

// peer exchanges JSON values over a connection.
type peer struct {
	*json.Encoder
	*json.Decoder
}

func newPeer(conn net.Conn) peer { return peer{json.NewEncoder(conn), json.NewDecoder(conn)} }

// borrow returns an empty broker from the pool at socket, for the duration of the test.
func borrow(t testing.TB, socket string, transactionVersion int) *Cluster {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "unix", socket)
	if err != nil {
		t.Fatalf("connect to the broker pool: %v", err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	pool := newPeer(conn)
	var l loan
	switch err := errors.Join(pool.Encode(transactionVersion), pool.Decode(&l)); {
	case err != nil:
		t.Fatalf("borrow a broker: %v", err)
	case l.Unavailable:
		t.Skip(l.Error)
	case l.Error != "":
		t.Fatal(l.Error)
	}
	c := &Cluster{brokers: []broker{external(l.Address)}}
	closeAfter(t, c)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), resetTimeout)
		defer cancel()
		// The clients of a failed test may still be running, so its broker is not reused.
		_ = pool.Encode(!t.Failed() && c.reset(ctx) == nil)
		_, _ = io.Copy(io.Discard, conn) // the pool closes the connection when the broker is available again
	})
	return c
}

// reset aborts all transactions and deletes all consumer groups and topics. Kafka cannot delete
// a transactional ID, so its epoch continues in the next test.
func (c *Cluster) reset(ctx context.Context) error {
	a, err := c.sharedAdmin()
	if err != nil {
		return err
	}
	if err := c.abortTransactions(ctx, a); err != nil {
		return err
	}
	groups, err := a.ListGroups(ctx)
	if err != nil {
		return err
	}
	deleted, err := a.DeleteGroups(ctx, groups.Groups()...)
	if err := errors.Join(err, deleted.Error()); err != nil {
		return err
	}
	topics, err := c.listTopics(ctx)
	if err != nil || len(topics) == 0 {
		return err
	}
	return c.Delete(ctx, topics...)
}

// listTopics returns the names of all topics except Kafka's own. It bypasses the client's cache.
func (c *Cluster) listTopics(ctx context.Context) (names []string, err error) {
	metadata, err := new(kmsg.MetadataRequest).RequestWith(ctx, c.client)
	if err != nil {
		return nil, err
	}
	for _, topic := range metadata.Topics {
		if !topic.IsInternal {
			names = append(names, *topic.Topic)
		}
	}
	return names, nil
}

// abortTransactions fences the producers of open transactions, and waits for the markers.
func (c *Cluster) abortTransactions(ctx context.Context, a *kadm.Client) error {
	return wait.Retry(ctx, func() error {
		open, err := listOpenTransactions(ctx, a)
		if err != nil || len(open) == 0 {
			return err
		}
		for id := range open {
			fence := kmsg.NewPtrInitProducerIDRequest()
			fence.TransactionalID, fence.TransactionTimeoutMillis = &id, int32(resetTimeout.Milliseconds())
			if _, err := fence.RequestWith(ctx, c.client); err != nil {
				return err
			}
		}
		return fmt.Errorf("open transactions: %d", len(open))
	})
}

// listOpenTransactions returns the transactions that are open or still writing their markers.
func listOpenTransactions(ctx context.Context, a *kadm.Client) (kadm.ListedTransactions, error) {
	return a.ListTransactions(ctx, nil, []string{"Ongoing", "PrepareCommit", "PrepareAbort"})
}
