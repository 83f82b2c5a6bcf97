// Package window is a model checker for pipelined batches on one Kafka partition. It explores
// every reachable state, and contains no product code.
//
//	go test ./internal/test/oracle/model/window -v                    # a window of 3; prints the traces
//	CDCD_TEST_ALL=1 go test ./internal/test/oracle/model/window -v    # a window of 4; Kafka's is 5
//
// # The broker
//
// The broker handles the requests of a connection in order. It checks a batch's size first. It
// then acknowledges a duplicate, which must have the first and last sequence numbers of one of
// the last batches that it appended. Any other batch must continue the sequence, unless the
// broker has no state for the producer ID.
//
// At any time, the broker may reject a batch, or append it and reply with an error, and the
// connection may break. Requests of a broken connection may arrive later, repeatedly and in any
// order. Each test adds further faults.
//
// # The sender
//
//   - The window starts at the oldest unacknowledged batch, and is as long as the broker's cache.
//   - All batches in flight use one connection.
//   - The first batch of a producer ID or of a transaction is sent alone.
//   - After an error, the sender waits for all replies. It accepts no acknowledgement among them,
//     and then resends the oldest batch alone.
//   - A batch is in doubt once any attempt may have written it.
//   - A batch that is too large is halved. The halves inherit its sequence numbers and its doubt.
//   - After a sequence error, the batches are renumbered under a new producer ID. A transactional
//     sender stops instead, which is a prefix of the same run.
//   - The sender stops instead of renumbering if any batch is in doubt, and instead of splitting if
//     a later batch is. The connector then resumes from its last commit.
//
// # Results
//
// No fault loses a record. Records are written once and in order, unless the broker loses the
// producer state in mid-stream. In that case it can append a batch whose predecessor it rejected.
// A window of one batch prevents this gap, but not duplicates.
//
// A restarted broker can cause a stop, because it remembers only one batch. The stop before a
// split is not needed for safety.
//
// Producer epochs, sequence overflow and the loss of acknowledged writes are not modelled.
package window
