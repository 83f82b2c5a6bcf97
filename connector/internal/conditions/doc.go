// Package conditions encrypts the conditions of queued snapshots, which may contain row values, for
// connectors that store their state only in raft.
package conditions
