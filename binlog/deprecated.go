package binlog

import (
	"slices"

	"cdcd/event"
	"cdcd/internal/position/gtid"
)

// Named is the former name of [TableLookup].
//
// Deprecated: use [TableLookup].
type Named = TableLookup

// UnreadError is the former name of [SchemaError].
//
// Deprecated: use [SchemaError].
type UnreadError = SchemaError

// Cover is the former name of [ExecutedSet].
//
// Deprecated: use [ExecutedSet].
type Cover = ExecutedSet

// IsPlace reports whether p's file and offset denote the same point in a MariaDB binlog as p's
// GTIDs. Pass the result of the [PlaceQuery] statement, with valid=false if the result is NULL.
//
// Deprecated: use [VerifyOffset], which also detects a restored server.
func IsPlace(p event.Position, result string, valid bool) (bool, error) {
	if !valid {
		return false, nil
	}
	logged, err := gtid.ParseMariaDBSet(result)
	if err != nil {
		return false, err
	}
	read, err := gtid.ParseMariaDBSet(p.GTIDs.String())
	return err == nil && slices.Equal(logged, read), err
}
