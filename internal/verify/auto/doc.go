// Package auto verifies and repairs a connector's topics inside the daemon.
//
// A [Scheduler] runs [verify.Run] for one output at a time: after a mark, on a schedule, or on request.
// Everything that must outlast a restart or a move is in the output's record, which is stored as a note
// beside the connector's marks. A [Node] orders the runs of a process, and limits their disk use.
//
// The decisions are pure: plan.go decides when an output is due, order.go which outputs run, and package
// decide whether a repair needs an operator.
package auto
