// Package confirm queries the server for facts that tracked definitions can lack: the real ENUM and
// SET labels, whether MariaDB's RENAME TABLE applied to temporary tables, the result of other
// ambiguous DDL, and whether a table has lost a trigger.
//
// The server shows only its current tables. A result is therefore used only if the binlog contains no
// later DDL on the table. That search does not interrupt the connector's own dump. If nothing confirms a
// rename, and a wrong guess could go unnoticed, its tables become unknown.
package confirm
