package target

import (
	"errors"
	"fmt"
)

var (
	// ErrNotOwner means that [Owner.Confirm] failed.
	ErrNotOwner = errors.New("ownership is not confirmed")
	// ErrMax means that a sink has written the requested number of records. The connector stops
	// without failing.
	ErrMax = errors.New("sink: printed the records asked for")
)

// PartitionError reports a record that a transform sent to a partition that does not exist.
type PartitionError struct {
	Topic            string
	Partition, Count int
	Index            int // the index of the record in the format.Batch
}

// Error omits the partition, which may be the value of a column.
func (e *PartitionError) Error() string {
	return fmt.Sprintf("sink: a transform chose a partition that does not exist: topic %s has %d; add partitions, or correct the transform", e.Topic, e.Count)
}

// TooLargeError is a record that the topic does not take. The record was not
// written; what came before it was.
type TooLargeError struct {
	Topic       string
	Size, Limit int // bytes, framed and compressed; the topic's max.message.bytes
	Index       int // of the record in the format.Batch, -1 if Kafka refused it later
}

func (e *TooLargeError) Error() string {
	if e.Index < 0 {
		return fmt.Sprintf("sink: Kafka refused a record of %d bytes, before compression, for topic %s as too large: raise max.message.bytes there. It counts after the broker has packed the record anew, where the topic's compression.type is not producer",
			e.Size, e.Topic)
	}
	return fmt.Sprintf("sink: a record of %d bytes is larger than max.message.bytes=%d of topic %s; raise it there", e.Size, e.Limit, e.Topic)
}
