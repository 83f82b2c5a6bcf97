// Package binlog turns the replication stream of a MySQL or MariaDB server
// into [event.Item] values. A group is a binlog event group: the events of one
// transaction or standalone statement.
//
// Data flows through these steps:
//
//	dump connection ─▶ Stream ─▶ reader ─────────────▶ Tailer ─▶ event.Item
//	(go-mysql)         raw      header, transaction,   reconnect
//	                   events   position, tracker
//	                              │
//	                              └─ TABLE_MAP + image ─▶ rowsPlan ─▶ event.Rows
//
// The files are organised as follows:
//
//   - stream_dump.go and stream_file.go implement the [Stream] of raw events.
//     dump_request.go requests the dump, package mysqlpacket frames it in a reusable
//     buffer, and dump_conn.go enforces timeouts.
//   - reader*.go is the state machine that tracks transactions, positions and the
//     schema. It dispatches all event types, and an unknown type stops the stream.
//   - event_*.go decode one event type each.
//   - inspect.go reads the facts with which package position decides whether a reader can
//     continue. cover.go determines which transactions precede a position.
//   - tablemap.go, rows*.go and internal/column convert row images to event.Value. A plan
//     is compiled once per table version and run per row by other goroutines.
//     rows_item.go pools the memory of rows events.
//   - tailer.go connects, and reconnects between transactions. [Tailer.Poll]
//     distinguishes a backlog from an idle server.
//   - survey.go lists the groups of a binlog without decoding rows, to find a position.
//     errant.go uses it to find harmless errant transactions.
//   - temporary.go tracks the temporary tables of each database session.
//   - rows_query.go extracts the text and tags of the statement that produced rows.
//   - xa_buffer.go and xa_spill.go buffer the rows of unresolved XA branches.
//   - resume.go plans which dump to request and which groups to skip. resume_fallback.go
//     switches between resuming by offset and by GTIDs.
//   - resume_verify.go detects a binlog reset during a dump. Before a dump, resume_fingerprint.go
//     compares the binlog file, resume_witness.go the last transactions, and resume_mysql.go and
//     resume_mariadb.go the offset and GTIDs. tailer_seam.go compares the archive with what follows it.
//
// Events are emitted as they arrive, so a transaction of any size needs little memory.
// However, Poll returns a small transaction as one item (reader_yield.go), and an XA
// branch is buffered until it commits or rolls back.
// This is the only package that imports go-mysql's replication package.
//
// # Replays
//
// Regardless of the start position, a group emits the same *event.Rows items in
// the same order, with the same event.Txn.ID. A caller may therefore count them and
// skip those that it has already written. This also holds for XA branches and after
// savepoints. Only Config.Undone changes the items.
//
// # XA branches
//
// An XA PREPARE group emits only event.Commit. Its rows are emitted at XA COMMIT,
// after the Begin of the group that prepared them, and are dropped at XA ROLLBACK.
// A one-phase commit emits its rows immediately. Until a branch is resolved, the
// Tailer buffers its rows in memory up to Config.HoldBytes, and then in an unlinked
// file in Config.SpillDir. The buffer is not durable. Instead, event.Position lists
// each prepared branch with the start of its group, so that it can be read again.
//
//	failure                           buffer contents          recovery
//	disconnect between groups         all listed branches      resume by file and offset
//	disconnect inside a branch        also a partial branch    drop the partial branch and reread it
//	disconnect while emitting rows    (cannot occur: the connection is not read meanwhile)
//	process crash                     nothing                  reread only the listed groups
//	server crash, branch prepared     all listed branches      resume; the server keeps the branch
//	server crash inside a branch      also a partial branch    drop the partial branch, as the server does
//	disk full                         unchanged                none: ErrSpill names the directory
//	process crash and group purged    nothing                  none: ErrPurged names the branch and the fix
//
// How the listed groups are reread depends on the server:
//
//   - MySQL with GTIDs is sent the executed set minus these groups. It resends only
//     them, from any number of files, followed by new transactions.
//   - MySQL without GTIDs, and the same MariaDB server, start at the file and offset
//     of the first listed group.
//   - A different MariaDB server starts at the GTID position before that group.
//
// In the last two cases, other groups that were already read are skipped: they are
// not decoded, emitted or applied to the schema. No heartbeats are emitted during
// that time, because there is no position to report.
//
// A prepared branch holds the metadata locks of its tables, even across a server
// restart (measured with MySQL 9.7 and MariaDB 10.11), so no DDL changes them before
// the branch is resolved. Its rows are decoded with the table definitions that
// applied when they were read. The rows of a branch prepared before the connector's
// first position are unknown: its XA COMMIT logs a warning and emits no rows.
//
// # Rollbacks
//
// In a group that ends in ROLLBACK, only changes to non-transactional tables persist.
// If other rows were already emitted, event.Rollback reports the group's ID. A Tailer
// opened at the last position with that ID in Config.Undone skips those rows and ends
// the group with event.Commit. A group truncated by a server crash is reported without
// an ID, because the server has discarded it and may reuse its GTID.
//
// # The archive
//
// If a dump fails because the server lacks the position, a [Tailer] reads [Config.Archive], one
// chain at a time, and returns to the server at the first transaction that the server retains.
// Events keep their original file and offset. Positions keep them only if the chain is verified to
// be part of the connected server's current binlog. Otherwise positions have only GTIDs, and each
// transaction must be one that the server has executed.
package binlog
