// Package mysqlsim simulates MySQL 9.7 and MariaDB 10.11 in memory, for tests that run in
// testing/synctest.
//
// A [Server] speaks the wire protocol and evaluates SQL. It has read views, row and metadata locks,
// XA, foreign keys between primary keys, a binlog, replication and backups. Its defaults are those of
// package mysqltest, and the tests compare it with those servers. It shares no code with cdcd's
// decoders. Input that it does not implement fails and is reported to Options.OnError.
//
// One mutex guards a server and its sessions. A statement holds it from start to end, except while
// it waits for a lock or a commit.
//
// These differences from a real server are not reported:
//
//   - There are no gap locks. A statement locks the rows that match, or all rows if its condition
//     does not mention the first column of the primary key.
//   - A query reads all rows before it sends any, in primary key order unless it has ORDER BY.
//   - Table statistics and the row estimates of EXPLAIN are exact.
//   - Collations are accurate only for ASCII, and sql_mode is always strict.
//   - Types other than INT, BIGINT, VARCHAR and TEXT are not validated and compare as strings; see
//     package codec. Table maps omit their labels, geometry types and dimensions, and DEFAULT
//     CURRENT_TIMESTAMP stores NULL.
//   - ALTER TABLE holds an exclusive lock throughout.
//   - A foreign key check locks the related key exclusively, and DDL does not lock related tables.
//     Cascaded rows always have full images, and the types of related columns are not compared.
//   - Idle connections and binlog files do not expire, and files do not rotate by size.
package mysqlsim
