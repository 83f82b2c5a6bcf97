package kafka

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/target"
)

func groupWithSetting(name, value string) TopicDefaults {
	all := func(string) (bool, error) { return true, nil }
	return TopicDefaults{AutoCreate: true, Groups: []TopicGroup{{Name: "a", Matches: all, Configs: map[string]string{name: value}}}}
}

func TestExamine_CompactedGroupNeedsKeys(t *testing.T) {
	cfg := txnConfig(t, fakeCluster(t).ListenAddrs())
	cfg.Topics = groupWithSetting("cleanup.policy", "compact,delete")
	found := Examine(t.Context(), cfg, target.Needs{Topics: []target.Destination{{Name: "orders"}, {Name: "log", Keyless: "d.log"}}}).Found
	if len(found) != 1 || !found[0].Fatal || !strings.Contains(found[0].Text, "table d.log has no key") {
		t.Errorf("got %v", found)
	}
}

func TestTopicGroups_InvalidSetting(t *testing.T) {
	c := fakeCluster(t, kfake.BrokerConfigs(map[string]string{"auto.create.topics.enable": "true"}))
	c.ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		resp := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		resp.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: r.(*kmsg.CreateTopicsRequest).Topics[0].Topic, ErrorCode: int16(kafkago.InvalidConfiguration)}}
		return resp, nil, true
	})
	cfg, topic := txnConfig(t, c.ListenAddrs()), unique(t)
	cfg.Topics = groupWithSetting("cleanup.polcy", "compact")
	want := "topic " + topic.Name + " with topic.creation.a.*"
	found := fmt.Sprint(Examine(t.Context(), cfg, target.Needs{Plain: true, Topics: []target.Destination{{Name: topic.Name}}}).Found)
	if !strings.Contains(found, want) || strings.Contains(found, "polcy") {
		t.Errorf("got the findings %s", found)
	}
	k := open(t, c.ListenAddrs(), func(c *Config) { c.Topics = cfg.Topics })
	if err := k.Append(t.Context(), batchOf(topic, "a", "b")); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestStream_CompactionRefused(t *testing.T) {
	brokers, topic := fakeCluster(t).ListenAddrs(), unique(t)
	cfg, compacted := txnConfig(t, brokers), groupWithSetting("cleanup.policy", "compact,delete")
	cfg.Topics = compacted
	cfg.Topics.Streams = []string{topic.Name}
	write := func(topics TopicDefaults) error {
		return open(t, brokers, func(c *Config) { c.Topics = topics }).Append(t.Context(), batchOf(topic, "a", "b"))
	}
	for _, want := range []string{"would be created with compaction", "is compacted"} {
		if err := write(cfg.Topics); !errors.Is(err, errCompactedStream) {
			t.Errorf("the topic %s: got %v", want, err)
		}
		found := Examine(t.Context(), cfg, target.Needs{Topics: []target.Destination{{Name: topic.Name, Contract: true}}}).Found
		if len(found) != 1 || !found[0].Fatal || !strings.Contains(found[0].Text, want) {
			t.Errorf("got %v, want %s", found, want)
		}
		if err := write(compacted); err != nil {
			t.Fatal(err)
		}
	}
}
