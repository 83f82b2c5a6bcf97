package kafka

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/format"
)

// TestRefusedID: what is told of a refused transactional id names it, and the rights.
func TestRefusedID(t *testing.T) {
	c := fakeCluster(t)
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.InitProducerID}, Err: kerr.TransactionalIDAuthorizationFailed, Count: -1})
	var told atomic.Value
	x := openTxn(t, c.ListenAddrs(), func(c *TxnConfig) { c.Events.Failed = func(f Failure) { told.Store(f.Err.Error()) } })
	err := x.Takeover(t.Context(), &raft{})
	want := "the principal needs the ACLs Write and Describe on transactional id " + x.id + aclHint
	if err == nil || strings.Count(err.Error(), want) != 1 || !Refused(err) || !Unauthorized(err) {
		t.Errorf("got %v", err)
	}
	if text, _ := told.Load().(string); !strings.Contains(text, want) {
		t.Errorf("told: %s", text)
	}
}

// TestCodeError has a text for every error.
func TestCodeError(t *testing.T) {
	if err := codeError(int16(errAbortable)); !errors.Is(err, errAbortable) || !strings.Contains(err.Error(), "TRANSACTION_ABORTABLE") {
		t.Error(err)
	}
	if err := codeError(29); err != error(kafkago.TopicAuthorizationFailed) { //nolint:errorlint // nothing is added
		t.Error(err)
	}
}

// TestNoCoordinator says after a while why there may be none.
func TestNoCoordinator(t *testing.T) {
	c, now := &coordinatorCache{}, time.Now()
	if err := c.annotateUnavailable(kafkago.GroupCoordinatorNotAvailable, now); err != error(kafkago.GroupCoordinatorNotAvailable) { //nolint:errorlint // nothing is added
		t.Errorf("at first: %v", err)
	}
	err := c.annotateUnavailable(kafkago.GroupCoordinatorNotAvailable, now.Add(coordinatorHintDelay))
	if !errors.Is(err, kafkago.GroupCoordinatorNotAvailable) || !strings.Contains(err.Error(), "transaction.state.log.replication.factor") {
		t.Errorf("later: %v", err)
	}
}

// TestRefusedRecord hands on what the broker says of a record.
func TestRefusedRecord(t *testing.T) {
	c := fakeCluster(t, kfake.SeedTopics(1, "orders"))
	why := "Compacted topic cannot accept message without key"
	c.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		req := r.(*kmsg.ProduceRequest)
		resp := req.ResponseKind().(*kmsg.ProduceResponse)
		p := kmsg.NewProduceResponseTopicPartition()
		p.ErrorCode, p.ErrorMessage = kerr.InvalidRecord.Code, &why
		one := kmsg.NewProduceResponseTopic()
		one.Topic, one.Partitions = "orders", append(one.Partitions, p)
		resp.Topics = append(resp.Topics, one)
		return resp, nil, true
	})
	x, _ := owned(t, c.ListenAddrs(), &raft{}, nil)
	if err := x.Append(t.Context(), batchOf(&format.Topic{Name: "orders"}, "-", "1")); err != nil {
		t.Fatal(err)
	}
	_ = x.Commit(t.Context(), at(1))
	err := x.Flush(t.Context())
	if err == nil || !strings.Contains(err.Error(), why) || !strings.Contains(err.Error(), "message.key.columns") {
		t.Errorf("got %v", err)
	}
}
