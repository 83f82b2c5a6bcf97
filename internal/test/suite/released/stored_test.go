package released_test

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/cluster"
	connectors "cdcd/connector"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/suite/released"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// TestStored opens each archive of each release, and compares the raft state and the state
// topics with the release's own report.
func TestStored(t *testing.T) {
	forEachRelease(t, func(t *testing.T, release released.Release) {
		t.Helper()
		for name := range archives(release) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				k := unpacked(t, release, name)
				nodes := k.open(t)
				for i, n := range nodes {
					if d := cmp.Diff(plain(t, k.State), plain(t, k.known(t, n))); d != "" {
						t.Errorf("the raft state of node %s differs (-want +got):\n%s", k.Nodes[i], d)
					}
				}
				k.checkStateTopics(t, nodes[0])
			})
		}
	})
}

// open starts the nodes on their folders, and returns when they have read them.
func (k *kept) open(t *testing.T) (nodes []*cluster.Node) {
	t.Helper()
	peers := map[string]string{}
	for _, id := range k.Nodes {
		peers[id] = daemontest.Address(t)
	}
	for _, id := range k.Nodes {
		n, err := cluster.Open(t.Context(), cluster.Config{
			NodeID: id, DataDir: filepath.Join(k.dir, id), Listen: peers[id], Peers: peers, Name: k.Cluster,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		})
		nodes = append(nodes, n)
	}
	ctx := soon(t)
	for _, n := range nodes {
		if err := n.WaitLeader(ctx); err != nil {
			t.Fatal(err)
		}
		if err := n.Sync(ctx); err != nil {
			t.Fatal(err)
		}
	}
	return nodes
}

func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// known is what a node knows.
func (k *kept) known(t *testing.T, n *cluster.Node) state {
	t.Helper()
	out := state{Nodes: map[string]any{}, Connectors: map[string]connector{}}
	n.Read(func(s *offsets.State) {
		out.Index, out.Placed = s.Index(), s.Placed()
		if s.Level() > offsets.Level1 {
			out.Level = s.Level()
		}
		for _, id := range s.Nodes() {
			out.Nodes[id], _ = s.Node(id)
		}
		for _, name := range s.Connectors() {
			out.Connectors[name] = connector{
				Config: k.config(t, name, s.Config(name)), Revision: s.Revision(name), Target: s.Target(name).String(),
				Placement: s.Placement(name), Session: s.Session(name), Writer: s.Writer(name), Offset: s.Offset(name),
				File: s.File(name), Topics: s.Topics(name), Rested: s.Rested(name), Marks: plain(t, s.Marks(name).Export()).(map[string]any),
				// State does not list the digests, so look up the expected ones.
				Given: slices.DeleteFunc(slices.Clone(k.State.Connectors[name].Given), func(digest offsets.Hash) bool {
					return digest != s.File(name).Digest && !s.Outdated(name, digest)
				}),
			}
		}
	})
	for name, c := range out.Connectors {
		c.Tables = history(t, n.Store(name, 1))
		out.Connectors[name] = c
	}
	return out
}

// config is a configuration without its seals.
func (k *kept) config(t *testing.T, connector string, stored []byte) map[string]string {
	t.Helper()
	if stored == nil {
		return nil
	}
	var sealed property.Map
	if err := json.Unmarshal(stored, &sealed); err != nil {
		t.Fatal(err)
	}
	key, err := property.NewKey(property.NewSecret(k.Secret))
	if err != nil {
		t.Fatal(err)
	}
	opened, err := key.Open(connector, sealed)
	if err != nil {
		t.Fatal(err)
	}
	return opened
}

// history is what the tables of a connector looked like.
func history(t *testing.T, s *cluster.Store) (all []table) {
	t.Helper()
	stored, err := s.History(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range stored {
		content, err := v.Definition()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, decoded(t, uint64(v.Version()), content))
	}
	return all
}

func decoded(t *testing.T, version uint64, definition []byte) table {
	t.Helper()
	d, err := connectors.DecodeTable(schema.Version(version), definition)
	if err != nil {
		t.Fatal(err)
	}
	return table{version, d}
}

