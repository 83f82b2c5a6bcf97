// Package prune deletes the entries of a schema history that no reader needs.
//
// The floor of a history is the oldest version that a connector can resume from or rewind to. A
// [Pruner] raises it as the binlog expires. docs/internals/history.md lists the older entries that remain.
package prune
