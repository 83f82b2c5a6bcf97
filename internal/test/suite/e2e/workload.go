package e2e

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cdcd/retry"
)

// workload changes rows at random, in a way that lets a consumer detect missing and reordered
// changes. Each insert or update increments the key's version, and a reinserted row continues
// from the version at which it was deleted.
type workload struct {
	db          *sql.DB
	tables      []*history
	hasSnapshot bool // some rows arrive only through a snapshot
}

// history tracks the changes made to one table. Each table is changed by a single goroutine.
type history struct {
	name    string
	rng     *rand.Rand
	version []int  // current version of each key
	present []bool // whether the key has a row
}

// newWorkload creates the database and its tables.
func newWorkload(t *testing.T, db *sql.DB, tables, keys int, seed uint64) *workload {
	t.Helper()
	w := &workload{db: db}
	for _, stmt := range []string{"DROP DATABASE IF EXISTS load_db", "CREATE DATABASE load_db"} {
		mustExec(t, db, stmt)
	}
	for i := range tables {
		h := &history{
			name: fmt.Sprintf("t%d", i), rng: rand.New(rand.NewPCG(seed, uint64(i))),
			version: make([]int, keys), present: make([]bool, keys),
		}
		mustExec(t, db, fmt.Sprintf("CREATE TABLE load_db.%s (id BIGINT PRIMARY KEY, version INT NOT NULL, note VARCHAR(60))", h.name))
		w.tables = append(w.tables, h)
	}
	return w
}

func mustExec(t *testing.T, db *sql.DB, stmt string) {
	t.Helper()
	if _, err := db.ExecContext(t.Context(), stmt); err != nil {
		t.Fatalf("%.80s: %v", stmt, err)
	}
}

// Pass these to workload.run to make changes until the context is cancelled. pace is the pause
// after each transaction: tests need continuous activity rather than volume.
const (
	endless = math.MaxInt
	pace    = 10 * time.Millisecond
)

// run makes the given number of changes to each table, in transactions of 1 to 60 changes with
// a pause after each. It stops early if ctx ends.
func (w *workload) run(ctx context.Context, changes int, rest time.Duration) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, h := range w.tables {
		g.Go(func() error {
			for left := changes; left > 0 && ctx.Err() == nil; pause(ctx, rest) {
				n := min(left, 1+h.rng.IntN(60))
				if err := h.runTransaction(ctx, w.db, n); err != nil {
					return err
				}
				left -= n
			}
			return nil
		})
	}
	return g.Wait()
}

// pause waits for d or until ctx ends. It sets the time of a fault, or the gap between the
// transactions of a workload. Unlike a ticker, that gap leaves CPU time for the daemon even if
// the transactions are slow.
func pause(ctx context.Context, d time.Duration) {
	_ = retry.Sleep(ctx, d) //nolint:forbidigo // the duration is the test's input
}

// runTransaction commits n changes. It ignores cancellation, because after an interrupted
// COMMIT the row versions in h might not match the table.
func (h *history) runTransaction(ctx context.Context, db *sql.DB, n int) error {
	var stmts strings.Builder
	stmts.WriteString("BEGIN;")
	for range n {
		h.writeChange(&stmts)
	}
	stmts.WriteString("COMMIT")
	_, err := db.ExecContext(context.WithoutCancel(ctx), stmts.String())
	return err
}

func (h *history) writeChange(stmts *strings.Builder) {
	key := h.rng.IntN(len(h.version))
	h.version[key]++
	v, note := h.version[key], strings.Repeat("n", h.rng.IntN(60))
	switch {
	case !h.present[key]:
		fmt.Fprintf(stmts, "INSERT INTO load_db.%s VALUES (%d,%d,'%s');", h.name, key, v, note)
	case h.rng.IntN(5) == 0:
		// Undo the increment: a delete event contains the row's existing version.
		h.version[key]--
		fmt.Fprintf(stmts, "DELETE FROM load_db.%s WHERE id=%d;", h.name, key)
	default:
		fmt.Fprintf(stmts, "UPDATE load_db.%s SET version=%d,note='%s' WHERE id=%d;", h.name, v, note, key)
		return
	}
	h.present[key] = !h.present[key]
}
