// Package overview derives the data of the status page and of cdcd status --watch.
//
// A [Reporter] describes the connectors of one node, for heartbeats and on request. [Build] turns
// the leader's view into health and figures, and is pure. Every node has a [Board], which caches
// that view for all readers and samples it into a history of one hour. Nothing is stored on disk.
package overview
