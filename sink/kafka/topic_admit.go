package kafka

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/base/topicname"
	"cdcd/internal/mark"
	"cdcd/retry"
)

// listLifetime is how long a list of all topics replaces requests for single ones. A snapshot of thousands of
// tables must still create their topics in bulk.
const listLifetime = time.Minute

// topicNames holds the names with which a new topic may collide, by their result of [topicname.Fold].
type topicNames struct {
	listed   map[string]string
	listedAt time.Time
	admitted map[string]string // the sink may not have created them yet
}

// Admit implements [mark.Watch].
func (w *watch) Admit(ctx context.Context, r mark.TopicRequest) (mark.Rejection, error) {
	ctx, cancel := w.k.bindContext(ctx)
	defer cancel()
	exists, err := w.topicExists(ctx, r)
	if err != nil {
		return mark.Rejection{}, err
	}
	if other := w.findCollision(ctx, r.Topic, exists); other != "" {
		return mark.Rejection{CollidesWith: other}, nil
	}
	if r.Keyless {
		if rejection, err := w.admitKeyless(ctx, r, exists); rejection != (mark.Rejection{}) || err != nil {
			return rejection, err
		}
	}
	if w.names.admitted == nil {
		w.names.admitted = map[string]string{}
	}
	w.names.admitted[topicname.Fold(r.Topic)] = r.Topic
	return mark.Rejection{}, nil
}

// topicExists waits for Kafka unless it knows the topic. It assumes that a topic exists if it may not describe it.
func (w *watch) topicExists(ctx context.Context, r mark.TopicRequest) (exists bool, _ error) {
	w.withLock(func() { exists = w.k.topics[r.Topic] != nil || (w.topics[r.Topic] != nil && w.topics[r.Topic].stored) })
	switch {
	case r.Keyless: // a deleted topic must not return without compaction
	case exists:
		return true, nil
	case time.Since(w.names.listedAt) < listLifetime:
		return w.names.listed[topicname.Fold(r.Topic)] == r.Topic, nil
	}
	for n := 1; ; n++ {
		resp, err := w.k.client.fetchMetadata(ctx, []string{r.Topic})
		switch {
		case err == nil:
			w.k.noteLookup(n)
			return !errors.Is(codeError(resp.Topics[0].ErrorCode), kafkago.UnknownTopicOrPartition), nil
		case ctx.Err() != nil:
			return false, context.Cause(ctx)
		case w.k.reportLookupError(r.Topic, err) == Fatal:
			return false, markRetryable(failure().Errorf("sink: topic %s: %w", r.Topic, err))
		}
		_ = retry.Sleep(ctx, retryDelay(n))
	}
}

// findCollision returns the topic because of which Kafka would refuse to create another one, or "".
func (w *watch) findCollision(ctx context.Context, name string, exists bool) string {
	if exists {
		return ""
	}
	if time.Since(w.names.listedAt) >= listLifetime {
		created := map[string]bool{}
		w.withLock(func() {
			for _, name := range w.names.admitted {
				created[name] = w.k.topics[name] != nil || (w.topics[name] != nil && (w.topics[name].stored || w.topics[name].missing))
			}
		})
		// Without the list, the creation reports a collision.
		if resp, err := w.k.client.requestAny(ctx, &kmsg.MetadataRequest{}); err == nil {
			w.names.listed, w.names.listedAt = map[string]string{}, time.Now()
			for _, t := range resp.(*kmsg.MetadataResponse).Topics {
				w.names.listed[topicname.Fold(*t.Topic)] = *t.Topic
			}
			// The list is authoritative for the topics that had been created.
			maps.DeleteFunc(w.names.admitted, func(_, name string) bool { return created[name] })
		}
	}
	for _, names := range []map[string]string{w.names.listed, w.names.admitted} {
		if other := names[topicname.Fold(name)]; other != "" && other != name {
			return other
		}
	}
	return ""
}

// admitKeyless creates a missing topic, unless a later key would have made it a compacted one.
func (w *watch) admitKeyless(ctx context.Context, r mark.TopicRequest, exists bool) (mark.Rejection, error) {
	k := w.k
	if !exists {
		group, err := k.cfg.Topics.creationGroup(r.Topic, r.InSnapshot)
		switch {
		case err != nil, !k.cfg.Topics.AutoCreate: // the first record reports it
			return mark.Rejection{}, nil //nolint:nilerr // see above
		case strings.Contains(group.Configs["cleanup.policy"], "compact"):
			keyless, _ := k.cfg.Topics.creationGroup(r.Topic, true)
			always := strings.Contains(keyless.Configs["cleanup.policy"], "compact")
			return mark.Rejection{Compacted: always, AwaitsKey: !always}, nil
		}
		k.keyless.Store(r.Topic, true)
	}
	t, err := k.lookupTopic(ctx, r.Topic) // an operator may have changed the policy
	if err != nil {
		return mark.Rejection{}, markRetryable(err)
	}
	return mark.Rejection{Compacted: strings.Contains(t.policy, "compact")}, nil
}
