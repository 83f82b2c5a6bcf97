// Package connector runs one connector end to end: it reads items from a
// source, encodes them in parallel, hands them to a sink in order, and moves
// the position only after the sink has everything before it.
//
// The run loop (run.go) starts one session after another. A session (session.go) inspects the
// server, opens the sink, takes the connector over (takeover.go), restores the tables (begin.go),
// and runs package pipeline on the binlog (stream.go) until something fails. After a transient
// error the next session resumes from the last committed state. Any other error stops the
// connector (classify.go, status.go).
//
// Where records and state are one Kafka transaction a crash leaves the state before
// or after it, and nothing else. Where they are not:
//
//	before the records are acknowledged   the state is the previous one; they are read and sent again
//	acknowledged, state not yet stored    the same: duplicates, no loss
//	state stored                          nothing is repeated
//
// Package source has the SQL connection to the server, and package config the settings.
// interfaces.go declares the source and the store, and package target the sink. A [Manager] runs
// the connectors of a node.
//
// # Snapshots
//
// The rows that are there already are copied by the same pipeline, from a source of
// package snapshot in place of the stream, or beside it. docs/guides/snapshots.md says what
// is promised.
//
//	a view          view.go, lock.go      sessions that see one moment, and what is certain of it
//	                scan.go               what the binlog has between two places
//	initial         copy.go               before the stream
//	                copy_unseen.go        tables that the server does not list
//	                handover.go           the stream after it, less what the views hold
//	blocking        blocking.go           while the stream stands
//	                blocking_source.go    a stream that ends at a place, and the rows there
//	signals         stream.go             they and incremental snapshots are in package incremental
//	                set_position.go       the signal that moves the connector
//	notifications   notifications.go      and their channels
//
// What signals have asked for, and how far each copy is, is part of the state.
//
// The package never imports cluster: the store it needs is declared here.
package connector
