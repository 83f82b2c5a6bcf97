package kafkatest

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/wait"
)

// Configure sets configuration properties of a topic, and waits until a broker reports them.
func (c *Cluster) Configure(t testing.TB, topic string, values map[string]string) {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	var changes []kadm.AlterConfig
	for name, value := range values {
		changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
	}
	admin := kadm.NewClient(cl)
	resp, err := admin.AlterTopicConfigs(t.Context(), changes, topic)
	if err == nil {
		_, err = resp.On(topic, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	// The controller answers before the brokers have applied the change.
	wait.Until(t, "a broker reports the new configuration", func() bool {
		described, err := admin.DescribeTopicConfigs(t.Context(), topic)
		if err != nil || len(described) != 1 {
			return false
		}
		applied := 0
		for _, config := range described[0].Configs {
			if want, ok := values[config.Key]; ok && strings.TrimSuffix(config.MaybeValue(), ".0") == want {
				applied++
			}
		}
		return applied == len(values)
	})
}
