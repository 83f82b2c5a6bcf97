// Package auto verifies and repairs a connector's topics inside the daemon.
//
// A [Scheduler] runs [verify.Run] for one output at a time: after a mark, on a schedule, or on request.
// Everything that must outlast a restart or a move is in the output's record, which is stored as a note
// beside the connector's marks. A [Node] limits the runs and the disk use of a process.
//
// The decisions are pure: plan.go decides when an output is due, and package decide whether its repair
// needs an operator.
package auto
