package pulsar

import (
	"context"
	"fmt"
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
	reasonNoBookmarks = "the stored position has no valid read-back bookmarks"
	reasonDeleted     = "messages published since the stored position may have been deleted; raise the retention with pulsar-admin namespaces set-retention"
	reasonOverflow    = "too many messages were published since the stored position"
	reasonLate        = "the broker stored other messages after the read-back"
	reasonOrder       = "a change must follow a message of its key that was published again"
	reasonMoved       = "a change was published to another partition before"
)

// recovery tracks whether the connector may still repeat changes of earlier sessions.
type recovery struct {
	active   bool
	newBytes int // the size of the changes that this session has published since it last found one

	// interrupted is false if the previous session is known to have committed all its messages.
	// It affects only warnings.
	interrupted bool

	stored bookmarks // read-only
	passed func(id string) bool
	budget atomic.Int64
	warned sync.Map // the set of logged reasons
}

// Resume implements [target.Deduplicator].
func (s *sink) Resume(_ context.Context, from target.Replay) error {
	s.bookmarks.destination = hashName(fmt.Sprint(s.Config))
	if from.Fresh || s.Config.shared {
		return nil
	}
	stored, ok := parseBookmarks(from.State.Marks)
	if !ok {
		stored.since = timeBookmark{s.session, time.Now()}
		s.warnDuplicates("", reasonNoBookmarks)
	} else if stored.destination != s.bookmarks.destination {
		s.Logger.Warn("the Pulsar service URL or namespace has changed; earlier records are not published again")
	}
	r := &s.recovery
	r.active, r.stored, r.passed = true, stored, from.Expired(from.State.Position)
	r.budget.Store(maxReplayChanges)
	r.interrupted = stored.endedBy == 0 || stored.endedBy+1 != s.session
	maps.Copy(s.bookmarks.partitions, stored.partitions)
	if !r.interrupted {
		s.settled.Store(&commit{state: from.State, since: stored.since})
	}
	return nil
}

func (s *sink) recoverPartitions(ctx context.Context, partitions []*partition) error {
	if !s.recovery.active {
		return nil
	}
	return s.runConcurrently(ctx, len(partitions), func(ctx context.Context, i int) error {
		return classify(partitions[i].name, s.readBack(ctx, partitions[i]))
	})
}

// skip reports whether p's partition already contains record r. If not, it sets p.movesBookmark.
func (s *sink) skip(p *pending, r *format.Record, t *topic) bool {
	if s.recovery.active && len(r.MessageID()) > 0 {
		s.recovery.newBytes += r.Size()
	}
	if len(t.replaying) > 0 && s.matchReplay(p, string(r.MessageID()), t) {
		return true
	}
	p.movesBookmark = p.partition.replay == nil
	return false
}

// matchReplay removes a change from the replays of its topic, and reports whether to skip it.
func (s *sink) matchReplay(p *pending, id string, t *topic) (skip bool) {
	key, change := digestChange(p.message.Key, id)
	reason, found := reasonOrder, false
	if own := p.partition.replay; own != nil {
		skip, found = own.skip(key, change)
	}
	for i := 0; !found && i < len(t.replaying); i++ {
		reason, found = reasonMoved, t.replaying[i].replay.remove(change) > 0
	}
	if !found {
		return false
	}
	if !skip {
		s.warnDuplicates(p.partition.name, reason)
	}
	s.recovery.newBytes = 0
	t.dropReplays(func(r *replay) bool { return len(r.changes) == 0 })
	return skip
}

// checkFirstEntry warns if the session's first message in a partition does not directly follow
// the entries that it read back. A broker frees a disconnected producer's partition even if slow
// bookies have not stored its last messages yet.
func (s *sink) checkFirstEntry(p *pending) {
	previous := *p.partition.readUpTo
	p.partition.readUpTo = nil
	if previous.ledger != p.entry.ledger {
		previous.entry = -1
	}
	if p.entry.entry > previous.entry+int64(p.slots) {
		s.warnDuplicates(p.partition.name, reasonLate)
	}
}

// advanceRecovery returns the value of bookmarks.since for a commit.
//
// That time must not advance while any partition, even an unopened one, may hold changes that
// await their replay. No earlier session sent more than one buffer beyond the first change that
// is missing, so recovery ends after this one has published clearly more.
func (s *sink) advanceRecovery() timeBookmark {
	if r := &s.recovery; r.active {
		if r.newBytes/2 <= s.Config.bufferBytes {
			return r.stored.since
		}
		r.active = false
		for _, t := range s.topics {
			t.dropReplays(func(*replay) bool { return true })
		}
	}
	return timeBookmark{s.session, time.Now().Add(-s.batchDelay)} // a later message may join an open batch
}

// warnDuplicates logs each reason once per session.
func (s *sink) warnDuplicates(topic, reason string) {
	if _, logged := s.recovery.warned.LoadOrStore(reason, nil); !logged {
		s.Logger.Warn("duplicate Pulsar messages are possible", zap.String("reason", reason), zap.String("topic", topic))
	}
}
