package bank

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
)

// clerk is a worker that runs transactions sequentially.
type clerk struct {
	*Bank
	pending
	number int
	rng    *rand.Rand
}

func (c *clerk) run(ctx context.Context) error {
	tick := time.NewTicker(c.Pace)
	defer tick.Stop()
	for ctx.Err() == nil {
		// Ignore cancellation, because the outcome of the transaction must be known.
		if err := c.runTransaction(context.WithoutCancel(ctx)); err != nil {
			return fmt.Errorf("clerk %d: %w", c.number, err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return nil
}

// runTransaction runs one random transaction, and commits it or rolls it back.
func (c *clerk) runTransaction(ctx context.Context) error {
	stmts, rows := c.buildStatements(c.next)
	if c.rng.IntN(12) == 0 {
		_, err := classifyOutcome(c.exec(ctx, "BEGIN;"+stmts+"ROLLBACK"))
		return err
	}
	committed, err := c.wasCommitted(ctx, c.exec(ctx, "BEGIN;"+stmts+"COMMIT"))
	if committed {
		c.recordCommit()
		c.entries.Add(1)
		c.rows.Add(int64(rows))
	}
	return err
}

// commitLedgerEntry commits a transaction that only inserts a ledger entry.
func (c *clerk) commitLedgerEntry(ctx context.Context) error {
	err := c.exec(ctx, fmt.Sprintf("INSERT INTO %s.ledger VALUES (%d,%d)", c.db, c.next, c.number))
	if err == nil {
		c.recordCommit()
		c.entries.Add(1)
	}
	return err
}

type txnOutcome int

const (
	outcomeCommitted txnOutcome = iota
	outcomeRolledBack
	outcomeUnknown // the server became unavailable
)

// classifyOutcome derives a transaction's outcome from the error of its COMMIT. A deadlock, a
// lost connection and a server shutdown are expected. Any other error is returned.
func classifyOutcome(err error) (txnOutcome, error) {
	var serverErr *mysql.MySQLError
	switch {
	case err == nil:
		return outcomeCommitted, nil
	case !errors.As(err, &serverErr):
		return outcomeUnknown, nil
	case serverErr.Number == 1213: // deadlock
		return outcomeRolledBack, nil
	case serverErr.Number == 1053 || serverErr.Number == 1317 || serverErr.Number == 4031: // errors during a server shutdown
		return outcomeUnknown, nil
	}
	return outcomeRolledBack, err
}

// outageTimeout is how long the server may be unavailable.
const outageTimeout = 2 * time.Minute

// wasCommitted reports whether the worker's current transaction was committed, given the error
// of its COMMIT. If the server became unavailable, it waits for the server and looks for the
// transaction's row in the ledger table.
func (c *clerk) wasCommitted(ctx context.Context, err error) (bool, error) {
	state, failed := classifyOutcome(err)
	if state != outcomeUnknown {
		return state == outcomeCommitted, failed
	}
	ctx, cancel := context.WithTimeout(ctx, outageTimeout)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		var n int
		queryErr := c.sql.QueryRowContext(ctx, fmt.Sprintf("SELECT COUNT(*) FROM %s.ledger WHERE id=%d FOR UPDATE", c.db, c.next)).Scan(&n)
		if queryErr == nil {
			return n > 0, nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return false, errors.Join(err, queryErr)
		}
	}
}

// buildStatements returns the SQL of one random transaction and the approximate number of rows
// that it changes. The last statement inserts id into the ledger table.
func (c *clerk) buildStatements(id int) (stmts string, rows int) {
	var s strings.Builder
	if c.rng.IntN(2) == 0 {
		rows += c.writeCounterUpdates(&s)
	}
	rows += c.writeTransfer(&s)
	if c.rng.IntN(2) == 0 {
		rows += c.writeWideChange(&s)
	}
	if c.rng.IntN(8) == 0 {
		s.WriteString("SAVEPOINT s;")
		c.writeCounterUpdates(&s)
		c.writeNotes(&s, id, 1+c.rng.IntN(4))
		s.WriteString("ROLLBACK TO s;")
	}
	if c.Huge > 0 && c.rng.IntN(3000) == 0 {
		rows += c.writeNotes(&s, id, c.Huge/2+c.rng.IntN(c.Huge))
	}
	switch c.rng.IntN(40) {
	case 0:
		rows += c.writeNotes(&s, id, 1+c.rng.IntN(c.Big))
	case 1:
		fmt.Fprintf(&s, "DELETE FROM %s.note WHERE entry < %d ORDER BY entry, line LIMIT 50;", c.db, id-1000)
	default:
		rows += c.writeNotes(&s, id, c.rng.IntN(4))
	}
	fmt.Fprintf(&s, "INSERT INTO %s.ledger VALUES (%d,%d);", c.db, id, c.number)
	return s.String(), rows + 1
}

// writeTransfer moves money between accounts. It updates them in ID order to make deadlocks
// rare.
func (c *clerk) writeTransfer(s *strings.Builder) int {
	ids := c.rng.Perm(accounts)[:2+c.rng.IntN(3)]
	slices.Sort(ids)
	amount := 1 + c.rng.IntN(50)
	for i, id := range ids {
		move := amount
		if i == 0 {
			move = -amount * (len(ids) - 1)
		}
		fmt.Fprintf(s, "UPDATE %s.account SET balance=balance+(%d) WHERE id=%d;", c.db, move, id)
	}
	return len(ids)
}

func (c *clerk) writeCounterUpdates(s *strings.Builder) int {
	ids := c.rng.Perm(counters)[:1+c.rng.IntN(6)]
	slices.Sort(ids)
	for _, id := range ids {
		fmt.Fprintf(s, "UPDATE %s.counter SET n=n+1,note='%s' WHERE id=%d;", c.db, strings.Repeat("c", c.rng.IntN(100)), id)
	}
	return len(ids)
}

func (c *clerk) writeNotes(s *strings.Builder, id, n int) int {
	for i := range n {
		if i == 0 {
			fmt.Fprintf(s, "INSERT INTO %s.note VALUES ", c.db)
		} else {
			s.WriteString(",")
		}
		fmt.Fprintf(s, "(%d,%d,'%s')", id, i, strings.Repeat("n", c.rng.IntN(60)))
	}
	if n > 0 {
		s.WriteString(";")
	}
	return n
}
