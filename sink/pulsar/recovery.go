package pulsar

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

// maxReplayChanges limits a session's read-back to about 60 MB of memory.
const maxReplayChanges = 800_000

// The reasons why duplicates are possible.
const (
	reasonNoMarks    = "the stored position has no valid read-back marks"
	reasonDeleted    = "messages published since the stored position may have been deleted"
	reasonOverflow   = "too many messages were published since the stored position"
	reasonUnreadable = "timed out reading the last message, which may be incomplete"
)

// recovery tracks whether the connector may still repeat changes of earlier sessions.
type recovery struct {
	active   bool
	newBytes int // the size of the changes that this session has published

	stored marks // read-only
	passed func(id string) bool
	budget atomic.Int64
	warned sync.Map // the set of logged reasons
}

// Resume implements [target.Deduplicator].
func (s *sink) Resume(_ context.Context, from target.Replay) error {
	if from.Fresh || s.Config.Shared {
		return nil
	}
	stored, ok := parseMarks(from.State.Marks)
	if !ok {
		stored.since = time.Now()
		s.warnDuplicates("", reasonNoMarks)
	}
	r := &s.recovery
	r.active, r.stored, r.passed = true, stored, from.Expired(from.State.Position)
	r.budget.Store(maxReplayChanges)
	maps.Copy(s.marks.partitions, stored.partitions)
	return nil
}

func (s *sink) recoverPartitions(ctx context.Context, partitions []*partition) error {
	if !s.recovery.active {
		return nil
	}
	return s.runConcurrently(ctx, len(partitions), func(ctx context.Context, i int) error {
		p := partitions[i]
		found, err := s.readBack(ctx, p)
		if err == nil && len(found.changes) > 0 {
			p.replay = found
		}
		return classify(p.name, err)
	})
}

// skip reports whether p's partition already contains record r. If not, it sets p.movesMark.
func (s *sink) skip(p *pending, r *format.Record) bool {
	if found := p.partition.replay; found != nil {
		skip := found.skip(p.message.Key, string(r.MessageID()))
		if len(found.changes) == 0 {
			p.partition.replay = nil
		}
		if skip {
			return true
		}
	}
	if s.recovery.active && len(r.MessageID()) > 0 {
		s.recovery.newBytes += r.Size()
	}
	p.movesMark = p.partition.replay == nil
	return false
}

// advanceRecovery returns the value of marks.since for a commit.
//
// That time must not advance while any partition, even an unopened one, may hold changes that
// await their replay. No earlier session sent more than one buffer beyond the first change that
// is missing, so recovery ends after this one has published clearly more.
func (s *sink) advanceRecovery() time.Time {
	if r := &s.recovery; r.active {
		if r.newBytes/2 <= s.Config.BufferBytes {
			return r.stored.since
		}
		r.active = false
		for _, partitions := range s.topics {
			for _, p := range partitions {
				p.replay = nil
			}
		}
	}
	return time.Now().Add(-s.options.BatchingMaxPublishDelay) // a later message may join an open batch
}

// warnDuplicates logs each reason once per session.
func (s *sink) warnDuplicates(topic, reason string) {
	if _, logged := s.recovery.warned.LoadOrStore(reason, nil); !logged {
		s.Logger.Warn("duplicate Pulsar messages are possible", zap.String("reason", reason), zap.String("topic", topic))
	}
}
