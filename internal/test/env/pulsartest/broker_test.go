package pulsartest

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"
)

// Fault tests would blame cdcd for any acknowledged message that the broker loses.
func TestBroker_KillKeepsAcknowledgedMessages(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("starts Pulsar twice; set CDCD_TEST_ALL")
	}
	b := Start(t, Config{Private: true})
	namespace, client := b.Namespace(t), b.Client(t)
	want := map[string][]string{}
	for _, partitions := range []int{0, 3} {
		topic := fmt.Sprintf("public/%s/t%d", namespace, partitions)
		b.CreateTopic(t, topic, partitions)
		producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: topic})
		if err != nil {
			t.Fatal(err)
		}
		for i := range 20 {
			key := fmt.Sprintf("%02d", i)
			if _, err := producer.Send(t.Context(), &pulsar.ProducerMessage{Key: key, Payload: []byte(key)}); err != nil {
				t.Fatal(err)
			}
			want[topic] = append(want[topic], key)
		}
	}
	client.Close()
	b.Kill()
	if err := b.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	for topic, values := range want {
		var got []string
		for _, m := range b.Consume(t, topic) {
			got = append(got, string(m.Payload()))
		}
		slices.Sort(got)
		if !slices.Equal(got, values) {
			t.Errorf("%s contains %v, want %v", topic, got, values)
		}
	}
}
