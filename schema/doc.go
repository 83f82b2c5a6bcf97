// Package schema tracks the definition of each captured table at each binlog position.
//
// A [Table] is one immutable version of one table. A [Tracker] applies DDL to create new
// versions, and checks each version against the TABLE_MAP event of the rows that are decoded
// with it. The package does not access Kafka or read the binlog. No other package imports the
// DDL parser.
//
// # Applying a statement
//
// A statement is tokenized (token.go) and classified by its first words (statement.go). Most
// binlog statements change no table and need no further work. The others are rewritten into
// syntax that the parser supports (rewrite.go), parsed, and applied to copies of the tables
// (the apply files). The copies replace the current versions only on success. Unsupported
// syntax is an error, because a guessed definition would decode rows incorrectly.
//
// Type names and defaults are kept as written, because they appear in events. For example,
// Debezium distinguishes BOOL from TINYINT(1).
//
// MariaDB's application-time periods are stored as indexes with reserved names
// ([Index.IsPeriod]). Their columns are NOT NULL while the period exists, and are part of any
// key that is declared WITHOUT OVERLAPS.
//
// A column that is redefined without a comment keeps its previous comment. This matches
// Debezium, not the server.
//
// # Limitations
//
// A table whose definition was never read stays unknown regardless of later DDL, and its rows
// are rejected. [Tracker.Apply] rejects an unsupported statement. [Tracker.Follow], which is
// used for the binlog, instead marks the tables that the statement names as unknown
// (follow.go). The caller then obtains the definition and supplies it for the first transaction
// that needs it (supplied.go).
//
// In MariaDB, a unique key on a whole TEXT or BLOB column, or one that exceeds the storage
// engine's key length, adds a hidden column such as DB_ROW_HASH_1 to the rows. Table versions
// omit these columns, and it is not known exactly which keys have one. Rows may therefore end
// with up to one hidden column per key that could need one ([Table.Hidden]). Without full
// metadata, a trailing BIGINT UNSIGNED column that was added with sql_log_bin=0 is mistaken for
// a hidden column.
//
// SHOW CREATE TABLE prints "?" for a character beyond U+FFFF in an ENUM or SET label. Such labels
// are unknown until another query has read them (labels_query.go).
//
// CONVERT TO CHARACTER SET leaves the tracked ENUM and SET labels unchanged. The servers
// reinterpret the labels' bytes in the new character set, which changes them if they are not
// ASCII or if either character set is UTF-16 or UTF-32.
//
// The server generates the logged text of some statements: CREATE TABLE ... SELECT, CREATE
// TABLE ... LIKE of a temporary table, and those that sql_generate_invisible_primary_key
// extends. MySQL prints them according to the session's sql_mode, omitting the character set in
// ANSI mode, and in UTF-8 regardless of character_set_client. Its own replicas also misread
// them. Rows that do not match the resulting definition are rejected.
//
// # Unknown definitions
//
// Unparsable CREATE or ALTER DATABASE makes the default character set unknown, and with it each
// table that inherits it. An unparsable DROP DATABASE or TRUNCATE stops the connector if it may
// affect a captured table. Unparsable DDL is published without tableChanges, or not at all if only
// the DDL of captured tables is stored. These cases also make a table unknown:
//   - MySQL logs CREATE TABLE IF NOT EXISTS for an untracked table, and nothing proves that the
//     statement created it.
//   - The table is renamed or copied from outside the history.
//   - DDL under MariaDB's SET STATEMENT sql_mode contains a backslash. The server parses it in the
//     session's mode, but logs the statement's.
//   - Hexadecimal labels differ only in invalid bytes.
//   - A foreign key's implicit index is dropped, and a prefix index starts with the same column.
//
// The server's definition replaces an unknown one if it matches the rows, and either the rows have
// full metadata or no later statement names the table or alters its database. Rows between several
// unlogged statements therefore get the current definition if their structure matches.
package schema
