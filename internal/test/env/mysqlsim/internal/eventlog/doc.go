// Package eventlog is the binlog of the simulated server: its files, event encoding, GTIDs, and the
// choice of events for a dump. It neither blocks nor locks.
//
// MariaDB has only the replication domain 0, and MySQL has no tagged GTIDs.
package eventlog
