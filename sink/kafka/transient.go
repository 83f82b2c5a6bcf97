package kafka

import (
	"errors"
	"time"

	kafkago "github.com/segmentio/kafka-go"
)

const (
	// transientGracePeriod is how long a transient error must last before it is logged.
	transientGracePeriod = time.Second
	// coordinatorGracePeriod is longer, because a new Kafka cluster creates and loads its
	// transaction log at the first request.
	coordinatorGracePeriod = 5 * time.Second
	// maxStreakGap is the longest time between two failures that still count as consecutive. It
	// is well above the maximum retry delay, so failed retries always count.
	maxStreakGap = 2 * time.Second
)

// isTransient reports whether f is a retryable broker error that usually clears quickly, as
// after the creation of a topic, and so need not be logged at once. It excludes ACL and size
// errors, which need an operator, and timeouts, which have already lasted seconds.
func (f Failure) isTransient() bool {
	if Unauthorized(f.Err) || tooLarge(f.Err) || errors.Is(f.Err, kafkago.RequestTimedOut) {
		return false
	}
	return Refused(f.Err) && (f.Class == Retry || f.Class == Refresh)
}

func (f Failure) gracePeriod() time.Duration {
	if errors.Is(f.Err, kafkago.GroupCoordinatorNotAvailable) || errors.Is(f.Err, kafkago.GroupLoadInProgress) || errors.Is(f.Err, kafkago.NotCoordinatorForGroup) {
		return coordinatorGracePeriod
	}
	return transientGracePeriod
}

// failureStreaks tracks repeated failures per operation and partition. Kafka.failingSince alone
// would miss one failing partition, because a success on any other partition resets it.
type failureStreaks map[streakKey]struct{ first, last time.Time }

type streakKey struct {
	op, topic string
	partition int32
}

// extend records the failure f, and returns how long the same operation has been failing on the
// same partition.
func (s failureStreaks) extend(f Failure, now time.Time) time.Duration {
	key := streakKey{f.Op, f.Topic, f.Partition}
	streak := s[key]
	if now.Sub(streak.last) > maxStreakGap {
		streak.first = now
	}
	streak.last = now
	s[key] = streak
	return now.Sub(streak.first)
}
