package pulsar

import (
	"strconv"
	"testing"

	"cdcd/internal/test/env/sinktest"
)

func TestConformance(t *testing.T) {
	b := sharedBroker(t)
	sinktest.Run(t, func(t *testing.T) sinktest.Fixture {
		t.Helper()
		const partitions = 3
		c := mustParse(t, map[string]string{
			serviceURL: b.ServiceURL, "namespace": b.Namespace(t), "client.memoryLimitBytes": strconv.Itoa(sinktest.BufferBytes),
		})
		topic := "public/" + c.namespace + "/t"
		b.CreateTopic(t, topic, partitions)
		return sinktest.Fixture{
			Topic: "t", Open: Target{Config: c, Connector: "c", Cluster: "test"}.Open,
			MaxRecord: 5 << 20, Partitions: partitions, NullKey: &c.nullKey,
			Read: func() (all []sinktest.Record) {
				for _, m := range b.Consume(t, topic) {
					r := sinktest.Record{Key: new(m.Key())}
					if !m.IsNullValue() {
						r.Value = new(string(m.Payload()))
					}
					all = append(all, r)
				}
				return all
			},
		}
	})
}
