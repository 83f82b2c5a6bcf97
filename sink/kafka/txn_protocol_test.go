package kafka

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// redpanda has the versions of Redpanda's brokers, which finalize no features.
// Source: src/v/kafka/server/handlers.
func redpanda() *kversion.Versions {
	v := &kversion.Versions{}
	for key, highest := range map[kmsg.Key]int16{
		kmsg.Produce: 7, kmsg.Fetch: 11, kmsg.ListOffsets: 4, kmsg.Metadata: 8, kmsg.FindCoordinator: 3, kmsg.SASLHandshake: 1,
		kmsg.ApiVersions: 3, kmsg.CreateTopics: 6, kmsg.DeleteTopics: 4, kmsg.InitProducerID: 3, kmsg.AddPartitionsToTxn: 3,
		kmsg.AddOffsetsToTxn: 3, kmsg.EndTxn: 3, kmsg.TxnOffsetCommit: 3, kmsg.DescribeConfigs: 4, kmsg.SASLAuthenticate: 2,
	} {
		v.SetMaxKeyVersion(key.Int16(), highest)
	}
	return v
}

// hidden is a Kafka that does not show clients what brokers ask each other (KAFKA-15757).
func hidden(v *kversion.Versions) *kversion.Versions {
	v.SetMaxKeyVersion(kmsg.AddPartitionsToTxn.Int16(), 3)
	return v
}

// TestTxnLevel_Shown: what proves that brokers can do exactly once, and what is said of
// those that do not show it.
func TestTxnLevel_Shown(t *testing.T) {
	f := func(what string, v *kversion.Versions, classic bool, want txnProtocol, says ...string) {
		t.Helper()
		c := fakeCluster(t, kfake.MaxVersions(v))
		x, err := OpenTransactional(t.Context(), TxnConfig{Config: Config{Brokers: c.ListenAddrs()}, Connector: "a", Cluster: "b", Classic: classic})
		if err == nil {
			defer x.Close()
			if x.protocol != want {
				t.Errorf("%s: level %T, want %T", what, x.protocol, want)
			}
			return
		}
		if want != nil || !errors.Is(err, ErrTooOld) {
			t.Errorf("%s: %v", what, err)
		}
		for _, text := range says {
			if !strings.Contains(err.Error(), text) {
				t.Errorf("%s: %v does not say %q", what, err, text)
			}
		}
	}
	f("Kafka 3.4", kversion.V3_4_0(), false, nil, "AddPartitionsToTxn version is 3", "upgrade Kafka")
	f("Kafka 3.6", kversion.V3_6_0(), false, protocolV1{})
	f("Kafka 4.3 that hides its versions", hidden(kversion.V4_3_0()), false, protocolV2{})
	f("Redpanda", redpanda(), false, nil, "metadata.version is 0", "cdcd.transaction.protocol=classic")
	f("Redpanda, by name", redpanda(), true, protocolV1{})
	f("Kafka 4.3, by name", kversion.V4_3_0(), true, protocolV1{})
}

// TestTxn_Redpanda writes in transactions, and goes on where another sink stopped, with no
// request that Redpanda does not have.
func TestTxn_Redpanda(t *testing.T) {
	c := fakeCluster(t, kfake.MaxVersions(redpanda()))
	r := &raft{}
	classic := func(c *TxnConfig) { c.Classic = true }
	x, _ := owned(t, c.ListenAddrs(), r, classic)
	mustTransact(t, x, shop, 0, 100)
	x, last := owned(t, c.ListenAddrs(), r, classic)
	if last != 100 {
		t.Fatalf("taken over at %d", last)
	}
	mustTransact(t, x, shop, 100, 150)
	checkTxns(t, c.ListenAddrs(), "orders", 150)
}
