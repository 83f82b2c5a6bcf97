package rewind

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// step is a DDL statement and the row changes up to the next one. A step without a statement
// begins at the start of the binlog and at the new position.
type step struct {
	ddl      schema.DDL
	read     bool // the statement precedes the position of the known definitions
	replayed bool // the step follows the new position
	undone   bool // the statement's entries were removed from the history
	rows     map[schema.ID]bool
}

// maxStepBytes limits the memory for the steps of a search, which may run inside a node.
const maxStepBytes = 64 << 20

// Approximate sizes of a step without its statement, and of an entry of step.rows.
const (
	stepBytes  = 512
	tableBytes = 64
)

// search collects the start position, DDL and XA branches in one pass over the binlog.
type search struct {
	Request
	result   Result
	archived bool               // only the archive has result.Position
	target   binlog.ExecutedSet // the transactions before Request.Position
	read     binlog.ExecutedSet
	first    event.Position // the start of the binlog
	newest   time.Time
	steps    []step
	bytes    int // the approximate size of steps
	// incomplete is set if steps lacks a statement that the connector has not read.
	incomplete bool
	// unseen holds the XIDs of branches that are known to have been prepared, but have not
	// appeared in the binlog.
	unseen map[string]bool
	// branches maps the XID of each prepared branch to the captured tables that it changes.
	branches map[string][]schema.ID
}

func newSearch(r Request, prepared []string) (*search, error) {
	read, err := binlog.NewCover(r.Read)
	target, targetErr := binlog.NewCover(r.Position)
	s := &search{Request: r, read: read, target: target, unseen: map[string]bool{}, branches: map[string][]schema.ID{}}
	s.addStep(schema.DDL{}, false)
	for _, xid := range prepared {
		s.unseen[xid] = true
	}
	return s, errors.Join(err, targetErr)
}

func (s *search) isFound() bool { return s.result.Transaction != "" }

func (s *search) addStep(d schema.DDL, read bool) {
	s.bytes += stepBytes + len(d.Statement)
	s.steps = append(s.steps, step{ddl: d, read: read, replayed: s.isFound(), rows: map[schema.ID]bool{}})
}

func (s *search) visit(g *binlog.Group) error {
	if s.first.IsZero() {
		s.first = g.Before
		s.first.Offset = 0
	}
	switch {
	case s.isFound():
	case !s.Position.IsZero():
		if err := s.comparePosition(g); err != nil {
			return err
		}
	case g.Prepares == "" && !g.RollsBack:
		s.compareTime(g)
	}
	for _, d := range g.DDL {
		if !schema.TouchesAny(d, s.Binlog.Flavor.Dialect()) && !schema.EffectsOf(d, s.Binlog.Flavor.Dialect()).Rebuilds {
			continue
		}
		read, err := s.read.HasTxn(g.Txn)
		if err != nil {
			return err
		}
		s.addStep(d, read)
	}
	s.recordRows(g.Tables)
	return errors.Join(s.trackBranch(g), s.limitSteps())
}

// limitSteps discards the oldest steps to stay within maxStepBytes. It fails if the proof needs them.
func (s *search) limitSteps() error {
	for s.bytes > maxStepBytes && len(s.steps) > 1 {
		oldest := s.steps[0]
		if oldest.replayed {
			return refusef("cannot prove the table definitions of that time: too many DDL statements follow it; choose a later time")
		}
		if !oldest.read && oldest.ddl.Statement != "" {
			s.incomplete = true
		}
		s.bytes -= stepBytes + len(oldest.ddl.Statement) + tableBytes*len(oldest.rows)
		s.steps[0], s.steps = step{}, s.steps[1:]
	}
	return nil
}

func (s *search) recordRows(tables []schema.ID) {
	rows := s.steps[len(s.steps)-1].rows
	for _, id := range tables {
		if !rows[id] {
			rows[id] = true
			s.bytes += tableBytes
		}
	}
}

