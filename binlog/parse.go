package binlog

import (
	"fmt"
	"regexp"
	"strconv"

	"cdcd/event"
	"cdcd/internal/position/gtid"
)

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
