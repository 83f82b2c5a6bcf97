// Package impact predicts the effects of a migration on connectors and their consumers.
//
// [Check] applies each statement to table definitions in memory, and compares the records before
// and after it. It uses no network. Whether a connector stops is decided by the connector's own
// encoder, transforms and contract check; only the schema registry is simulated.
//
// # Findings
//
// A problem is reported once, at the statement that causes it. One that precedes the migration is a
// warning, except for a contract violation that remains afterwards. A table that takes another's
// name is compared with the table that it replaces.
//
// A finding has less than its default severity if it is unlikely to harm consumers. This applies to
// schema changes of a topic that the migration creates, and to a column copied from a wholly
// excluded table. It also applies to a type or scale change of only a transform's input, unless
// that is a time, and to a missing field that a transform only hid or also lists under its new
// name.
//
// # Conditional DDL
//
// DDL that consists of literals is followed through PREPARE and EXECUTE, procedures, IF statements
// and error handlers, also in the migrations before --after. Conditions are not evaluated. Each
// branch is checked as if it ran, unless the server would reject its first DDL statement. If
// several branches have valid DDL, or leave different binlog settings, the finding is hidden-ddl.
//
// # Approximations
//
// Transforms are explored for both results of each condition, and for each topic that a script
// returns as a literal. A computed topic uses one sample row. The registry follows Confluent's
// rules, with the strict policy for JSON Schema.
//
// A copied column is followed through joins and simple functions such as LOWER and CONCAT. Every
// table of a multi-table UPDATE or DELETE counts as changed, but no table behind a view does.
//
// A dump or a server prints BOOL as TINYINT(1); only a cluster's definitions keep the difference.
// The server also respells the columns of CREATE TABLE ... SELECT, such as TIME DEFAULT 1, so the
// real schema may differ. A new table gets no generated invisible primary key, and SET NAMES is
// ignored. Expressions, partitions, views, stored programs and names that only some servers reserve
// are not validated.
package impact
