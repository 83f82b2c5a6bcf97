package binlog

import (
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
)

// ExecutedSet is the set of transactions that precede a position. It is safe for concurrent use.
//
// It is meant for the transactions of one stream, and so compares only the domain and sequence number
// of MariaDB GTIDs. It cannot show whether another server has a transaction.
type ExecutedSet struct {
	flavor event.Flavor
	mysql  *gtid.MySQLSet  // nil unless the position has MySQL GTIDs
	maria  gtid.MariaDBSet // nil unless the position has MariaDB GTIDs
	file   string
	offset uint64
}

// NewCover returns the ExecutedSet of p. Any error wraps [ErrBadGTID].
func NewCover(p event.Position) (ExecutedSet, error) {
	c := ExecutedSet{flavor: p.Flavor, file: p.File, offset: p.Offset}
	if p.GTIDs == nil {
		return c, nil
	}
	var err error
	if p.Flavor == event.MariaDB {
		c.maria, err = gtid.ParseMariaDBSet(p.GTIDs.String())
	} else {
		c.mysql, err = gtid.ParseMySQLSet(p.GTIDs.String())
	}
	return c, err
}

// Has reports whether the transaction with the given [event.Txn.ID] precedes the position.
// Without GTIDs it compares files and offsets, which is valid only if the transaction and the
// position come from the same server.
func (c ExecutedSet) Has(id string) (bool, error) {
	switch {
	case c.mysql == nil && c.maria == nil:
		return c.hasFileOffset(id)
	case c.flavor == event.MariaDB:
		g, ok := gtid.ParseMariaDB(id)
		if !ok {
			return false, gtid.Malformed(id, "is not in the form domain-server-sequence")
		}
		return c.maria.Contains(g), nil
	}
	one, err := gtid.ParseMySQLSet(id)
	return err == nil && c.mysql.Includes(one), err
}

// HasTxn is like Has, but also works if only the position or only the transaction has GTIDs,
// because gtid_mode was turned on between them.
func (c ExecutedSet) HasTxn(t *event.Txn) (bool, error) {
	switch {
	case c.mysql == nil && c.maria == nil:
		return ComparePlaces(t.File, t.Pos, c.file, c.offset) < 0, nil
	case t.GTID == "":
		return true, nil
	}
	return c.Has(t.GTID)
}

// containsGTID is like Has for a parsed GTID. The position must have GTIDs of the same flavor.
func (c ExecutedSet) containsGTID(id gtid.ID) bool {
	if g, ok := id.(*gtid.MySQL); ok {
		return c.mysql.Contains(g)
	}
	return c.maria.Contains(id.(gtid.MariaDB))
}

func (c ExecutedSet) hasFileOffset(id string) (bool, error) {
	i := strings.LastIndexByte(id, ':')
	offset, err := strconv.ParseUint(id[i+1:], 10, 64)
	if i < 0 || err != nil {
		return false, gtid.Malformed(id, "is not in the form file:offset")
	}
	return ComparePlaces(id[:i], offset, c.file, c.offset) < 0, nil
}

// PassedBy reports whether position p lies after every transaction in c.
func (c ExecutedSet) PassedBy(p event.Position) (bool, error) {
	if p.GTIDs == nil || (c.mysql == nil && c.maria == nil) {
		return ComparePlaces(p.File, p.Offset, c.file, c.offset) >= 0, nil
	}
	o, err := NewCover(p)
	if err != nil {
		return false, err
	}
	if c.flavor != event.MariaDB {
		return o.mysql.Includes(c.mysql), nil
	}
	return containsDomains(o.maria, c.maria), nil
}

// ComparePlaces compares two positions in one server's binlog by file and offset. The result is
// negative if the first is earlier. A longer file name sorts later: binlog.1000000 follows
// binlog.999999.
func ComparePlaces(file string, offset uint64, otherFile string, otherOffset uint64) int {
	return position.CompareOffsets(file, offset, otherFile, otherOffset)
}
