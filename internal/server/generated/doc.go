// Package generated determines what the virtual columns of a table depend on, besides its rows.
//
// The server computes a virtual column with the settings of the session that reads or writes it. The
// connector's table definitions lack the expressions, so this package reads SHOW CREATE TABLE.
package generated
