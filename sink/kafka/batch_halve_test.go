package kafka

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/format"
)

// TestHalve has a topic take less than the sink knows of: batches are divided until they
// fit, and every record is there once and in order.
func TestHalve(t *testing.T) {
	f := func(codec Compression) {
		t.Run(codec.String(), func(t *testing.T) {
			c := fakeCluster(t, kfake.SeedTopics(1, "orders"))
			c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeConfigs}, Err: kerr.TopicAuthorizationFailed, Count: -1})
			lower(t, c, "orders", "500")
			k := open(t, c.ListenAddrs(), func(c *Config) { c.Compression = codec })
			b := &format.Batch{}
			for i := range 300 {
				addRecord(b, &format.Topic{Name: "orders"}, "key-"+itoa(i%7), itoa(i)+strings.Repeat(" ", i%50))
			}
			if err := k.Append(t.Context(), b); err != nil {
				t.Fatal(err)
			}
			flush(t, k)
			checkNumbered(t, consume(t, c.ListenAddrs(), 300, "orders"), 300)
		})
	}
	f(None)
	f(Zstd)
	t.Run("transaction", func(t *testing.T) {
		c := fakeCluster(t, kfake.SeedTopics(1, "orders"))
		c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeConfigs}, Err: kerr.TopicAuthorizationFailed, Count: -1})
		lower(t, c, "orders", "200")
		x, _ := owned(t, c.ListenAddrs(), &raft{}, nil)
		mustTransact(t, x, &format.Topic{Name: "orders"}, 0, 100)
		mustTransact(t, x, &format.Topic{Name: "orders"}, 100, 200)
		checkTxns(t, c.ListenAddrs(), "orders", 200)
	})
}

// lower sets max.message.bytes.
func lower(t *testing.T, c *kfake.Cluster, topic, limit string) {
	t.Helper()
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	v := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	v.Name, v.Value = "max.message.bytes", &limit
	r.Configs = append(r.Configs, v)
	req.Resources = append(req.Resources, r)
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	resp, err := req.RequestWith(t.Context(), cl)
	if err != nil || resp.Resources[0].ErrorCode != 0 {
		t.Fatalf("%+v, %v", resp, err)
	}
}
