// Package runbook finds the remedy for an error in the tables of docs/guides/runbook.md.
//
// A table whose first column is headed "message" quotes fragments of messages in that column, with
// … for a variable part. Its second column contains the remedy. A fragment starts with a whole
// word. If it ends in ": …", it matches only the start of a message, and only if no other fragment
// matches. The page shows a remedy alone, so it must not depend on the text around its table.
package runbook
