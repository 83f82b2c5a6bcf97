package pulsar

import (
	"slices"
	"testing"
	"time"
)

func TestScan_ReadsAllPartitions(t *testing.T) {
	for _, setting := range []string{"producer.compressionType=ZSTD", "producer.batchingEnabled=false"} {
		t.Run(setting, func(parent *testing.T) {
			t := newSinkTest(parent, sharedBroker(parent), setting)
			t.broker.CreateTopic(t, t.path("t"), 3)
			t.runSession(1, 30) // the first batch has one message
			var got, want []string
			for _, topic := range []string{"missing", "t"} {
				t.must(t.to.Scan(t.Context(), topic, func(_ time.Time, value []byte) error {
					got = append(got, string(value))
					return nil
				}))
			}
			for _, m := range t.broker.Consume(t, t.path("t")) {
				want = append(want, string(m.Payload()))
			}
			if len(got) != 30 || !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
