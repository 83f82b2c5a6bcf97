package binlog

import (
	"errors"
	"fmt"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// ErrRepeated says that a server of MariaDB sends a transaction that the position has
// already.
var ErrRepeated = errors.New("the server sends a transaction again that was read before")

// gtidGuard keeps groups of MariaDB from being yielded that lie before the position,
// whatever the server sends. It has the last GTID of each domain, until a later one of
// the same server has come: a stream has no gaps, and what follows that one is new.
//
// Only the numbers of one server are in order. Without gtid_strict_mode another server
// may write lower ones into the same domain, and whoever sets gtid_seq_no by hand may
// repeat them, as mariadb-binlog does. So the guard does not watch a stream that begins
// at a proven place: there the next group is new, whatever its number.
type gtidGuard map[uint32]gtid.MariaDB

// newGTIDGuard returns nil where there is nothing to watch.
func newGTIDGuard(set gtid.Set) gtidGuard {
	last, ok := set.(gtid.MariaDBSet)
	if !ok || len(last) == 0 {
		return nil
	}
	g := gtidGuard{}
	for _, id := range last {
		g[id.Domain] = id
	}
	return g
}

// pass is told of each group that is to be yielded.
func (w gtidGuard) pass(id gtid.ID) error {
	if len(w) == 0 {
		return nil
	}
	g, ok := id.(gtid.MariaDB)
	if !ok {
		return nil
	}
	last, watched := w[g.Domain]
	switch {
	case !watched || last.Server != g.Server:
		return nil
	case g.Seq > last.Seq:
		delete(w, g.Domain)
		return nil
	}
	return fmt.Errorf("%w: GTID %s is not after %s, up to which domain %d was read. If somebody gave it that number (gtid_seq_no), "+
		"go on at its file and offset with cdcd offsets reset", ErrRepeated, g, last, g.Domain)
}

// wasRead reports whether a group of a MySQL dump by offset is in the start position already. After a
// failover, the new server may have logged transactions in another order than the old one.
// They are skipped, as a dump by GTIDs would skip them. The server's own GTIDs repeat only
// after a reset of its binlog, which is an error.
func (r *reader) wasRead(id gtid.ID) (bool, error) {
	g, ok := id.(*gtid.MySQL)
	switch {
	case !ok || r.started == nil || !r.started.Contains(g):
		return false, nil
	case g.Source() == r.cfg.server:
		return false, binlogResetError(event.Position{File: r.file, Offset: r.pos})
	}
	return true, nil
}
