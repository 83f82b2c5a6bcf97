// Package errant records which errant transactions are harmless. An errant transaction was written
// directly on a MySQL replica, so other servers lack its GTID. It is harmless if it changed no captured
// row and no table definition, as FLUSH and ANALYZE TABLE do.
//
// A [Classifier] examines transactions as they are read, and adds the harmless ones to the connector's
// [Registry]. The registry is stored as one line of the position's fingerprint, because the replica may
// be lost, or may have purged them, when the result is needed.
//
// A position must not keep a GTID that its server lacks. A rebuilt replica assigns that GTID again, and
// the connector would skip the new transaction. A move therefore removes harmless GTIDs from the
// position, and a move back restores them after checking that the replica has the same history.
//
// None of this applies to MariaDB. A replica's own transaction takes a sequence number there that the
// primary uses too.
package errant
