// Package confirm queries the server for two facts that tracked definitions can lack: the real ENUM
// and SET labels, and whether MariaDB's RENAME TABLE applied to temporary tables.
//
// The server shows only its current tables. A result is therefore used only if the binlog contains no
// later DDL on the table. That search does not interrupt the connector's own dump. If nothing confirms a
// rename, and a wrong guess could go unnoticed, its tables become unknown.
package confirm
