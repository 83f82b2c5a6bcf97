// Package archiver copies a connector's binlog from the server to its archive, and applies the
// archive's retention. It needs the server and raft, but neither Kafka nor table definitions.
//
// An [Archiver] makes a series of attempts. Each confirms ownership, chooses a server (servers.go)
// and a start position (start.go, locate.go), and writes one chain of segments (chain.go) within
// the size limits (retention.go). The chain ends at an error, or if the configuration, the needed
// position or a stalled server requires another one (watch.go).
//
// The needed position is the one from which the connector would resume. The frontier is the end of
// the archive's gap-free coverage of that position: the server must keep what follows it.
package archiver
