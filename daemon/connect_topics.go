package daemon

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/offsets"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// topicsEvery is how often the cluster is told of topics that connectors have begun to
// write to.
const topicsEvery = time.Second

// topicsAtOnce is how many one command has at most, whose names have 249 letters at most.
const topicsAtOnce = 1000

// topicTracker are the topics that the connectors of this node write to, for Kafka Connect's
// paths. A round lasts topicsEvery; in each a topic is noted once, so that one that the
// cluster was told to forget comes back with its next record.
type topicTracker struct {
	round atomic.Uint32

	mu    sync.Mutex // guards names
	names map[string]map[string]bool
}

// sinks notes what the sinks write to that open opens.
func (n *topicTracker) sinks(open connector.SinkOpener) connector.SinkOpener {
	return func(ctx context.Context, cfg config.Config, h target.Hooks) (connector.Sink, error) {
		s, err := open(ctx, cfg, h)
		w := &topicWatch{tracker: n, connector: cfg.Name, seen: map[*format.Topic]uint32{}}
		switch s := s.(type) { // the wrapper must not hide transactions
		case target.Transactional:
			return watchedTransactional{s, w}, err
		case target.Sink:
			return watchedSink{s, w}, err
		}
		return s, err
	}
}

type watchedTransactional struct {
	target.Transactional
	topics *topicWatch
}

// Append is the sink's.
func (w watchedTransactional) Append(ctx context.Context, b *format.Batch) error {
	w.topics.look(b)
	return w.Transactional.Append(ctx, b)
}

type watchedSink struct {
	target.Sink
	topics *topicWatch
}

// Append is the sink's.
func (w watchedSink) Append(ctx context.Context, b *format.Batch) error {
	w.topics.look(b)
	return w.Sink.Append(ctx, b)
}

// topicWatch looks at what one sink is given, by one goroutine.
type topicWatch struct {
	tracker   *topicTracker
	connector string
	seen      map[*format.Topic]uint32 // in which round last, counted from 1
}

func (w *topicWatch) look(b *format.Batch) {
	round := w.tracker.round.Load() + 1
	var last *format.Topic
	for i := range b.Records {
		topic := b.Records[i].Topic
		if topic == last {
			continue
		}
		if last = topic; w.seen[topic] != round {
			w.seen[topic] = round
			w.tracker.add(w.connector, topic.Name)
		}
	}
}

func (n *topicTracker) add(connector, topic string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.names[connector] == nil {
		if n.names == nil {
			n.names = map[string]map[string]bool{}
		}
		n.names[connector] = map[string]bool{}
	}
	n.names[connector][topic] = true
}

// take returns what was noted since the last call.
func (n *topicTracker) take() map[string]map[string]bool {
	n.round.Add(1)
	n.mu.Lock()
	defer n.mu.Unlock()
	names := n.names
	n.names = nil
	return names
}

// run tells the cluster until ctx ends, and once more then.
func (n *topicTracker) run(ctx context.Context, node *cluster.Node, log *zap.Logger) {
	tick := time.NewTicker(topicsEvery)
	defer tick.Stop()
	for ended := false; !ended; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			ended = true
		}
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), topicsEvery)
		if err := n.tell(last, node); err != nil {
			log.Info("the cluster was not told which topics connectors write to; it will be with their next records", zap.Error(err))
		}
		cancel()
	}
}

// tell has the cluster know the topics that it does not. Where an earlier release has to
// read them it is not told.
func (n *topicTracker) tell(ctx context.Context, node *cluster.Node) error {
	for connector, topics := range n.take() {
		var fresh []string
		node.Read(func(s *offsets.State) {
			known := s.Topics(connector)
			for topic := range topics {
				if _, noted := slices.BinarySearch(known, topic); !noted && s.Level() >= offsets.Level2 && s.Config(connector) != nil {
					fresh = append(fresh, topic)
				}
			}
		})
		slices.Sort(fresh)
		for some := range slices.Chunk(fresh, topicsAtOnce) {
			if err := node.Apply(ctx, offsets.NoteTopics{Connector: connector, Topics: some}); err != nil {
				return err
			}
		}
	}
	return nil
}
