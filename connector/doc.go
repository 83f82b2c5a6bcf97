// Package connector runs one connector end to end. It reads items from a source, encodes them
// in parallel, writes them to a sink in order, and advances the position only after the sink
// has stored all earlier records.
//
// The runner (run.go) starts one session after another. After a transient error or a planned
// restart, the next session resumes from the last committed state. Any other error stops the
// connector (classify.go). Read runPhases in start.go first:
//
//	prepare, connect  connect.go, server_list.go
//	take over         takeover.go, output.go
//	plan              package plan
//	load              load.go; failover.go translates the position
//	commit            start.go, reconfigure.go, moved_topics.go, load_added.go
//	snapshot          snapshot.go
//	stream            stream.go
//
// With Kafka transactions, records and state are committed atomically. Without them, the result
// of a crash depends on when it occurs:
//
//	before the records are acknowledged   they are read and sent again from the previous state
//	acknowledged, state not yet stored    the same: duplicates, no loss
//	state stored                          nothing is repeated
//
// Package source provides the SQL connection to the server, and package config the settings.
// interfaces.go declares the source and the store, and package target the sink. A [Manager]
// runs the connectors of a node.
//
// # Snapshots
//
// Existing rows pass through the same pipeline. Package snapshot reads them, either instead of
// the stream or concurrently with it. docs/guides/snapshots.md describes the guarantees.
//
//	views          view.go, lock.go     consistent read views and their binlog positions
//	               view_watch.go        the changes made while a view is opened
//	               scan.go              reading the binlog between two positions
//	initial        snapshot.go          the snapshot before streaming
//	               snapshot_access.go   privileges and user-defined SELECT statements
//	               snapshot_resume.go   new views after an interruption
//	               snapshot_warnings.go swaps and edits that can hide rows
//	               handover.go          skipping changes that the snapshot already contains
//	blocking       blocking.go          snapshots that pause streaming
//	               blocking_source.go   the bounded stream and the row source
//	signals        stream.go            the connection to package incremental
//	               set_position.go      the signal that sets the position
//	notifications  notifications.go     notifications and their channels
//
// Pending signal requests and snapshot progress are part of the state; see package jobs.
//
// The package never imports cluster: the store it needs is declared here.
package connector
