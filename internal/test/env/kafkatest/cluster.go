package kafkatest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"cdcd/internal/test/env/wait"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// startTimeout limits the wait for a broker to respond.
const startTimeout = 2 * time.Minute

// Cluster is a running Kafka cluster. Broker indexes start at 0, and broker IDs at 1. Its
// methods may be called concurrently, but only one caller at a time may stop or start a given
// broker.
type Cluster struct {
	brokers   []broker
	fake      *kfake.Cluster // the in-process fake cluster; nil with real brokers
	zooKeeper *process       // nil in KRaft mode

	mu     sync.Mutex  // guards client
	client *kgo.Client // created by the first call of sharedAdmin
}

// broker controls one broker's process or container.
type broker interface {
	addr() string
	pid() int
	start(context.Context) error
	shutDown(context.Context, stopMode) error
}

// stopMode selects how a broker is stopped.
type stopMode int

const (
	stopGracefully stopMode = iota // SIGTERM
	stopAbruptly                   // SIGKILL, which simulates a crash
	stopAndRemove                  // also deletes the broker's data
)

// Brokers returns the host:port of each broker.
func (c *Cluster) Brokers() []string {
	addrs := make([]string, len(c.brokers))
	for i, b := range c.brokers {
		addrs[i] = b.addr()
	}
	return addrs
}

// Bootstrap returns the comma-separated broker addresses, for bootstrap.servers.
func (c *Cluster) Bootstrap() string { return strings.Join(c.Brokers(), ",") }

// Fake returns the in-process kfake cluster, whose requests a test may intercept, or nil if the
// brokers are real.
func (c *Cluster) Fake() *kfake.Cluster { return c.fake }

// PID is the process id of broker i when it runs on this machine, otherwise 0.
func (c *Cluster) PID(i int) int { return c.brokers[i].pid() }

// DataDir returns the log directory of broker i, or "" unless the broker is a local process.
func (c *Cluster) DataDir(i int) string {
	if p, ok := c.brokers[i].(*process); ok {
		return p.dataDir()
	}
	return ""
}

// Kill simulates a crash of broker i with SIGKILL.
func (c *Cluster) Kill(i int) error { return c.brokers[i].shutDown(context.Background(), stopAbruptly) }

// Stop shuts broker i down gracefully.
func (c *Cluster) Stop(ctx context.Context, i int) error {
	return c.brokers[i].shutDown(ctx, stopGracefully)
}

// Resume restarts broker i after Kill or Stop with the same port and data, and waits until it
// has joined the cluster.
func (c *Cluster) Resume(ctx context.Context, i int) error {
	if err := c.brokers[i].start(ctx); err != nil {
		return err
	}
	return c.waitForBroker(ctx, i)
}

// Restart calls Stop and then Resume.
func (c *Cluster) Restart(ctx context.Context, i int) error {
	if err := c.Stop(ctx, i); err != nil {
		return err
	}
	return c.Resume(ctx, i)
}

// Close stops the brokers and removes their data. It does not affect external brokers.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client != nil {
		c.client.Close()
		c.client = nil
	}
	var err error
	for _, b := range c.brokers {
		err = errors.Join(err, b.shutDown(context.Background(), stopAndRemove))
	}
	if c.zooKeeper != nil {
		err = errors.Join(err, c.zooKeeper.killAndRemove())
	}
	return err
}

// Create creates a topic with up to three replicas and waits until each partition has a leader.
// It retries while too few brokers are available, because the controller may consider a broker
// dead on a busy machine.
func (c *Cluster) Create(ctx context.Context, topic string, partitions int, configs map[string]string) error {
	values := map[string]*string{}
	for name, value := range maps.All(configs) {
		values[name] = &value
	}
	replicas := int16(min(3, len(c.brokers)))
	return c.withAdmin(ctx, func(ctx context.Context, a *kadm.Client) error {
		ctx, cancel := context.WithTimeout(ctx, startTimeout)
		defer cancel()
		var createErr error
		err := wait.Retry(ctx, func() error {
			_, createErr = a.CreateTopic(ctx, int32(partitions), replicas, values, topic)
			if errors.Is(createErr, kerr.InvalidReplicationFactor) {
				return createErr
			}
			return nil
		})
		if err := cmp.Or(err, createErr); err != nil {
			return fmt.Errorf("create topic %s: %w", topic, err)
		}
		return wait.Retry(ctx, func() error { return checkLeaders(ctx, a, topic, partitions) })
	})
}

// checkLeaders returns an error unless a broker reports a leader for every partition of the
// topic.
func checkLeaders(ctx context.Context, a *kadm.Client, topic string, partitions int) error {
	topics, err := a.ListTopics(ctx, topic)
	if err != nil {
		return err
	}
	n := 0
	for _, p := range topics[topic].Partitions {
		if p.Err == nil && p.Leader >= 0 {
			n++
		}
	}
	if n < partitions {
		return fmt.Errorf("%d of %d partitions of %s have a leader", n, partitions, topic)
	}
	return nil
}

// waitForBroker waits until broker i responds and lists itself as a cluster member.
func (c *Cluster) waitForBroker(ctx context.Context, i int) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	b := c.brokers[i]
	cl, err := newClient([]string{b.addr()})
	if err != nil {
		return err
	}
	defer cl.Close()
	err = wait.Retry(ctx, func() error {
		if p, ok := b.(*process); ok && p.hasExited() {
			cancel()
			return errors.New("the broker has exited")
		}
		return checkRegistered(ctx, cl.SeedBrokers()[0], b.addr())
	})
	if err == nil {
		return nil
	}
	if l, ok := b.(interface{ logTail() string }); ok {
		return fmt.Errorf("wait for the broker at %s: %w\n%s", b.addr(), err, l.logTail())
	}
	return fmt.Errorf("wait for the broker at %s: %w", b.addr(), err)
}

// checkRegistered returns an error unless a broker lists itself in its metadata. It queries the
// broker directly, because a client caches the first broker list and Kafka 3.6 responds before
// the broker is in that list.
func checkRegistered(ctx context.Context, broker *kgo.Broker, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
	m, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	for _, b := range m.Brokers {
		if fmt.Sprintf("%s:%d", b.Host, b.Port) == addr {
			return nil
		}
	}
	return fmt.Errorf("the broker is not in the cluster metadata (brokers listed: %d)", len(m.Brokers))
}

// withAdmin calls f with a temporary admin client.
func (c *Cluster) withAdmin(ctx context.Context, f func(context.Context, *kadm.Client) error) error {
	cl, err := newClient(c.Brokers())
	if err != nil {
		return err
	}
	defer cl.Close()
	return f(ctx, kadm.NewClient(cl))
}

// sharedAdmin returns a long-lived admin client for polling. It is closed with the cluster.
func (c *Cluster) sharedAdmin() (*kadm.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client == nil {
		var err error
		if c.client, err = newClient(c.Brokers()); err != nil {
			return nil, err
		}
	}
	return kadm.NewClient(c.client), nil
}

func newClient(seeds []string) (*kgo.Client, error) {
	return kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryTimeout(5*time.Second))
}
