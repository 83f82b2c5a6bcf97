package kafka

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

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
		!strings.Contains(found, "Connector names must be unique per Kafka cluster: rename this connector") {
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
