package bank

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	accounts = 100
	counters = 300
	clerks   = 3 // concurrent workers that contend for rows
)

// Bank is a test workload of money transfers and other writes in one database. Its methods may
// be called concurrently.
type Bank struct {
	// Set these fields before Run:
	//   - Big is the maximum row count of a large transaction.
	//   - Huge is the average row count of a rare, very large transaction, or 0 for none.
	//   - Pace is the interval between one worker's transactions.
	//   - Beside is the database in which uncaptured tables are created and dropped. If it is
	//     "", no DDL runs at all.
	Big    int
	Huge   int
	Pace   time.Duration
	Beside string

	sql     *sql.DB
	db      string
	clerks  [clerks]*clerk
	entries atomic.Int64 // rows in the ledger table, one per transaction
	rows    atomic.Int64 // approximate number of committed row changes
	altered atomic.Int64 // DDL statements executed
}

// Tables returns the names of the captured tables.
func Tables() []string { return []string{"ledger", "account", "counter", "note", "wide", "drift"} }

// Open creates the tables in an empty database.
func Open(ctx context.Context, db *sql.DB, name string) (*Bank, error) {
	b := &Bank{sql: db, db: name, Big: 200, Pace: 4 * time.Millisecond}
	for i := range b.clerks {
		b.clerks[i] = &clerk{Bank: b, number: i, pending: pending{next: i + 1}}
	}
	for _, table := range []string{
		"ledger (id INT PRIMARY KEY, clerk INT NOT NULL)",
		"account (id INT PRIMARY KEY, balance BIGINT NOT NULL)",
		"counter (id INT PRIMARY KEY, n BIGINT NOT NULL, note VARCHAR(200))",
		"note (entry INT NOT NULL, line INT NOT NULL, note VARCHAR(200))",
		"wide (id INT PRIMARY KEY" + wideColumns() + ") CHARACTER SET utf8mb4",
		"drift (id INT PRIMARY KEY, n INT, note VARCHAR(100))",
	} {
		if _, err := db.ExecContext(ctx, "CREATE TABLE "+name+"."+table); err != nil {
			return nil, fmt.Errorf("%.40s: %w", table, err)
		}
	}
	return b, nil
}

// MoveTo selects another server, which must have the same data. Do not call it during Run.
func (b *Bank) MoveTo(db *sql.DB) { b.sql = db }

// Fill inserts the accounts and counters. These are the first captured changes.
func (b *Bank) Fill(ctx context.Context) error {
	var s strings.Builder
	fmt.Fprintf(&s, "INSERT INTO %s.account VALUES (0,1000)", b.db)
	for i := 1; i < accounts; i++ {
		fmt.Fprintf(&s, ",(%d,1000)", i)
	}
	fmt.Fprintf(&s, ";INSERT INTO %s.counter VALUES (0,0,'')", b.db)
	for i := 1; i < counters; i++ {
		fmt.Fprintf(&s, ",(%d,0,'')", i)
	}
	_, err := b.sql.ExecContext(ctx, s.String())
	return err
}

// Run runs all workers until ctx ends, and returns the first worker error. If there is none, it
// inserts one more row into the ledger table, so that this row is the workload's last change.
func (b *Bank) Run(ctx context.Context, seed uint64) error {
	var g errgroup.Group
	for i, c := range b.clerks {
		c.rng = rand.New(rand.NewPCG(seed, uint64(i)))
		g.Go(func() error { return c.run(ctx) })
	}
	if b.Beside != "" {
		s := &ddlWorker{Bank: b, rng: rand.New(rand.NewPCG(seed, clerks))}
		g.Go(func() error { return s.run(ctx) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return b.clerks[0].commitLedgerEntry(context.WithoutCancel(ctx))
}

// Entries returns the number of committed transactions, which is the row count of ledger.
func (b *Bank) Entries() int { return int(b.entries.Load()) }

// Rows returns the approximate number of committed row changes.
func (b *Bank) Rows() int { return int(b.rows.Load()) }

// Altered returns how many times a table has been created, altered or dropped.
func (b *Bank) Altered() int { return int(b.altered.Load()) }

// Upcoming returns the ID of a row that will soon be inserted into the ledger table, by a
// transaction that has not started yet.
func (b *Bank) Upcoming() int {
	c := b.clerks[0]
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.next + clerks
}

// Lag returns the age of the oldest committed row of the ledger table that has not reached
// Kafka, or 0 if all have. The callback reports whether a row has reached Kafka; once it
// returns true, that row is not checked again.
func (b *Bank) Lag(arrived func(id int) bool) time.Duration {
	var oldest time.Time
	for _, c := range b.clerks {
		if at := c.oldestCommitTime(arrived); !at.IsZero() && (oldest.IsZero() || at.Before(oldest)) {
			oldest = at
		}
	}
	if oldest.IsZero() {
		return 0
	}
	return time.Since(oldest) //nolint:forbidigo // the lag is a measurement
}

// Sum returns an error if the sum of all balances has changed.
func (b *Bank) Sum(ctx context.Context) error {
	var sum int
	err := b.sql.QueryRowContext(ctx, "SELECT SUM(balance) FROM "+b.db+".account").Scan(&sum)
	if err == nil && sum != 1000*accounts {
		err = fmt.Errorf("the balances add up to %d", sum)
	}
	return err
}

// exec runs statements on one connection, and rolls back if they fail.
func (b *Bank) exec(ctx context.Context, stmts string) error {
	conn, err := b.sql.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err = conn.ExecContext(ctx, stmts); err != nil {
		_, rollback := conn.ExecContext(ctx, "ROLLBACK")
		return errors.Join(err, rollback)
	}
	return nil
}

// pending lists the rows that one worker has committed to the ledger table and that have not
// been seen in Kafka yet, in ID order.
type pending struct {
	mu   sync.Mutex // guards the fields below
	next int        // ID of the worker's next row in the ledger table
	list []entry
}

type entry struct {
	id        int
	committed time.Time
}

// recordCommit records that the worker has just committed ledger row p.next to the database,
// and advances p.next to the worker's next row ID.
func (p *pending) recordCommit() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.list = append(p.list, entry{p.next, time.Now()})
	p.next += clerks
}

// oldestCommitTime returns the commit time of the first row that has not reached Kafka, or the
// zero time if all have.
func (p *pending) oldestCommitTime(arrived func(id int) bool) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.list) > 0 && arrived(p.list[0].id) {
		p.list = p.list[1:]
	}
	if len(p.list) == 0 {
		return time.Time{}
	}
	return p.list[0].committed
}
