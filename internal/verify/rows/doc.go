// Package rows reads the rows of a table for cdcd verify, by key range or by key.
//
// Each query runs in its own short transaction, which first checks the table's definition. Rows
// arrive in batches that can be read as a snapshot, the stream or a contract would deliver them.
// A [KeyMapper] converts a record's key back to column values.
//
// A read by key may scan the table if a character has several codes, or if a string outside the
// primary key is neither Unicode nor latin1. A primary key must convert to UTF-8 and back, which
// some cp932 characters do not.
package rows
