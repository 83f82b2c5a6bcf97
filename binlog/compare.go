package binlog

import (
	"errors"

	"cdcd/event"
	"cdcd/internal/position"
)

// Reached reports whether a binlog file and offset are at or after the given end position.
func Reached(file string, offset uint64, end event.Position) bool {
	return ComparePlaces(file, offset, end.File, end.Offset) >= 0
}

// Subtract returns the GTIDs of set that are not in other. If included is not nil, it omits the
// GTID sources for which that function returns false.
//
// On MariaDB, other may have several GTIDs per domain, as gtid_binlog_state does. Each stands for
// the earlier GTIDs of its own domain and server only, so a server that has diverged does not
// appear to contain a GTID.
func Subtract(flavor event.Flavor, set, other string, included func(source string) bool) (string, error) {
	a, err1 := parseGTIDs(flavor, set)
	b, err2 := position.ParseSet(flavor, other)
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	return a.Before.Without(b).Select(included).String(), nil
}

func parseGTIDs(flavor event.Flavor, text string) (position.Point, error) {
	return position.Parse(event.Position{Flavor: flavor, GTIDs: event.GTIDText(text)})
}

// GTIDsAfterFailover returns the GTID set to resume from after a failover, if the connector filters
// transactions by GTID source (the originating server). The arguments are the GTIDs read from
// the old server, and the new server's gtid_executed and gtid_purged.
//
// For MySQL, the result contains:
//   - From included sources: all GTIDs that were read.
//   - From excluded sources: the GTIDs that were read and are in gtid_executed, so that their
//     DDL is not applied twice.
//   - From excluded sources: all GTIDs in gtid_purged. Pass an empty set to omit these.
//
// A MariaDB set holds only the last GTID of each domain. A domain is dropped if that GTID's
// source is excluded and the new server does not have the domain.
func GTIDsAfterFailover(flavor event.Flavor, set, executed, purged event.GTIDSet, included func(source string) bool) (event.GTIDSet, error) {
	if flavor == event.MariaDB {
		purged = event.GTIDText("") // it may be nil
	}
	read, err1 := parseGTIDs(flavor, set.String())
	logged, err2 := position.ParseSet(flavor, executed.String())
	gone, err3 := position.ParseSet(flavor, purged.String())
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	return event.GTIDText(read.Before.AfterFailover(logged, gone, included).String()), nil
}
