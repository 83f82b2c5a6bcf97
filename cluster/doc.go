// Package cluster replicates the cluster state (package offsets) through a raft log and decides
// which node runs each connector. Only this package and its wire subpackage import
// hashicorp/raft.
//
// A [Node] is one member; a single node needs no peers. A [Runner] runs a node's connectors. A
// [Store] is a connector's interface to the cluster, and a [Client] is the command line's.
// docs/guides/cluster.md is the operator's guide, and docs/internals/cluster.md explains why
// two owners cannot both write.
//
// # Layers
//
// From the bottom up, file by file:
//
//	network     internal/wire    one TCP port for raft and calls
//	calls       calls.go         JSON over HTTP between nodes
//	            calls_error.go   error encoding
//	disk        datadir.go       identity and locking of the data directory
//	            disk_guard.go    stopping after a write fails or hangs
//	            watchdog.go      timeouts that ignore process pauses
//	state       fsm.go           applying the log to offsets.State; snapshots
//	            compress.go      compression of table definitions
//	raft        config.go        node configuration and timing
//	            open.go          startup
//	            bootstrap.go     the initial membership
//	            discovery.go     starting with an empty data directory
//	            vote_guard.go    blocking votes until a lost log is restored
//	            node.go          waiting for raft, failure and shutdown
//	            futures.go       the goroutines that wait for raft
//	            level.go         the cluster level and upgrades
//	            transport.go     calls between raft peers
//	            leadership.go    readiness of a new leader
//	            hclog.go         raft's log messages
//	requests    forward.go       calls to the leader, retried during elections
//	liveness    heartbeat.go     heartbeats and grants, on every node
//	            liveness.go      failure detection, on the leader
//	placement   plan.go          the placement algorithm, a pure function
//	            stall.go         connectors that keep failing on a node
//	            unresolved.go    nodes that lack a referenced file or variable
//	            placer.go        committing placements, on the leader
//	            assign.go        deriving assignments, on every node
//	API         offset_store.go  a connector's sessions and offset, local or remote
//	            store.go         the store of a connector on this node
//	            mirror.go        batching offsets into one command per second
//	            configure.go     conditional changes of a configuration
//	            old_leader.go    errors and views from a leader of an older release
//	            member.go        join, rejoin, remove, transfer, drain
//	            removed.go       detecting that this node was removed
//	            deliver.go       routing signals to a connector's node
//	            request.go       the same for requests that have a response
//	            probe.go         checking that nodes share a directory
//	            client.go        the command line's client
//	            recover.go       replacing the membership after losing the majority
//	            status.go        node status and readiness
//	            view.go          cluster views
//	            metrics.go, errors.go, broadcast.go
//
// Placement depends on the monotonic clock in three places: heartbeat.go measures a grant from
// when a heartbeat was sent, liveness.go measures silence from when it arrived, and assign.go
// limits a hand-over. Permission to write does not depend on a clock: [Node.Confirm] consults a
// majority, and Kafka fences previous owners.
//
// # Data directory
//
// The data directory holds node.json, raft.db (the log and votes) and snapshots. node.json
// contains the format version, node id and cluster name, which are checked at every start, and
// the nodes that a recovery excluded.
//
//	crash                              state at the next start
//	before node.json is renamed        an empty directory; the node starts over
//	between node.json and bootstrap    an empty log; a single node bootstraps, others run discovery
//	during bootstrap                   term 1 and no log; a single node completes the log, others run discovery
//	while a command is appended        the command may be present; it was not acknowledged
//	after Apply returned               the command is present
//	while a snapshot is written        the previous snapshot and the log after it
//	while rejoining (discovery.go)     with an empty log, the node repeats discovery; with a partial
//	                                   log, it waits for the rest before voting (vote_guard.go)
//
// # Disk failures
//
// A write that fails or takes longer than 5 s is fatal. Nothing is written after it, and
// OnFatal is called so that the process exits and its peers take over. A node that cannot write
// but still sends heartbeats would prevent the election of another leader. An unknown command
// in the log is also fatal: it cannot be skipped, because newer nodes have applied it.
package cluster
