package target

import (
	"errors"
	"fmt"
	"hash/crc32"

	"cdcd/internal/problem"
)

// Error is an error that reports whether it can be retried. If several wrapped errors implement
// it, the outermost one decides.
type Error interface {
	error
	// Retry returns the error's category for logs and metrics, and whether restarting the
	// connector may succeed.
	Retry() (class string, ok bool)
}

// Retryable wraps err in an [Error] that makes the connector restart instead of failing.
func Retryable(class string, err error) error { return &classifiedError{err, class, true} }

// Permanent returns err as an [Error] that fails the connector, even if its cause is retryable.
func Permanent(err error) error { return &classifiedError{err, "fatal", false} }

type classifiedError struct {
	error
	class string
	retry bool
}

func (e *classifiedError) Unwrap() error         { return e.error }
func (e *classifiedError) Retry() (string, bool) { return e.class, e.retry }

// TopicError is an error about one topic. The connector looks up the topic's source tables and
// adds their names to the error message.
type TopicError interface {
	error
	// RejectedTopic returns the topic that rejected records, or "" if the cause lies elsewhere.
	RejectedTopic() string
}

var (
	// ErrNotOwner means that this node could not confirm that the connector is assigned to it.
	ErrNotOwner = Retryable("owner", problem.New("cluster.unavailable", "cannot confirm that the connector is assigned to this node"))
	// ErrDamagedTable means that [Transactional.Tables] has found an entry that it cannot decode.
	ErrDamagedTable = Permanent(problem.New("history.damaged", "damaged table definition"))
	// ErrMax means that a sink has written the requested number of records. The connector stops
	// without failing.
	ErrMax = errors.New("sink: printed the requested number of records")
)

// PartitionError reports a record that a transform sent to a partition that does not exist.
type PartitionError struct {
	Topic            string
	Partition, Count int
	Index            int // the index of the record in the format.Batch
}

// Error omits the partition number, because it may come from a column, and messages must not
// reveal row data.
func (e *PartitionError) Error() string {
	return fmt.Sprintf("sink: a transform chose a partition that does not exist: topic %s has a partition count of %d; add partitions, or correct the transform", e.Topic, e.Count)
}

// Problem implements [problem.Typed].
func (*PartitionError) Problem() problem.Kind {
	return problem.Kind{Code: "transform.partition", Link: problem.TargetLink}
}

// TooLargeError reports a record that exceeds its topic's size limit. The record was not
// written, but earlier records were.
type TooLargeError struct {
	Topic       string
	Size, Limit int    // the compressed batch size in bytes, and the topic's max.message.bytes
	Index       int    // the record's index in the format.Batch; -1 if the broker rejected it
	Checksum    uint32 // identifies the record; see [Checksum]
	// Setting names the broker setting that determines Limit. It is "" for Kafka's
	// max.message.bytes, which belongs to the topic.
	Setting string
}

// Checksum returns the checksum of a record's key and value.
func Checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(key), crc32.IEEETable, value)
}

func (e *TooLargeError) Error() string {
	if e.Setting != "" {
		return fmt.Sprintf("sink: a record of %d bytes for topic %s is too large for %s=%d; raise that limit", e.Size, e.Topic, e.Setting, e.Limit)
	}
	if e.Index < 0 {
		return fmt.Sprintf("sink: Kafka rejected a record of %d bytes, before compression, for topic %s as too large; raise the topic's max.message.bytes",
			e.Size, e.Topic)
	}
	return fmt.Sprintf("sink: a record of %d bytes is larger than max.message.bytes=%d of topic %s; raise the topic's limit", e.Size, e.Limit, e.Topic)
}

// Problem implements [problem.Typed].
func (e *TooLargeError) Problem() problem.Kind {
	if e.Setting != "" {
		return problem.Kind{Code: "pulsar.too-large", Link: problem.TargetLink}
	}
	return problem.Kind{Code: "kafka.too-large", Link: problem.TargetLink}
}
