// Package offsets is the cluster's replicated state machine. It stores each connector's offset,
// placement, owner and table history.
//
// A [State] changes only through [State.Apply], which uses no clock, randomness or I/O. Nodes
// that apply the same sequence of [Command] values therefore have the same state. Package
// cluster replicates the commands with raft.
//
// # Placement
//
// An operator stores a connector's configuration ([PutConnector]), sets its desired state
// ([SetTarget]) and drains nodes ([Drain]). The leader records which nodes are reachable
// ([SetLive]) and assigns connectors to nodes ([Place]). No command triggers another: a
// connector that is paused, or whose node is unreachable, keeps its placement until the leader
// changes it.
//
// Each [Placement] increments the connector's generation. The first one continues from the
// generation of the newest session. A [Move] specifies the generation that it creates, so only
// one of two moves based on the same state succeeds. A placement has one node or none. In a
// hand-over, the previous owner may keep running until the first session of the new generation;
// otherwise it must stop immediately. A placement is kept when the configuration is deleted, so
// a generation is never reused.
//
// # Ownership
//
// Only one [Session] at a time may write a connector's state. The node that opens a session
// chooses its ID, which must exceed all earlier ones. The session's generation and node must
// match the placement. While the connector is unassigned, any node may open a session, for
// example for an operator's command. If it was never placed, as in logs that predate
// placements, any node may open one in the newest session's generation or a later one.
// [State.Owns] implements these rules.
//
// Each command from an owner carries its session ID and is rejected once a newer session
// exists, so a stale owner cannot undo its successor's work. A new placement alone does not
// reject the previous session's commands, because a hand-over may be in progress, but that
// session cannot be reopened.
//
// # Rejected and undecodable commands
//
// A rejected command is a normal outcome: the state is unchanged and the error explains why. A
// command that [Decode] cannot parse is neither applied nor rejected. The node must stop
// applying the log at that entry, because other nodes may be able to apply it.
//
// # Idempotence
//
// Applying a command twice in a row has the same result as applying it once, so a caller may
// retry after an unknown outcome. The retry can still be rejected if a newer session or
// placement was applied in between.
package offsets
