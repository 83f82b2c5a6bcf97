package kafka

import (
	"encoding/binary"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/virtual"
)

// forgeLastState shows readCommits a state record and its marker, because kfake cannot lose a marker, and
// writes none with a new epoch.
func forgeLastState(fake *kfake.Cluster, topic string, owner producer, increment int16, markerType byte) {
	var batches []byte
	for i, attributes := range []uint16{attrTransactional, attrTransactional | attrControl} {
		b := &batch{buf: make([]byte, headerSize), owner: owner}
		b.addPlain([]byte{0, 0, 0, markerType}, nil)
		b.frame(nil, attributes, nil)
		b.stampHeader(time.Now())
		binary.BigEndian.PutUint64(b.buf, uint64(100+i))
		batches = append(batches, b.buf...)
		owner.epoch += increment
	}
	fake.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		req, resp := r.(*kmsg.FetchRequest), r.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: batches}}}}
		return resp, nil, req.Topics[0].Topic == topic && req.IsolationLevel == uncommitted
	})
}

// crashInTransaction ends a session whose open transaction has a record. It needs a BufferBytes of 4096.
func (c *watchedConnector) crashInTransaction(t *testing.T) {
	t.Helper()
	check(t, c.sink.Append(t.Context(), batchOf(c.topic, "large", string(make([]byte, 3000)))))
	awaitStreamed(t, c.watch.txn)
	c.crash()
}

func TestWatch_AbortOfUnrecordedCommit(t *testing.T) {
	const abort, commit = 0, 1
	for name, test := range map[string]struct {
		age, increment int16
		marker         byte
		writes         int
		causes         []string
	}{
		"lost":                {0, 1, commit, 0, []string{causeAborted}},
		"lost before a write": {0, 1, commit, 1, []string{causeAborted}},
		"earlier commit":      {1, 1, commit, 0, nil},
		"aborted state":       {0, 1, abort, 0, nil},
		"classic protocol":    {0, 0, commit, 0, nil},
	} {
		runWatched(t, name, false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.stop(t)
			c.target.BufferBytes = 4096
			c.takeOver(t)
			c.crashInTransaction(t)
			owner := c.watch.k.owner
			owner.epoch -= test.age
			forgeLastState(fake, c.watch.txn.stateTopic, owner, test.increment, test.marker)
			virtual.Sleep(time.Second)
			c.target.BufferBytes = 0
			c.takeOver(t)
			c.write(t, test.writes)
			c.watch.Start(nil)
			c.expectOnce(t, test.causes...)
		})
	}
}

func TestWatch_AbortBeforeOtherRecords(t *testing.T) {
	for _, count := range []int{1, 20} {
		runWatched(t, strconv.Itoa(count), false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.stop(t)
			other := &watchedConnector{target: c.target, topic: c.topic}
			c.target.BufferBytes, other.target.Connector = 4096, "other"
			c.takeOver(t)
			c.crashInTransaction(t)
			forgeLastState(fake, c.watch.txn.stateTopic, c.watch.k.owner, 1, 1)
			virtual.Sleep(time.Second)
			c.takeOver(t)
			other.takeOver(t)
			other.write(t, count)
			c.watch.Start(nil)
			c.expectOnce(t, causeAborted)
		})
	}
}
