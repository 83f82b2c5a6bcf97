// Package confirm queries the server for facts that tracked definitions can lack: the real ENUM and
// SET labels, whether MariaDB's RENAME TABLE applied to temporary tables, the result of other
// ambiguous DDL, and whether a table has lost a trigger.
//
// The server shows only its current tables. A result is therefore used only if the binlog contains no
// later DDL on the table. That search does not interrupt the connector's own dump. If nothing confirms a
// rename, and a wrong guess could go unnoticed, its tables become unknown.
//
// The binlog does not determine the result of DDL in these cases:
//   - A session in STATEMENT or MIXED format may have shadowed the table with a temporary one
//     before the connector started. On MySQL and MariaDB 10, DDL in a stored procedure that has
//     used any temporary table looks the same, even in row format. A second such statement, or a
//     TRUNCATE, can stop the connector.
//   - A MariaDB session keeps its database's character set after another session has altered it.
//   - The server replaces an unavailable engine, without NO_ENGINE_SUBSTITUTION.
//   - MariaDB's DROP CONSTRAINT keeps a unique key that has the name of a foreign key.
//
// The query for labels needs SELECT, and fails before MySQL 8.0. On those servers, a key column's
// labels are searched in the rows, and only snapshots and verifications notice changed emoji, in a
// table's first 100,000 rows.
package confirm
