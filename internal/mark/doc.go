// Package mark records which outputs of a connector may differ from their tables. An output is a
// table's change topic, or one of its contracts.
//
// Code that notices a cause passes it to the connector's [Recorder]. Before its next commit, the
// connector writes the resulting [Update] to raft, which holds the [Set]. A sink with a state topic
// also keeps a [Backup]. The facts that a later session needs are stored in the same way; package note
// declares them. docs/internals/marks.md describes the protocol.
package mark
