package binlog

import (
	"cdcd/event"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
)

// ErrRepeated means that a MariaDB server sent a transaction that was already read, according
// to the GTIDs of the start position.
var ErrRepeated = problem.Kind{Code: "source.repeated", Retry: problem.Always, Class: problem.Source}.
	New("the server sent a transaction that was already read")

// gtidGuard prevents duplicates by rejecting MariaDB transactions that precede the start
// position. It maps each replication domain to the last GTID that was read in that domain. A
// domain's entry is removed when a later GTID from the same server arrives, because all further
// transactions in the domain are new.
//
// Sequence numbers do not always increase. Without gtid_strict_mode, another server may write
// lower numbers to the same domain. A client such as mariadb-binlog may also repeat a number by
// setting gtid_seq_no. The guard is therefore not used if the stream starts at a verified file
// and offset: the next transaction is then always new.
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
	return problem.Kind{Advice: resumeAtOffset("If it is a new transaction that was numbered with gtid_seq_no, ")}.
		Errorf("%w: GTID %s is not after %s, the last one read in domain %d", ErrRepeated, g, last, g.Domain)
}

// wasRead reports whether the start position's GTID set already contains id, so that the caller
// must skip the transaction. It applies to a MySQL dump that was requested by file and offset.
// After a failover, such a dump can repeat transactions, because the new server may have logged
// them in a different order.
//
// wasRead returns an error if the repeated GTID originated on the connected server. That
// server's binlog must have been reset.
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
