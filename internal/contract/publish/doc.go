// Package publish connects contracts to snapshots. [Outputs] decides which topics receive the
// rows of each kind of snapshot. [History] records the contracts with which a connector has run, to
// check edits and to find the sources that need a backfill. [KeyWatch] warns of key changes that a
// snapshot cannot follow.
package publish
