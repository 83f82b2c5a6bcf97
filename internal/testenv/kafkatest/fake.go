package kafkatest

import (
	"context"
	"fmt"
	"testing"

	"cdcd/internal/testenv/fetch"

	"github.com/twmb/franz-go/pkg/kfake"
)

// Fake starts an embedded kfake cluster, with one broker by default. It starts in milliseconds,
// and a test can intercept its requests through Cluster.Fake.
func Fake(t testing.TB, opts ...kfake.Opt) *Cluster {
	t.Helper()
	c, err := newFake(append([]kfake.Opt{kfake.NumBrokers(1)}, opts...))
	if err != nil {
		t.Fatal(err)
	}
	closeAfter(t, c)
	return c
}

// startEmbedded starts an in-process kfake cluster. Open uses it only if no real broker is
// available.
func startEmbedded(_ context.Context, config Config, logf fetch.Logf) (*Cluster, error) {
	if config.Own {
		return nil, fmt.Errorf("%w: the test needs real brokers and cannot use kfake", fetch.ErrUnavailable)
	}
	c, err := newFake([]kfake.Opt{kfake.NumBrokers(config.Brokers)})
	if err == nil {
		logf("kafkatest: kfake, embedded, at %s", c.Bootstrap())
	}
	return c, err
}

func newFake(opts []kfake.Opt) (*Cluster, error) {
	f, err := kfake.NewCluster(opts...)
	if err != nil {
		return nil, err
	}
	c := &Cluster{fake: f}
	for _, a := range f.ListenAddrs() {
		c.brokers = append(c.brokers, fakeBroker{external(a), f})
	}
	return c, nil
}

// fakeBroker is one broker of an in-process kfake cluster. Shutting it down with stopAndRemove
// closes the whole cluster.
type fakeBroker struct {
	external
	cluster *kfake.Cluster
}

func (b fakeBroker) shutDown(ctx context.Context, mode stopMode) error {
	if mode == stopAndRemove {
		b.cluster.Close()
	}
	return b.external.shutDown(ctx, mode)
}