// compareTime selects g if it may have committed at or after the requested time.
func (s *search) compareTime(g *binlog.Group) {
	if g.Committed.After(s.newest) {
		s.newest = g.Committed
	}
	if !g.Committed.Before(s.Time.Truncate(g.Precision)) {
		s.selectGroup(g)
	}
}

// comparePosition selects g if it is the first group after the requested position.
func (s *search) comparePosition(g *binlog.Group) error {
	if before, err := s.target.HasTxn(g.Txn); before || err != nil {
		return err
	}
	if passed, err := s.target.PassedBy(g.Before); !passed {
		return cmp.Or(err, refusef("the GTID set lacks %s, but contains later transactions; use a set without gaps", g.Txn.ID()))
	}
	s.newest = g.Committed
	s.selectGroup(g)
	return nil
}

func (s *search) selectGroup(g *binlog.Group) {
	s.result, s.archived = Result{Position: g.Before, Transaction: g.Txn.ID(), Committed: g.Committed}, g.Archived
	s.addStep(schema.DDL{}, false)
	for _, tables := range s.branches {
		s.recordRows(tables)
	}
}

func (s *search) trackBranch(g *binlog.Group) error {
	switch {
	case g.Prepares != "":
		delete(s.unseen, g.Prepares)
		s.branches[g.Prepares] = slices.Clone(g.Tables)
	case g.Resolves != "":
		if _, known := s.branches[g.Resolves]; !known && s.isFound() && !g.RollsBack {
			return s.reportMissingBranch(g.Resolves)
		}
		delete(s.unseen, g.Resolves)
		delete(s.branches, g.Resolves)
	}
	return nil
}

// finish returns an error unless the search found a position and, for a time, all its XA branches.
func (s *search) finish() error {
	end := s.result.End
	switch {
	case !s.isFound() && !s.Position.IsZero():
		return refusef("no transaction follows it")
	case s.newest.IsZero():
		return refusef("the binlog contains no transaction; to start at its end, reset to %s:%d", end.File, end.Offset)
	case !s.isFound():
		return refusef("no transaction committed at or after %s; the latest commit time is %s. To start at the end of the binlog, reset to %s:%d",
			formatTime(s.Time), formatTime(s.newest), end.File, end.Offset)
	case len(s.unseen) > 0:
		return s.reportMissingBranch(slices.Min(slices.Collect(maps.Keys(s.unseen))))
	}
	return nil
}

// reportMissingBranch handles an XA branch whose XA PREPARE precedes the search. It refuses only a time:
// a reset to a position proceeds after a refusal, and would lose the table definitions too.
func (s *search) reportMissingBranch(xid string) error {
	if !s.Position.IsZero() {
		s.result.OmitsBranches = true
		return nil
	}
	return refusef("XA branch %s was prepared at that time, and the binlog no longer contains its rows; choose a time after its XA COMMIT", xid)
}

// listPrepared returns the XIDs of the server's prepared XA branches. If the account lacks
// XA_RECOVER_ADMIN, it returns those of the connector's position, which may be resolved by now.
func listPrepared(ctx context.Context, srv *source.Server, read event.Position) (xids []string, err error) {
	rows, err := srv.Query(ctx, "XA RECOVER")
	if source.HasCode(err, mysql.ER_XAER_RMERR, mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR) {
		for _, b := range read.Prepared {
			xids = append(xids, b.XID)
		}
		return xids, nil
	}
	for _, row := range rows {
		malformed := errors.New("cannot parse the result of XA RECOVER; bypass any SQL proxy, or report a bug")
		if len(row) < 4 {
			return nil, malformed
		}
		format, err1 := strconv.ParseInt(row[0].String, 10, 64)
		length, err2 := strconv.ParseUint(row[1].String, 10, 8)
		data := row[3].String
		if err1 != nil || err2 != nil || int(length) > len(data) {
			return nil, malformed
		}
		xids = append(xids, fmt.Sprintf("X'%x',X'%x',%d", data[:length], data[length:], uint32(format)))
	}
	return xids, err
}
