// Package activity records what a connector has done on this node, for its metrics and the status
// page: rows by table and operation, schema changes, and errors. All lists are bounded and kept
// only in memory. Callers pass the current time.
package activity
