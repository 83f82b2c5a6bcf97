// Package note declares the facts that a connector stores beside its marks, because a later session
// needs them.
//
// kinds.go is the table of all kinds. Each entry defines a note's stored name and bytes, and the [Rule]
// from which fencing, renames, pruning and the effect of a loss are derived. A [Name] can come only
// from that table or from a store, so no other package spells one.
//
// docs/internals/marks.md lists the kinds; "make docs" generates that list from the table.
package note
