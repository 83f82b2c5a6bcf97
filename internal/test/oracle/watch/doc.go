// Package watch observes a cluster while a test injects faults.
//
//   - [ArrivalTracker] consumes topics, and records which rows arrived and when.
//   - [Tally] counts faults and the outage that each caused.
//   - [StableOffsetWatcher] verifies that no last stable offset stalls for too long.
//   - [OwnershipWatcher] verifies that each assignment of a connector runs on only one node.
//
// Package checker verifies the final result of a run. The invariants here need continuous
// observation.
package watch
