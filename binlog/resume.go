package binlog

import (
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
)

const purgedAdvice = "use a server that has it, or follow docs/guides/disasters.md#purged-binlog"

// resumeAtOffset returns the advice for a transaction that GTIDs cannot reach.
func resumeAtOffset(condition string) problem.Advice {
	return problem.Advise(condition+"resume at that file and offset with %s", problem.ResetOffsets("FILE:OFFSET"))
}

// ErrBranchLost means that the rows of a prepared XA branch cannot be read again, because the
// transaction that prepared it is no longer at its recorded binlog position.
var ErrBranchLost = problem.Kind{Code: "position.undone", Link: problem.BinlogLink, OtherServer: true, Advice: problem.StartOver("")}.
	New("the server did not resend the rows of a prepared XA branch")

// resumePlan describes how to resume at a position: where the binlog dump must start, and which
// of the transactions in it were already read.
type resumePlan struct {
	request   event.Position // start of the dump: file and offset, or GTIDs if File is ""
	catchUp   *catchUp       // recognises already-read transactions; nil if there are none
	mayRewind bool           // the dump may start before the resume position
	verify    event.Position // position to check against the server's binlog; may be zero
	// abandoned is set if the server lacks the requested file and offset, so that the dump
	// falls back to GTIDs.
	abandoned *abandonedOffset
}

// planResume chooses where the binlog dump must start in order to resume at the given position.
// A prepared XA branch must be read again if its rows are no longer buffered.
//
// On MySQL with GTIDs, the request omits those branches from its GTID set, so the server
// resends no other old transactions. Other servers resend everything from the first such
// branch, and the reader skips the transactions that it has already read.
func planResume(start event.Position, h *xaBuffer) (resumePlan, error) {
	missing := h.missingBranches(start.Prepared)
	switch {
	case len(missing) == 0:
		return planPlain(start)
	case start.Flavor == event.MariaDB && start.GTIDs != nil:
		return planMaria(start, missing)
	case start.GTIDs != nil && !slices.ContainsFunc(missing, func(b event.Branch) bool { return b.GTID == "" }):
		return planMySQL(start, missing)
	case missing[0].Offset < 1<<32:
		// This dump can be requested only by file and offset, so verify only those and not the
		// GTIDs.
		end := event.Position{Flavor: start.Flavor, File: start.File, Offset: start.Offset}
		return resumePlan{request: branchPosition(missing[0]), catchUp: newCatchUp(start, missing), mayRewind: true, verify: end}, nil
	}
	return resumePlan{}, offsetTooLargeError(branchPosition(missing[0]))
}

// planPlain chooses where the dump starts if no XA branch must be read again. It prefers the
// file and offset to GTIDs, which saves the server a scan of the file. Positions still include
// GTIDs, because the reader maintains the executed set itself.
func planPlain(start event.Position) (resumePlan, error) {
	switch {
	case start.File != "" && start.Offset < 1<<32:
		return resumePlan{request: event.Position{File: start.File, Offset: start.Offset}, verify: start}, nil
	case start.GTIDs == nil:
		return resumePlan{}, offsetTooLargeError(start)
	}
	return resumePlan{request: event.Position{GTIDs: start.GTIDs}, mayRewind: true}, nil
}

func planMySQL(start event.Position, missing []event.Branch) (resumePlan, error) {
	request, err := position.Needed(event.Position{GTIDs: start.GTIDs, Prepared: missing})
	return resumePlan{request: request, catchUp: &catchUp{missing: missing, reached: true}, mayRewind: true}, err
}

// planMaria chooses where a MariaDB dump starts so that the missing XA branches are read again.
// If the server is unchanged, the dump starts at the file and offset of the earliest branch.
// After a failover, it starts at the GTID position just before that branch. That position
// precedes all the other branches too, in every replication domain.
func planMaria(start event.Position, missing []event.Branch) (resumePlan, error) {
	if start.File != "" && missing[0].Offset < 1<<32 && !slices.ContainsFunc(missing, func(b event.Branch) bool { return b.Offset == 0 }) {
		return resumePlan{request: branchPosition(missing[0]), catchUp: newCatchUp(start, missing), mayRewind: true, verify: start}, nil
	}
	end, err := gtid.ParseMariaDBSet(start.GTIDs.String())
	if err != nil {
		return resumePlan{}, err
	}
	before, err := gtid.ParseMariaDBSet(missing[0].Before)
	if err != nil {
		return resumePlan{}, err
	}
	replay := &catchUp{missing: missing, reached: true, behind: unreachedGTIDs(before, end)}
	return resumePlan{request: event.Position{GTIDs: before}, catchUp: replay, mayRewind: true}, nil
}

// unreachedGTIDs returns catchUp.behind for a stream that begins at first.
func unreachedGTIDs(first, read gtid.MariaDBSet) map[uint32]gtid.MariaDB {
	behind := map[uint32]gtid.MariaDB{}
	for _, g := range read {
		if !slices.Contains(first, g) {
			behind[g.Domain] = g
		}
	}
	return behind
}

func branchPosition(b event.Branch) event.Position {
	return event.Position{File: b.File, Offset: b.Offset}
}

