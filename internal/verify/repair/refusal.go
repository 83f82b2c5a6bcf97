package repair

import (
	"slices"

	"cdcd/schema"
)

// Reasons why an output cannot be verified. Both cdcd verify and the output's marks report them.
const (
	EventStream    = "the contract is an event stream, in which a key does not identify a row"
	RoutedByValue  = "a transform chooses the topic for each record, so a row's records can be in several topics"
	AmbiguousKey   = "several rows can have the same record key, because it does not preserve the primary key or a unique index of NOT NULL columns"
	SkipsOperation = "skipped.operations contains %c, so the topic lacks changes"
	DropsOperation = "a transform drops the records with op=%c"
)

// IdentifiesRow reports whether a record key that preserves some columns of t identifies one row.
func IdentifiesRow(t *schema.Table, preserves func(column int) bool) bool {
	isMissing := func(i int) bool {
		if i >= 0 && t.Columns[i].Implicit { // the same in all current rows
			return false
		}
		return i < 0 || t.Columns[i].Nullable || !preserves(i)
	}
	isCovered := func(ix schema.Index) bool {
		return ix.Unique && !ix.Expression && !slices.ContainsFunc(ix.Columns, func(name string) bool { return isMissing(t.Column(name)) })
	}
	return len(t.Key) > 0 && !slices.ContainsFunc(t.Key, isMissing) || slices.ContainsFunc(t.Indexes, isCovered)
}
