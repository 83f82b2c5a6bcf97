// Package verify compares a running connector's tables with their topics.
//
// Each output is verified in three stages:
//
//  1. The scan reads the table in short ranges and the topic concurrently, and spills a digest of
//     each row and record. It then waits until the connector has committed past the last read, and
//     reads the remaining records.
//  2. The join visits the digests by key. A row is correct if it equals the last record before it
//     was read, or a later one. Any other key is a candidate.
//  3. The recheck repeats both stages for the candidates, in rounds. A candidate becomes a finding
//     if it had no record during a round, its row is the same before and after that round, and its
//     records still exist afterwards. The last condition detects a tombstone that compaction
//     removed before it was read.
//
// The scan and the candidates have checkpoints. They contain hashes, offsets and the rows' keys,
// but no other values: the recheck reads a finding's row and record again to describe it.
//
// The decisions are pure: history.go and classify.go judge one key, and package decide the output. The
// stages reach the servers through the interfaces in comparison.go, so a test can run them against a model.
package verify
