package kafka

import (
	"errors"
	"fmt"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Errors of the sink itself.
var (
	// ErrClosed is returned by calls on a closed sink.
	ErrClosed = errors.New("sink: closed")
	// ErrNoTopic means that a topic does not exist and may not be created.
	ErrNoTopic = errors.New("topic does not exist and topic.creation is off: create it, or allow its creation")
	// ErrDeliveryTimeout means that Kafka did not take a record in time.
	ErrDeliveryTimeout = errors.New("not delivered in time")
)

// ResolveError says that it is not known whether a transaction happened, or
// whether this process still owns the connector: the sink is to be closed, and
// another one opened and taken over with, which finds out both.
type ResolveError struct {
	Op  string // produce, commit, abort, producer id, add partitions
	Err error
}

func (e *ResolveError) Error() string {
	return fmt.Sprintf("sink: transaction to be resolved by taking over again, after %s: %v", e.Op, e.Err)
}

func (e *ResolveError) Unwrap() error { return e.Err }

// Retry implements [target.Error].
func (*ResolveError) Retry() (string, bool) { return "takeover", true }

// ProduceError is why a partition could not be written.
type ProduceError struct {
	Topic     string
	Partition int32
	Class     Class
	Err       error
}

func (e *ProduceError) Error() string {
	return fmt.Sprintf("sink: write to %s-%d: %s%v", e.Topic, e.Partition, e.Class.remedy(), e.Err)
}

func (e *ProduceError) Unwrap() error { return e.Err }

// Retry implements [target.Error]. A new producer replaces a lost producer state, and a missing
// ACL may be granted. Every other cause is final.
func (e *ProduceError) Retry() (string, bool) { return "sink", e.Class == Renew || Unauthorized(e.Err) }

// RejectedTopic implements [target.TopicError].
func (e *ProduceError) RejectedTopic() string {
	if e.Class != Fatal {
		return ""
	}
	return e.Topic
}

// allRights saves finding out one right after the other.
const allRights = "; docs/guides/runbook.md lists all rights in Kafka that cdcd needs"

// lacking names the right on a topic for want of which Kafka refused, where that
// is what err says.
func lacking(err error, operation, topic string) error {
	if errors.Is(err, kafkago.TopicAuthorizationFailed) {
		return fmt.Errorf("%w: the principal needs the ACL %s on topic %s%s", err, operation, topic, allRights)
	}
	return err
}

// mayBeWritten reports whether a batch that was sent and met err can be in the
// log: it cannot where the broker checks before it appends, or where there is no
// log.
func mayBeWritten(err error) bool {
	var code kafkago.Error
	if !errors.As(err, &code) {
		return true
	}
	switch code {
	case kafkago.UnknownTopicOrPartition, kafkago.NotEnoughReplicas,
		kafkago.MessageSizeTooLarge, kafkago.RecordListTooLarge, kafkago.InvalidTimestamp, kafkago.InvalidRecord, kafkago.TopicAuthorizationFailed,
		kafkago.OutOfOrderSequenceNumber, kafkago.UnknownProducerId, kafkago.InvalidProducerEpoch:
		return false
	}
	return true // NOT_LEADER too: leadership may be lost while acks are awaited
}

// codeError is nil for code 0.
func codeError(code int16) error {
	if code == 0 {
		return nil
	}
	err := kafkago.Error(code)
	if known, ok := errors.AsType[*kerr.Error](kerr.ErrorForCode(code)); ok && err.Title() == "" { // kafka-go has no text for it
		return fmt.Errorf("%w%s: %s", err, known.Message, known.Description)
	}
	return err
}
