package kafka

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/target"
)

// TestExamine_Position: a position is found where it is, and one of another deployment is
// told. Nothing is changed by looking.
func TestExamine_Position(t *testing.T) {
	c := fakeCluster(t)
	cfg := txnConfig(t, c.ListenAddrs())
	cfg.Connector = "shop"
	look := func(cluster string) (facts, found string) {
		t.Helper()
		other := cfg
		other.Cluster = cluster
		r := Examine(t.Context(), other, target.Needs{Tombstones: true})
		for _, f := range r.Found {
			found += f.String() + "\n"
		}
		return strings.Join(r.Facts, "\n"), found
	}
	if facts, found := look(cfg.Cluster); found != "" || strings.Contains(facts, "position is stored in") {
		t.Errorf("before the first start: %s, %s", facts, found)
	}
	x, err := OpenTransactional(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = x.Close() }()
	if err := x.Takeover(t.Context(), &raft{}); err != nil {
		t.Fatal(err)
	}
	topic := unique(t)
	for n := range 3 {
		if err := transact(t.Context(), x, topic, n, n+1); err != nil {
			t.Fatal(err)
		}
		if err := x.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		if facts, found := look(cfg.Cluster); found != "" || !strings.Contains(facts, "position is stored in topic __cdcd-state-shop") {
			t.Errorf("beside a connector that runs: %s, %s", facts, found)
		}
	}
	if _, found := look("another"); !strings.HasPrefix(found, "the state topic belongs to another cluster") ||
		!strings.Contains(found, "; rename this connector") {
		t.Errorf("another deployment: %s", found)
	}
}

func TestExamine_BrokerCount(t *testing.T) {
	for brokers, want := range map[int]string{1: "found 1 broker at ", 3: "found 3 brokers at "} {
		c := fakeCluster(t, kfake.NumBrokers(brokers))
		r := Examine(t.Context(), txnConfig(t, c.ListenAddrs()), target.Needs{})
		if facts := strings.Join(r.Facts, "\n"); !strings.Contains(facts, want) {
			t.Errorf("got %q, want %q", facts, want)
		}
	}
}

func TestExamine_ConsumerQuota(t *testing.T) {
	c := fakeCluster(t)
	c.ControlKey(kmsg.DescribeClientQuotas.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		return &kmsg.DescribeClientQuotasResponse{Version: req.GetVersion(), Entries: []kmsg.DescribeClientQuotasResponseEntry{{
			Entity: []kmsg.DescribeClientQuotasResponseEntryEntity{{Type: "user", Name: new("search")}, {Type: "client-id"}},
			Values: []kmsg.DescribeClientQuotasResponseEntryValue{{Key: "producer_byte_rate", Value: 1}, {Key: "consumer_byte_rate", Value: 51200}},
		}}}, nil, true
	})
	cfg := txnConfig(t, c.ListenAddrs())
	found := Examine(t.Context(), cfg, target.Needs{}).Found
	if len(found) != 1 || found[0].Fatal || found[0].Fix != "producer.override.batch.size=25600" ||
		!strings.Contains(found[0].Text, `user "search" with the default client-id has consumer_byte_rate=51200`) {
		t.Errorf("got %v, want a warning about the quota", found)
	}
	cfg.BatchSize = 25600
	if found := Examine(t.Context(), cfg, target.Needs{}).Found; len(found) > 0 {
		t.Errorf("got %v after the fix", found)
	}
}
