// Package stall reports the activities of a connector that make no progress although it keeps running.
//
// An activity that waits or retries has a [Task], to which it reports each wait, failure and success.
// The context carries the connector's [Set], from which the daemon derives the status, the page and a
// metric. Without a Set, as in a command, tasks are nil and do nothing.
package stall
