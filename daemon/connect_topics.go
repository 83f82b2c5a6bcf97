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
	"cdcd/internal/sinkwrap"
	"cdcd/offsets"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// topicReportInterval is how often newly used topics are stored in the cluster.
const topicReportInterval = time.Second

// maxTopicsPerCommand bounds the size of a raft command. A topic name has at most 249
// characters.
const maxTopicsPerCommand = 1000

// topicTracker collects the topics that this node's connectors write to, for the Kafka Connect
// REST API. Each collection round starts empty and lasts topicReportInterval. If a client
// resets a connector's topic list, a topic therefore reappears with its next record.
type topicTracker struct {
	round atomic.Uint32

	mu    sync.Mutex // guards names
	names map[string]map[string]bool
}

// wrapOpener returns an opener whose sinks record the topics that they write to.
func (n *topicTracker) wrapOpener(open connector.SinkOpener) connector.SinkOpener {
	return func(ctx context.Context, cfg config.Config, h target.Hooks) (connector.Sink, error) {
		s, err := open(ctx, cfg, h)
		if s, ok := s.(target.Sink); ok {
			return sinkwrap.Extend(&topicWatch{sinkwrap.Base{Sink: s}, n, cfg.Name, map[*format.Topic]uint32{}}), err
		}
		return s, err
	}
}

// topicWatch is a sink that records its topics.
type topicWatch struct {
	sinkwrap.Base
	tracker   *topicTracker
	connector string
	// seen maps each topic to the last collection round of the tracker that recorded the topic.
	// Rounds are counted from 1.
	seen map[*format.Topic]uint32
}

// Append records the batch's topics and passes the batch to the sink.
func (w *topicWatch) Append(ctx context.Context, b *format.Batch) error {
	round := w.tracker.round.Load() + 1
	var last *format.Topic
	for i := range b.Records {
		topic := b.Records[i].Topic
		if topic == last {
			continue
		}
		last = topic
		if w.seen[topic] != round {
			w.seen[topic] = round
			w.tracker.add(w.connector, topic.Name)
		}
	}
	return w.Sink.Append(ctx, b)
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

// nextRound returns the topics written to since the previous call, by connector, and starts a
// new round of collection.
func (n *topicTracker) nextRound() map[string]map[string]bool {
	n.round.Add(1)
	n.mu.Lock()
	defer n.mu.Unlock()
	names := n.names
	n.names = nil
	return names
}

// run stores the names of newly used topics in raft, periodically and once more when ctx ends.
func (n *topicTracker) run(ctx context.Context, node *cluster.Node, log *zap.Logger) {
	tick := time.NewTicker(topicReportInterval)
	defer tick.Stop()
	for ended := false; !ended; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			ended = true
		}
		storeCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), topicReportInterval)
		if err := n.storeNewTopics(storeCtx, node); err != nil {
			log.Info("cannot store the connectors' active topics; will retry when each topic is next written to", zap.Error(err))
		}
		cancel()
	}
}

// storeNewTopics adds the recently used topics to each connector's topic list in raft. It
// stores nothing if the cluster's storage format level is below Level2, because older nodes
// could not read the raft command.
func (n *topicTracker) storeNewTopics(ctx context.Context, node *cluster.Node) error {
	for connector, topics := range n.nextRound() {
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
		for batch := range slices.Chunk(fresh, maxTopicsPerCommand) {
			if err := node.Apply(ctx, offsets.NoteTopics{Connector: connector, Topics: batch}); err != nil {
				return err
			}
		}
	}
	return nil
}
