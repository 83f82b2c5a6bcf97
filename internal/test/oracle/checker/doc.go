// Package checker verifies exactly-once delivery from the outside, by comparing the topics with
// the output of the server's own binlog tool. It shares no code with the product.
//
//	mysqlbinlog ──▶ parser ──▶ source: transactions (groups) and their changes, in commit order
//	raw Fetch   ──▶ batches ─▶ log: committed records, according to the markers alone
//	kgo         ──▶ checkViews: an ordinary consumer must read the same records
//	SELECT      ──▶ finalTable
//	                  │
//	                  └─▶ history ──▶ one function per invariant ──▶ Report
//
// The connector must use cdcd.event.headers=true, JSON without schemas, binlog_row_image=FULL
// and every column, and its topics must not be compacted during the check. Only integer and
// UTF-8 text columns are compared; other columns, including binary ones, are skipped. Each
// record and change is reduced to about 64 bytes of hashes, so that millions fit into memory.
//
// A run checks one topic for each table, so contracts need a second run. Dead letters take the
// place of their rows' events. Large values must be stored in a directory.
//
// RunPulsar fills the log from Pulsar topics instead, and omits the checks of Kafka transactions.
//
// The checker cannot verify:
//
//   - MariaDB text that contains a backslash, an x and two hexadecimal digits below 20, because
//     mariadb-binlog prints control characters that way;
//   - I5 for a table whose columns changed during the run;
//   - I6 and I7 below the last offset at which compaction removed records from the state topic;
//   - with transaction protocol 1, the boundaries of Kafka transactions that are no longer in
//     the coordinator's log (see log.joinSegments).
//
// Report.Unchecked lists the last two.
package checker
