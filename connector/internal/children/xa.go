package children

import (
	"context"
	"fmt"
	"maps"
	"strconv"

	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/source"
)

// streamedXA describes the XA branches at the stream's position.
type streamedXA struct {
	commits  uint64 // see Tracer.xaCommits
	prepared []event.Branch
	// needsList means that nothing but XA RECOVER shows whether the commits have taken effect.
	needsList bool
}

// describeXA requires t.mu. Since 8.0.30, MySQL commits a branch in InnoDB before it updates gtid_executed.
func (t *Tracer) describeXA() streamedXA {
	return streamedXA{commits: t.lastXA, prepared: t.last.Prepared, needsList: t.sawXA && !t.cfg.Server.Release.AtLeast(8, 0, 30)}
}

// xaWatch finds the XA commits that queries can see. The server logs one before it takes effect, and neither
// gtid_executed nor the position of a view reliably shows that.
type xaWatch struct {
	confirmed, awaited uint64          // values of Tracer.xaCommits
	committing         map[string]bool // the branches that each XA RECOVER has listed since awaited was set
}

// confirm returns the highest value of Tracer.xaCommits whose commits are known to have taken effect.
func (w *xaWatch) confirm(ctx context.Context, s *source.Server, streamed streamedXA) (uint64, error) {
	if w.confirmed == streamed.commits {
		return w.confirmed, nil
	}
	rows, err := s.Query(ctx, "XA RECOVER")
	switch denied := mysqlpacket.IsRejection(err); {
	case denied && streamed.needsList:
		return w.confirmed, nil
	case err != nil && !denied:
		return 0, err
	}
	listed := map[string]bool{}
	for _, row := range rows {
		format, _ := strconv.ParseUint(row[0].String, 10, 64) // a wrong xid only delays the confirmation
		data := row[3].String
		gtridLength, _ := strconv.Atoi(row[1].String)
		gtridLength = min(max(gtridLength, 0), len(data))
		listed[fmt.Sprintf("X'%x',X'%x',%d", data[:gtridLength], data[gtridLength:], uint32(format))] = true
	}
	for _, b := range streamed.prepared { // the stream has not passed their commits
		delete(listed, b.XID)
	}
	maps.DeleteFunc(w.committing, func(xid string, _ bool) bool { return !listed[xid] })
	if len(w.committing) == 0 {
		w.confirmed, w.awaited, w.committing = w.awaited, streamed.commits, listed
	}
	if len(listed) == 0 {
		w.confirmed = streamed.commits
	}
	return w.confirmed, nil
}
