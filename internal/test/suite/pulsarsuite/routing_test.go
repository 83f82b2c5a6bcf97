package pulsarsuite

import (
	"encoding/json"
	"fmt"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// testRouting checks each key's partition against Java's router, and that one consumer of a
// Key_Shared subscription receives all of the key's changes in order.
func (s *suite) testRouting(t *testing.T) { //nolint:thelper // the body of a subtest
	const keys, updatedKeys, updates, partitions = 10_000, 100, 10, 3
	n := s.startNode(t, mysqltest.Start(t, mysqltest.MariaDB1011))
	for _, scheme := range []string{"JavaStringHash", "Murmur3_32Hash"} {
		t.Run(scheme, func(t *testing.T) {
			c := n.newDatabase(t, scheme)
			c.exec("CREATE TABLE t (id VARCHAR(20) COLLATE utf8mb4_bin PRIMARY KEY, version INT)")
			topic := c.qualify(c.tableTopic())
			s.broker.CreateTopic(t, topic, partitions)
			s.callJava(t, "subscribe", topic)
			// JsonConverter would escape the characters that need a surrogate pair.
			c.start(map[string]string{
				"key.converter": "org.apache.kafka.connect.storage.StringConverter", pulsarPrefix + "producer.hashingScheme": scheme,
			})
			c.exec(fmt.Sprint("INSERT INTO t SELECT CONCAT(seq, ELT(1 + seq % 4, 'a', 'ü', '日本', '😀')), 0 FROM seq_1_to_", keys))
			for range updates {
				c.exec(fmt.Sprint("UPDATE t SET version = version + 1 ORDER BY id LIMIT ", updatedKeys))
			}

			next := [2]map[string]int{{}, {}} // the next version, by consumer and key
			received := 0
			c.await("all records arrived", func() bool {
				for _, m := range s.callJava(t, "receive", topic, scheme, fmt.Sprint(partitions)) {
					if m.Partition != m.JavaPartition {
						t.Fatalf("key %s is in partition %d, but Java chooses %d", m.Key, m.Partition, m.JavaPartition)
					}
					var value struct{ After struct{ Version int } }
					must(t, json.Unmarshal(m.Value, &value))
					if want := next[m.Consumer][m.Key]; value.After.Version != want {
						t.Fatalf("consumer %d, key %s: got version %d, want %d", m.Consumer, m.Key, value.After.Version, want)
					}
					next[m.Consumer][m.Key]++
					received++
				}
				return received >= keys+updatedKeys*updates
			})
			if a, b := len(next[0]), len(next[1]); a == 0 || b == 0 || a+b != keys {
				t.Errorf("the consumers received %d and %d keys, want a share of %d each", a, b, keys)
			}
			if key := "Struct{id=3😀}"; next[0][key]+next[1][key] == 0 {
				t.Errorf("no message has the key %s", key)
			}
		})
	}
}
