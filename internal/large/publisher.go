package large

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/problem"
	"cdcd/internal/sinkwrap"
	"cdcd/sink/format"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

var (
	errStore          = problem.New("large.store", "waiting for the store of large values")
	errSlowValue      = problem.New("large.timeout", "the Kafka transaction repeatedly timed out at a large value")
	errNoTransactions = problem.New("large.chunk-settings", "cdcd.large.values=chunk requires Kafka transactions, which the brokers do not support; use store")
)

func storeError(cause error) error {
	return target.Retryable("store", fmt.Errorf("%w: %w", errStore, cause))
}

// maxTimeouts is how often a transaction with large values is retried after it has exceeded the
// Kafka transaction timeout.
const maxTimeouts = 3

// Metrics counts large values.
type Metrics struct{ Values, Bytes, Parts, UploadSeconds prometheus.Counter }

// Publisher handles the large values of a connector's successive sessions. Each session calls
// BeginSession, Wrap and EndSession, even if cdcd.large.values is not set.
type Publisher struct {
	writer *writer // nil between sessions

	probeSize int // if not 0, the store must accept this many bytes before the next session
	timeouts  int // transaction timeouts since the last progress or store failure
	topics    map[string]topicLimit
}

// topicLimit is the last known size limit of a topic.
type topicLimit struct {
	bytes    int
	rejected bool // the broker has rejected a record since the limit last changed
}

// BeginSession opens the store. After a store failure it returns an error until the store accepts
// an object as large as the last one, so that the connector waits without a Kafka transaction or
// a database snapshot.
func (p *Publisher) BeginSession(ctx context.Context, cfg *config.Config, m Metrics) error {
	if cfg.Large.Mode == "" {
		return nil
	}
	if p.topics == nil {
		p.topics = map[string]topicLimit{}
	}
	p.writer = &writer{LargeConfig: cfg.Large, connector: cfg.Name, exempt: exemptTopics(cfg), metrics: m, limits: map[*format.Topic]int{}, topics: p.topics}
	if cfg.Large.Mode != config.LargeStore {
		return nil
	}
	store, err := objectstore.Open(ctx, cfg.Large.Store, s3store.Driver{})
	if err != nil {
		return storeError(err)
	}
	p.writer.store = store
	if p.probeSize > 0 {
		if err := probe(ctx, store, cfg.Name, p.probeSize); err != nil {
			return storeError(err)
		}
		p.probeSize = 0
	}
	return nil
}

// exemptTopics returns the topics whose records are always small. They are never replaced, so
// these topics may be compacted.
func exemptTopics(cfg *config.Config) []string {
	return []string{cfg.Heartbeat.Topic, cfg.Format.DeadLetterTopic}
}

// IsChunked reports whether the connector may write parts to a topic.
func IsChunked(cfg *config.Config, topic string) bool {
	return cfg.Large.Mode == config.LargeChunk && !slices.Contains(exemptTopics(cfg), topic)
}

// Wrap returns a sink that replaces large records. atomic is true if s uses transactions.
func (p *Publisher) Wrap(s target.Sink, atomic bool) (target.Sink, error) {
	w := p.writer
	if w == nil {
		return s, nil
	}
	if w.Mode == config.LargeChunk && !atomic {
		return s, errNoTransactions
	}
	w.Sink = s
	return sinkwrap.Extend(w), nil
}

// Examine adds a store that rejects writes to the sink's report.
func (w *writer) Examine(ctx context.Context, n target.Needs) target.Report {
	r := w.Sink.Examine(ctx, n)
	if w.store != nil {
		if err := probe(ctx, w.store, w.connector, 1); err != nil {
			r.Found = append(r.Found, event.Finding{Fatal: true, Text: "the connector will wait at its first large value: " + err.Error()})
		}
	}
	return r
}

// EndSession closes the store and updates cfg.Large.Seen. It returns the session's error, made
// retryable if the next session may succeed. progressed is true if the session committed a
// later position, and stored is the last committed one.
func (p *Publisher) EndSession(cfg *config.Config, err error, progressed bool, stored event.Position) error {
	w := p.writer
	p.writer = nil
	rejection, tooLarge := errors.AsType[*target.TooLargeError](err)
	if w == nil {
		if tooLarge && rejection.Setting != "" { // chunk requires Kafka
			return fmt.Errorf("%w, or set cdcd.large.values to store", err)
		}
		if tooLarge {
			return fmt.Errorf("%w, enable compression, or set cdcd.large.values to store or chunk", err)
		}
		return err
	}
	if w.store != nil {
		_ = w.store.Close()
	}
	cfg.Large.Seen = cfg.Large.Seen || w.lastSize > 0
	if errors.Is(err, errStore) {
		p.timeouts, p.probeSize = 0, max(p.probeSize, w.lastSize)
	} else if progressed {
		p.timeouts = 0
	}
	if tooLarge {
		return p.classifyRejection(err, rejection)
	}
	// With cdcd.transaction.oversize=split, a timeout appears as a fenced producer or a pause.
	oversize := errors.Is(err, kafka.ErrOversize)
	_, unresolved := errors.AsType[*kafka.ResolveError](err)
	if w.lastSize == 0 || (!oversize && !unresolved) {
		return err
	}
	delivered, outage := w.HealthSince(w.firstReplaced)
	if !oversize && (outage || (!delivered && w.store == nil)) {
		return err
	}
	// An outage of the store may also have used up the transaction's time. The next session starts
	// only when the store works.
	if !outage {
		p.timeouts++
	}
	if p.timeouts > maxTimeouts {
		return w.timeoutError(err, stored)
	}
	timeout := errors.New("the Kafka transaction timed out while the connector was publishing large values; retrying")
	if w.store != nil {
		p.probeSize = w.lastSize
		return storeError(timeout)
	}
	return target.Retryable("sink", timeout)
}

// timeoutError returns the error for a transaction that times out in every session.
func (w *writer) timeoutError(err error, stored event.Position) error {
	value := fmt.Sprintf("a value of %d bytes for topic %s, after position %s", w.lastSize, w.lastTopic, stored)
	if errors.Is(err, kafka.ErrOversize) {
		return fmt.Errorf("%w; this includes the time to write large values, such as %s", err, value)
	}
	return target.Permanent(fmt.Errorf("%w: %s. Raise producer.override.transaction.timeout.ms or the client's Kafka quota, or exclude the column (last error: %s)",
		errSlowValue, value, err.Error()))
}

// classifyRejection retries the broker's first rejection under a limit, because an operator may
// have lowered the limit. That error does not wrap e, so the record does not become a dead letter.
func (p *Publisher) classifyRejection(err error, e *target.TooLargeError) error {
	if e.Index >= 0 {
		return fmt.Errorf("%w. cdcd.large.values cannot help, because the limit leaves too little space beside the key and headers", err)
	}
	limit := p.topics[e.Topic]
	if limit.rejected {
		return fmt.Errorf("%w. If cdcd cannot read the broker's real limit, set cdcd.large.threshold.bytes below it", err)
	}
	p.topics[e.Topic] = topicLimit{bytes: limit.bytes, rejected: true}
	return target.Retryable("sink", fmt.Errorf("topic %s rejected a record of %d bytes; reloading its size limit", e.Topic, e.Size))
}
