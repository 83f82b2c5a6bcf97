package binlog

import (
	"context"
	"errors"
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

// MissingMariaDB compares two MariaDB GTID sets and returns the GTIDs of the first that are
// missing from the second. A GTID is missing if the second set lacks its domain, or has a lower
// sequence number for the same domain and server. Sequence numbers from different servers are
// not compared, because only gtid_strict_mode orders them.
//
// Deprecated: use [Subtract] with gtid_binlog_state, which also detects a server that has diverged.
func MissingMariaDB(read, end string) (string, error) {
	wanted, err1 := parseGTIDs(event.MariaDB, read)
	available, err2 := parseGTIDs(event.MariaDB, end)
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	return available.Unreached(wanted.Before).String(), nil
}

// Elsewhere is the former name of [GTIDsAfterFailover].
//
// Deprecated: use [GTIDsAfterFailover].
func Elsewhere(flavor event.Flavor, set, executed, purged event.GTIDSet, included func(source string) bool) (event.GTIDSet, error) {
	return GTIDsAfterFailover(flavor, set, executed, purged, included)
}

// VerifyFingerprint returns an [ErrPurged] if the transactions before p were replaced since p was read.
//
// Deprecated: use [CompareHistory], which also reports whether the server had anything to compare.
func VerifyFingerprint(ctx context.Context, cfg Config, p event.Position) error {
	_, err := CompareHistory(ctx, cfg, p)
	return err
}