func offsetTooLargeError(p event.Position) error {
	return fmt.Errorf("position %s lies past 4 GiB and the server has no GTIDs: rotate the binlog (FLUSH BINARY LOGS) and set max_binlog_size to 1G", p)
}

// missingBranches returns the prepared branches that have rows but are not buffered.
func (h *xaBuffer) missingBranches(prepared []event.Branch) []event.Branch {
	var out []event.Branch
	for _, b := range prepared {
		if hasRows(b) && h.branches[xid(b.XID)] == nil {
			out = append(out, b)
		}
	}
	return out
}

// hasRows reports whether b is known to contain rows of captured tables.
func hasRows(b event.Branch) bool { return b.File != "" }

// purgeAdvice returns the recovery instructions for a purged binlog.
func (r resumePlan) purgeAdvice() string {
	if r.catchUp == nil {
		return purgedAdvice
	}
	b := r.catchUp.missing[0]
	return fmt.Sprintf("it contains the prepared XA branch %s (%s:%d, GTID %s), so %s", b.XID, b.File, b.Offset, b.GTID, purgedAdvice)
}

// groupAction selects how the reader handles an event group: a transaction or standalone
// statement.
type groupAction uint8

const (
	actionYield  groupAction = iota // emit the transaction, which is new
	actionSkip                      // skip the transaction, which was already read
	actionReread                    // buffer the rows of an already-read XA branch again
)

// catchUp distinguishes already-read transactions from new ones, in a dump that starts before
// the resume position to reread prepared XA branches.
type catchUp struct {
	missing []event.Branch // XA branches that have not been reread yet
	until   event.Position // file and offset at which new transactions begin, if known
	// reached is true once the stream is at or past the file and offset of the resume position.
	// It is always true in a dump requested by GTIDs.
	reached bool
	// behind maps a MariaDB replication domain to the last GTID read before the resume. The
	// entry is removed when the stream reaches that GTID.
	behind map[uint32]gtid.MariaDB
}

func newCatchUp(start event.Position, missing []event.Branch) *catchUp {
	return &catchUp{missing: missing, until: start}
}

// chooseAction decides whether to emit, skip or reread the transaction that begins at the given
// binlog file and offset.
func (c *catchUp) chooseAction(file string, pos uint64, id gtid.ID) (groupAction, error) {
	c.advanceTo(file, pos)
	action := actionYield
	if !c.reached {
		action = actionSkip
	}
	if g, ok := id.(gtid.MariaDB); ok && c.behind != nil {
		known, err := c.wasRead(g)
		if err != nil {
			return action, err
		}
		if known {
			action = actionSkip
		}
	}
	if c.indexMissing(file, pos, id) >= 0 {
		return actionReread, nil
	}
	passedAllDomains := c.behind != nil && len(c.behind) == 0
	followsAllBranches := action == actionYield && (c.until.File != "" || passedAllDomains)
	if followsAllBranches && len(c.missing) > 0 {
		return action, fmt.Errorf("XA branch %s, prepared at %s:%d: %w", c.missing[0].XID, c.missing[0].File, c.missing[0].Offset, ErrBranchLost)
	}
	return action, nil
}

// wasRead reports whether the MariaDB transaction g was read before the resume.
func (c *catchUp) wasRead(g gtid.MariaDB) (bool, error) {
	last, behind := c.behind[g.Domain]
	switch {
	case !behind:
		return false, nil
	case g == last:
		delete(c.behind, g.Domain)
	case g.Server == last.Server && g.Seq > last.Seq:
		return false, fmt.Errorf("the server does not have GTID %s, which the connector has already read", last)
	}
	return true, nil
}

// advanceTo marks the resume position (c.until) as reached if the given binlog file and offset
// are at or past it.
func (c *catchUp) advanceTo(file string, pos uint64) {
	c.reached = c.reached || (file == c.until.File && pos >= c.until.Offset)
}

// finishFile handles the end of a binlog file. If the resume position (c.until) is in that
// file, finishFile marks the position as reached.
func (c *catchUp) finishFile(file string) { c.reached = c.reached || file == c.until.File }

// indexMissing returns the index in c.missing of the XA branch that the given transaction
// prepares, or -1.
func (c *catchUp) indexMissing(file string, pos uint64, id gtid.ID) int {
	return slices.IndexFunc(c.missing, func(b event.Branch) bool {
		if b.GTID != "" {
			return id != nil && id.String() == b.GTID
		}
		return b.File == file && b.Offset == pos
	})
}

// markFound records that XA branch x has been read again, by removing it from c.missing.
func (c *catchUp) markFound(txn *event.Txn, x xid) error {
	i := slices.IndexFunc(c.missing, func(b event.Branch) bool { return b.XID == string(x) })
	if i < 0 {
		return fmt.Errorf("transaction %s prepares XA branch %s, but prepared a different branch when first read: %w", txn.ID(), x, ErrBranchLost)
	}
	c.missing = slices.Delete(slices.Clone(c.missing), i, i+1)
	return nil
}

// done reports whether all remaining transactions in the stream are new.
func (c *catchUp) done() bool { return c.reached && len(c.missing) == 0 && len(c.behind) == 0 }
