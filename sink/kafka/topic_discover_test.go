package kafka

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

func batchOfTopics(n int) (b *format.Batch, names []string) {
	b = &format.Batch{}
	for i := range n {
		names = append(names, "table"+itoa(i))
		addRecord(b, &format.Topic{Name: names[i]}, "key", "value")
	}
	return b, names
}

// TestDiscover_OneRequest: the new topics of a batch are made at once, and each has its own limit.
func TestDiscover_OneRequest(t *testing.T) {
	c := fakeCluster(t)
	if err := c.CreateTopic("table7", 1, map[string]string{"max.message.bytes": "200"}); err != nil {
		t.Fatal(err)
	}
	var requests atomic.Int32
	for _, key := range []kmsg.Key{kmsg.CreateTopics, kmsg.DescribeConfigs} {
		c.ControlKey(key.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
			requests.Add(1)
			return nil, nil, false
		})
	}
	k := open(t, c.ListenAddrs(), func(c *Config) { c.Topics.Partitions = 1 })
	b, names := batchOfTopics(100)
	if err := k.Append(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	flush(t, k)
	consume(t, c.ListenAddrs(), len(names), names...)
	if n := requests.Load(); n != 2 {
		t.Errorf("%d requests to make and describe the topics, want one of each", n)
	}
	err := k.Append(t.Context(), batchOf(&format.Topic{Name: "table7"}, "key", strings.Repeat("x", 200)))
	if large, ok := errors.AsType[*target.TooLargeError](err); !ok || large.Limit != 200 {
		t.Errorf("a record above its topic's limit: %v", err)
	}
}

// TestDiscover_Refused: what Kafka refuses to make at once is made one by one.
func TestDiscover_Refused(t *testing.T) {
	c := fakeCluster(t)
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.CreateTopics}, Err: kerr.PolicyViolation})
	k := open(t, c.ListenAddrs(), nil)
	b, names := batchOfTopics(3)
	if err := k.Append(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	flush(t, k)
	consume(t, c.ListenAddrs(), len(names), names...)
}
