package kafka

import (
	"errors"
	"fmt"
	"strings"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/target"
)

// Refused reports whether err is an answer of Kafka, and not of the network or of the
// source.
func Refused(err error) bool {
	_, ok := errors.AsType[kafkago.Error](err)
	return ok
}

// retryRefusal marks a broker's error code as retryable, unless err is classified already: an
// operator may be about to grant an ACL or change a setting. Every error passes through it
// before it leaves a sink.
func retryRefusal(err error) error {
	if _, classified := errors.AsType[target.Error](err); classified || !Refused(err) {
		return err
	}
	return target.Retryable("sink", err)
}

// Unauthorized reports whether Kafka refused for want of a right, or of a password that
// it takes: what a grant mends.
func Unauthorized(err error) bool {
	code, _ := errors.AsType[kafkago.Error](err)
	switch code {
	case kafkago.TopicAuthorizationFailed, kafkago.GroupAuthorizationFailed, kafkago.ClusterAuthorizationFailed,
		kafkago.TransactionalIDAuthorizationFailed, kafkago.SASLAuthenticationFailed:
		return true
	}
	return false
}

// remedied adds to err who can mend what Kafka refused. The id is the transactional one.
func remedied(err error, id string) error {
	code, _ := errors.AsType[kafkago.Error](err)
	switch code {
	case kafkago.TransactionalIDAuthorizationFailed:
		return fmt.Errorf("%w: the principal needs the ACLs Write and Describe on transactional id %s%s", err, id, allRights)
	case kafkago.ClusterAuthorizationFailed:
		return fmt.Errorf("%w: the principal needs the ACL Write on a topic or, before Kafka 3.0, the ACL IdempotentWrite on the cluster", err)
	case kafkago.InvalidTransactionTimeout:
		return fmt.Errorf("%w: transaction.timeout.ms is larger than transaction.max.timeout.ms of the brokers; lower producer.override.transaction.timeout.ms of the connector, or raise that of the brokers", err)
	}
	return err
}

// explained is why a broker did not take the batch of a partition, with what it says
// itself (KIP-467, since Produce 8) and what helps.
func explained(r *kmsg.ProduceResponseTopicPartition) error {
	err := codeError(r.ErrorCode)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kafkago.InvalidTimestamp):
		return fmt.Errorf("%w%s: the clock of this machine is ahead of Kafka's by more than the topic's message.timestamp.after.max.ms; set it right, the records wait for it",
			err, detail(r.ErrorMessage))
	case errors.Is(err, kafkago.InvalidRecord):
		said := detail(r.ErrorMessage)
		if len(r.ErrorRecords) > 0 && r.ErrorRecords[0].ErrorMessage != nil {
			said = detail(r.ErrorRecords[0].ErrorMessage)
		}
		if said != "" && !strings.Contains(said, "without key") {
			return fmt.Errorf("%w%s", err, said)
		}
		return fmt.Errorf("%w%s; a topic with cleanup.policy=compact takes no record without a key: give the table one with message.key.columns, or the topic another cleanup.policy",
			err, said)
	}
	return err
}
