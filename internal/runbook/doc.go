// Package runbook renders docs/guides/runbook.md for the status page, and finds the remedy for an
// error in its tables.
//
// A table whose first column is headed "message" quotes fragments of messages in that column, with
// … for a variable part. Its second column contains the remedy. A fragment that ends in ": …"
// matches only the start of a message, and only if no other fragment matches.
package runbook
