// Package userselect prepares the user-defined SELECT statements of snapshots.
package userselect
