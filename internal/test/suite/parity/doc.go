// Package parity runs Debezium and cdcd side by side, on one server and with the same connector
// JSON, and compares their records in every topic and partition.
//
// A case is a directory in testdata/parity. The last four of its files are optional:
//
//   - setup.sql runs before the connectors start.
//   - connector.json holds their properties. The test fills in the server addresses.
//   - run.sql runs while they stream, or after their snapshot if they do not stream.
//   - again.sql runs after that, while both are stopped; they are then restarted.
//   - differs.txt explains why cdcd intentionally writes different records, and names the
//     upstream issue in a line that starts with "Debezium: ". The records must then differ.
//   - worker.json enables additions such as Debezium's scripting transforms; see worker.
//   - live.txt explains why the case is not reproducible and has no recording.
//
// A case runs against the Debezium release in its debezium.version property, or else the one in
// CDCD_PARITY_DEBEZIUM: 3.6 (the default) or 3.7.
//
// CDCD_PARITY_KEEP saves Debezium's records and the binlog of a matching case in its directory.
// [cdcd/internal/test/oracle/golden] reads them for tests that run without Debezium.
package parity
