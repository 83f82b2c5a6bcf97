package target_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"cdcd/internal/testenv/kafkatest"
	"cdcd/sink/kafka"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// Each implementation has a test in this file that passes its fixture to [runConformance].

func TestConformance_Stdout(t *testing.T) {
	runConformance(t, func(t *testing.T) fixture {
		t.Helper()
		var out bytes.Buffer
		return fixture{
			topic: "t",
			open: func(_ context.Context, h target.Hooks) (target.Sink, error) {
				return stdout.New(&out, stdout.Options{OnCommit: h.Committed}), nil
			},
			read: func() (all []record) {
				for line := range bytes.Lines(out.Bytes()) {
					var r record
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
			runConformance(t, func(t *testing.T) fixture {
				t.Helper()
				return kafkaFixture(t, cluster, atLeastOnce)
			})
		})
	}
}

func kafkaFixture(t *testing.T, cluster *kafkatest.Cluster, atLeastOnce bool) fixture {
	t.Helper()
	const limit = 100_000
	name := fmt.Sprint("conformance-", rand.Uint64())
	cluster.CreateTopic(t, name, 3, map[string]string{"max.message.bytes": fmt.Sprint(limit)})
	to := kafka.Target{AtLeastOnce: atLeastOnce, TxnConfig: kafka.TxnConfig{
		Config: kafka.Config{Brokers: cluster.Brokers(), BufferBytes: bufferBytes}, Connector: name, Cluster: "test",
	}}
	text := func(b []byte) *string {
		if b == nil {
			return nil
		}
		return new(string(b))
	}
	return fixture{
		topic: name, open: to.Open, peek: to.Peek, transactional: !atLeastOnce, maxRecord: limit, partitions: 3,
		read: func() (all []record) {
			cluster.Settle(t)
			for _, r := range cluster.Consume(t, name) {
				all = append(all, record{text(r.Key), text(r.Value)})
			}
			return all
		},
	}
}
