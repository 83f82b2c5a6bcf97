package binlog

import (
	"errors"
	"fmt"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// ErrRepeated means that a MariaDB server sent a transaction that the position already
// contains.
var ErrRepeated = errors.New("the server sent a transaction that was already read")

// gtidGuard rejects MariaDB transactions that precede the start position. It holds the last
// GTID of each domain until a later GTID from the same server arrives. A stream has no gaps, so
// everything after that GTID is new.
//
// Sequence numbers are ordered only per server: without gtid_strict_mode, another server may
// write lower ones to the same domain. A client that sets gtid_seq_no, as mariadb-binlog does,
// may also repeat them. The guard is therefore not used if the stream starts at a verified file
// and offset, where the next transaction is new regardless of its number.
type gtidGuard map[uint32]gtid.MariaDB

// newGTIDGuard returns nil unless set is a non-empty MariaDB set.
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

// checkNew returns an [ErrRepeated] if id was already read. Call it before yielding each group.
func (w gtidGuard) checkNew(id gtid.ID) error {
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
	return fmt.Errorf("%w: GTID %s is not after %s, the last one read in domain %d. If the number was set with gtid_seq_no, "+
		"resume at the transaction's file and offset with cdcd offsets reset", ErrRepeated, g, last, g.Domain)
}

// wasRead reports whether the start position of a MySQL dump by offset already contains id.
// After a failover, the new server may have logged transactions in a different order. They are
// skipped, as a dump by GTIDs would skip them. The server's own GTIDs repeat only after a
// binlog reset, which is an error.
func (r *reader) wasRead(id gtid.ID) (bool, error) {
	g, ok := id.(*gtid.MySQL)
	switch {
	case !ok || r.startGTIDs == nil || !r.startGTIDs.Contains(g):
		return false, nil
	case g.Source() == r.cfg.server:
		return false, binlogResetError(event.Position{File: r.file, Offset: r.pos})
	}
	return true, nil
}
