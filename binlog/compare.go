package binlog

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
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

// ErrBadGTID means that a stored or configured GTID set cannot be parsed.
var ErrBadGTID = gtid.ErrMalformed

// fileOffsetPattern matches file:offset. Binlog file names end in a number.
var fileOffsetPattern = regexp.MustCompile(`^([\w.@%+-]+\.\d+):(\d+)$`)

// ParsePosition parses a user-supplied position: a GTID set of the given flavor, or
// file:offset. It does not check that the position exists on the server. The error for an
// invalid set wraps [ErrBadGTID].
func ParsePosition(flavor event.Flavor, text string) (event.Position, error) {
	if m := fileOffsetPattern.FindStringSubmatch(text); m != nil {
		offset, err := strconv.ParseUint(m[2], 10, 64)
		if err != nil {
			return event.Position{}, fmt.Errorf("offset %s: %w", m[2], err)
		}
		return event.Position{Flavor: flavor, File: m[1], Offset: offset}, nil
	}
	set, err := gtid.ParseSet(flavor, text)
	if err == nil && set.String() == "" {
		err = gtid.Malformed(text, "is empty")
	}
	if err != nil {
		return event.Position{}, annotateWrongFlavor(flavor, text, err)
	}
	return event.Position{Flavor: flavor, GTIDs: event.GTIDText(set.String())}, nil
}

// annotateWrongFlavor adds a hint to err if text is a valid GTID set of the other flavor.
func annotateWrongFlavor(flavor event.Flavor, text string, err error) error {
	other := event.MariaDB
	if flavor == event.MariaDB {
		other = event.MySQL
	}
	if _, parseErr := gtid.ParseSet(other, text); parseErr == nil {
		return fmt.Errorf("%w: this is a %s GTID set, but the connector is configured for %s", err, other, flavor)
	}
	return err
}
