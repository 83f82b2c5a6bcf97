// Package ledger keeps hidden data hidden when DDL gives it another name.
//
// A [Ledger] links each protected column to its former names, and recognizes helper tables. Column rules
// follow these links. If a setting cannot follow, or the origin of a column is lost, the Ledger returns an
// error that stops the connector before it publishes. See docs/internals/hiding.md.
package ledger
