// Package overview derives the data of the status page and of cdcd status --watch.
//
// A [Reporter] describes the connectors of one node, for heartbeats and on request. [Build] turns
// the leader's view into health and figures, and is pure. Every node has a [Board], which caches
// that view for all readers and samples it into a history of one hour. Nothing is stored on disk.
//
// # Figures
//
// The lag is the largest of the replica's lag, the age of the last event when it was read, and the
// age of the oldest uncommitted change. It is unknown during an initial or blocking snapshot. The
// rate covers the last 10 seconds, and includes snapshot rows. A resumed initial or blocking
// snapshot counts only the rows read since then, so its time left may be too high.
//
// # Lifetime
//
// Nodes exchange their samples, so the charts are lost only if all nodes restart together. The 20
// recent errors last as long as a node that saw them. The counts of 100 tables and the last 20
// schema changes are lost when the connector moves or its node restarts.
package overview
