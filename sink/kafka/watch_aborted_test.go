package kafka

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/internal/test/env/virtual"
)

// crashInTransaction ends a session whose open transaction has a record. It needs a BufferBytes of 4096.
func (c *watchedConnector) crashInTransaction(t *testing.T) {
	t.Helper()
	check(t, c.sink.Append(t.Context(), batchOf(c.topic, "large", string(make([]byte, 3000)))))
	awaitStreamed(t, c.watch.txn)
	c.crash()
}

// commitAndCrash aborts a transaction after a commit that raft lacks, and begins the next session. If lost
// is true, the manifest includes the aborted record, because kfake cannot lose a marker.
func (c *watchedConnector) commitAndCrash(t *testing.T, lost bool) {
	t.Helper()
	c.stop(t)
	c.target.BufferBytes = 4096
	c.takeOver(t)
	c.commit(t)
	c.crashInTransaction(t)
	aborted := c.watch.k.owner
	virtual.Sleep(time.Second)
	c.target.BufferBytes = 0
	c.takeOver(t)
	c.watch.readManifests(t.Context())
	if e := &c.watch.topics[c.topic.Name].partitions[0].manifest; lost {
		e.owner = aborted
		e.sequence++
	}
}

func TestWatch_AbortOfUnrecordedCommit(t *testing.T) {
	for _, classic := range []bool{false, true} {
		for lost, causes := range map[bool][]string{false: nil, true: {causeAborted}} {
			for writes := range 2 {
				runWatched(t, fmt.Sprintf("classic=%t/lost=%t/writes=%d", classic, lost, writes), false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
					t.Helper()
					c.target.Classic = classic
					c.commitAndCrash(t, lost)
					c.write(t, writes)
					c.watch.Start(nil)
					c.expectOnce(t, causes...)
				})
			}
		}
	}
}

func TestWatch_WarnsOfUncheckedCommit(t *testing.T) {
	runWatched(t, "no Read ACL", false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		c.target.Logger = zap.New(core)
		failOrders(fake, kmsg.Fetch, kerr.TopicAuthorizationFailed, -1)
		c.commitAndCrash(t, false)
		c.write(t, 1)
		c.watch.Start(nil)
		c.expectOnce(t)
		if n := logs.FilterMessageSnippet("grant the Read ACL").Len(); n != 1 {
			t.Errorf("got %d warnings, want 1", n)
		}
	})
}

func TestWatch_AbortBeforeOtherRecords(t *testing.T) {
	for _, count := range []int{1, 20} {
		runWatched(t, strconv.Itoa(count), false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			other := &watchedConnector{target: c.target, topic: c.topic}
			other.target.Connector = "other"
			c.commitAndCrash(t, true)
			other.takeOver(t)
			other.write(t, count)
			c.watch.Start(nil)
			c.expectOnce(t, causeAborted)
		})
	}
}
