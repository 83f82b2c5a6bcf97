package target_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/sinktest"
	"cdcd/sink/kafka"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

func TestConformance_Stdout(t *testing.T) {
	sinktest.Run(t, func(t *testing.T) sinktest.Fixture {
		t.Helper()
		var out bytes.Buffer
		return sinktest.Fixture{
			Topic: "t",
			Open: func(_ context.Context, h target.Hooks) (target.Sink, error) {
				return stdout.New(&out, stdout.Options{OnCommit: h.Committed}), nil
			},
			Read: func() (all []sinktest.Record) {
				for line := range bytes.Lines(out.Bytes()) {
					var r sinktest.Record
					if err := json.Unmarshal(line, &r); err != nil {
						t.Fatal(err)
					}
					all = append(all, r)
				}
				return all
			},
		}
	})
}

func TestConformance_Kafka(t *testing.T) {
	cluster := kafkatest.Start(t, kafkatest.Config{})
	for _, atLeastOnce := range []bool{true, false} {
		t.Run(fmt.Sprint("atLeastOnce=", atLeastOnce), func(t *testing.T) {
			sinktest.Run(t, func(t *testing.T) sinktest.Fixture {
				t.Helper()
				return kafkaFixture(t, cluster, atLeastOnce)
			})
		})
	}
}

func kafkaFixture(t *testing.T, cluster *kafkatest.Cluster, atLeastOnce bool) sinktest.Fixture {
	t.Helper()
	const limit = 100_000
	name := fmt.Sprint("conformance-", rand.Uint64())
	cluster.CreateTopic(t, name, 3, map[string]string{"max.message.bytes": fmt.Sprint(limit)})
	to := kafka.Target{AtLeastOnce: atLeastOnce, TxnConfig: kafka.TxnConfig{
		Config: kafka.Config{Brokers: cluster.Brokers(), BufferBytes: sinktest.BufferBytes}, Connector: name, Cluster: "test",
	}}
	text := func(b []byte) *string {
		if b == nil {
			return nil
		}
		return new(string(b))
	}
	return sinktest.Fixture{
		Topic: name, Open: to.Open, Peek: to.Peek, Transactional: !atLeastOnce, MaxRecord: limit, Partitions: 3,
		Read: func() (all []sinktest.Record) {
			cluster.Settle(t)
			for _, r := range cluster.Consume(t, name) {
				all = append(all, sinktest.Record{Key: text(r.Key), Value: text(r.Value)})
			}
			return all
		},
	}
}