// checkStateTopics takes over each connector in Kafka. It must read the state and the tables
// that the release wrote, and resume at the same position as the release.
func (k *kept) checkStateTopics(t *testing.T, node *cluster.Node) {
	t.Helper()
	broker := k.broker(t)
	for name, topic := range k.Topics {
		o := &owner{Store: node.Store(name, 1), connector: name, plain: k.State.Connectors[name].Config["exactly.once.support"] == "disabled"}
		tables := o.takeOver(t, broker, k.Cluster)
		if d := cmp.Diff(plain(t, topic.State), plain(t, o.claim.Last)); d != "" {
			t.Errorf("%s: the state differs (-want +got):\n%s", name, d)
		}
		if d := cmp.Diff(plain(t, topic.Tables), plain(t, tables)); d != "" {
			t.Errorf("%s: the tables differ (-want +got):\n%s", name, d)
		}
		if next := k.Next[name]; next != "" && !o.agrees(next) {
			t.Errorf("%s: resumes at %+v (error: %v); the release reported %q", name, o.next, o.stops, next)
		}
	}
}

// broker is a Kafka cluster that has the state topics.
func (k *kept) broker(t *testing.T) *kafkatest.Cluster {
	t.Helper()
	broker := kafkatest.Fake(t, kfake.ClusterID(k.Kafka))
	writer, err := kgo.NewClient(kgo.SeedBrokers(broker.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	for connector, topic := range k.Topics {
		if topic.Records == nil {
			continue
		}
		name := target.StateTopic(connector)
		broker.CreateTopic(t, name, 1, map[string]string{"cleanup.policy": "compact", "retention.ms": "-1", "compression.type": "producer"})
		var all []*kgo.Record
		for _, r := range topic.Records {
			all = append(all, &kgo.Record{Topic: name, Key: []byte(r.Key), Value: r.Value})
		}
		if err := writer.ProduceSync(t.Context(), all...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	return broker
}

// owner takes a connector over, and notes what is there.
type owner struct {
	*cluster.Store

	connector string
	plain     bool // it writes without Kafka transactions
	claim     target.Claim
	next      event.State // where to go on
	stops     error       // why it does not
}

var _ target.Owner = (*owner)(nil)

// Confirm has nobody else to ask.
func (*owner) Confirm(context.Context) error { return nil }

// Begin decides where to go on.
func (o *owner) Begin(ctx context.Context, c target.Claim) (target.Grant, error) {
	o.claim = c
	known, err := o.Load(ctx)
	if err != nil {
		return target.Grant{}, err
	}
	if o.plain {
		c.ProducerID = -1
	}
	o.next, o.stops = connectors.Decide(o.connector, c, connectors.Stored{
		State: known.Offset, Writer: uint64(known.Writer.ID), Fenced: known.Writer.ID > 0 && !known.Writer.Producer.IsZero(),
		Session: uint64(known.Session.ID), Tables: schema.Version(known.Tables),
	})
	return target.Grant{Session: uint64(known.Session.ID) + 1, N: known.Offset.N}, nil
}

// takeOver returns the tables in the state topic.
func (o *owner) takeOver(t *testing.T, broker *kafkatest.Cluster, name string) (all []table) {
	t.Helper()
	out, err := kafka.OpenTransactional(t.Context(), kafka.TxnConfig{Config: kafka.Config{Brokers: broker.Brokers()}, Connector: o.connector, Cluster: name})
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	if err := out.Takeover(soon(t), o); err != nil {
		t.Fatal(err)
	}
	records, err := out.Tables(soon(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		all = append(all, decoded(t, uint64(r.Version), r.Data))
	}
	return all
}

// agrees reports whether the release printed the same next start. It matches the wording of
// every release.
func (o *owner) agrees(said string) bool {
	switch {
	case o.stops != nil:
		return strings.HasPrefix(said, "stops: ") || strings.HasPrefix(said, "fails: ")
	case o.next.Position.IsZero():
		return strings.HasPrefix(said, "begins as at a first start") || strings.HasPrefix(said, "follows snapshot.mode")
	}
	return strings.Contains(said, fmt.Sprintf(" commit %d at %s, ", o.next.N, o.next.Position))
}
