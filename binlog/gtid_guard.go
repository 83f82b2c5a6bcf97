package binlog

import (
	"errors"
	"fmt"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// ErrRepeated means that a MariaDB server sent a transaction that was already read, according
// to the GTIDs of the start position.
var ErrRepeated = errors.New("the server sent a transaction that was already read")

// gtidGuard prevents duplicates by rejecting MariaDB transactions that precede the start
// position. It maps each replication domain to the last GTID read in it. The entry is removed
// when a later GTID from the same server arrives, because everything that follows in that
// domain is new.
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

// checkNew returns an [ErrRepeated] if the transaction with this GTID was already read. Call it
// at the start of each transaction.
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

// wasRead reports whether id is in the GTID set of the start position, for a MySQL dump that
// was requested by file and offset. This can happen after a failover, because the new server
// may have logged transactions in a different order. The caller skips such transactions. If the
// connected server generated the GTID itself, its binlog must have been reset, so wasRead
// returns an error.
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
