package ddlfuzz_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/sqlgen"
)

// How many sequences run on each server, and how many failures end a run.
const (
	fewSequences  = 15
	allSequences  = 2000
	enoughFailed  = 12
	shortenFor    = 40 * time.Second
	shortenAtMost = 3
)

// TestSequences runs random sequences; the package's doc says what they prove.
func TestSequences(t *testing.T) {
	seed := daemontest.Seed(t)
	versions := []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011}
	if daemontest.Everything() {
		versions = append(versions, mysqltest.MariaDB118)
	}
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			n := fewSequences
			if daemontest.Everything() {
				n = allSequences
			}
			b := newBench(t, v)
			failed := 0
			for i := range n {
				if !b.sequence(t, seed+uint64(i), failed < shortenAtMost) {
					failed++
				}
				if d, ok := t.Deadline(); ok && time.Now().Add(time.Minute).After(d) {
					t.Errorf("the time is over; the other %d are left out", n-i-1)
					break
				}
				if failed == enoughFailed {
					t.Errorf("%d sequences failed; the other %d are left out", failed, n-i-1)
					break
				}
			}
			t.Logf("%s: %d sequences, %d failed; DDL: %d accepted, %d refused; changes of rows: %d accepted, %d refused, %d rows decoded; the server went down %d times",
				v, b.sequences, failed, b.accepted[false], b.refused[false], b.accepted[true], b.refused[true], b.rows, b.crashes)
			b.logRefusals(t)
		})
	}
}

// source gives the next batch for a state; false at the end.
type source func(*sqlgen.State) (sqlgen.Batch, bool)

// generated is a source of new batches: each DDL alone, and changes of rows
// behind what belongs together.
func generated(g *sqlgen.Generator) source {
	queue, steps, rows := g.Prologue(), 6+g.Rand.IntN(8), false
	return func(st *sqlgen.State) (sqlgen.Batch, bool) {
		for {
			switch {
			case len(queue) > 0:
				s := queue[0]
				queue, rows = queue[1:], true
				return sqlgen.Batch{Stmts: []sqlgen.Statement{s}}, true
			case rows:
				rows = false
				return sqlgen.Batch{Rows: true, Stmts: g.ChangeRows(st)}, true
			case steps == 0:
				return sqlgen.Batch{}, false
			}
			steps--
			queue = g.Next(st)
		}
	}
}

// replayed is a source of batches that are there already.
func replayed(list []sqlgen.Batch) source {
	return func(*sqlgen.State) (sqlgen.Batch, bool) {
		if len(list) == 0 {
			return sqlgen.Batch{}, false
		}
		b := list[0]
		list = list[1:]
		return b, true
	}
}

// sequence runs one sequence and reports whether all was equal.
func (b *bench) sequence(t *testing.T, seed uint64, shorten bool) bool {
	t.Helper()
	b.sequences++
	list, err := b.play(t, generated(sqlgen.New(seed, b.in.maria)))
	if err == nil {
		return true
	}
	var broken serverError
	switch {
	case b.db.PingContext(t.Context()) != nil:
		t.Logf("CDCD_SEED=%d: the server went down: %v\n%s", seed, err, script(list[len(list)-1:]))
		b.crashes++
		b.revive(t)
		b.restart(t)
		return true
	case errors.As(err, &broken):
		t.Fatalf("CDCD_SEED=%d: %v\n%s", seed, err, script(list))
	}
	b.restart(t)
	if shorten {
		list, err = b.shortened(t, list, err)
	}
	t.Errorf("CDCD_SEED=%d: %v\n%s", seed, err, script(list))
	return false
}

// shortened leaves out batches for as long as the rest fails.
func (b *bench) shortened(t *testing.T, list []sqlgen.Batch, err error) ([]sqlgen.Batch, error) {
	t.Helper()
	b.again = true
	defer func() { b.again = false }()
	end := time.Now().Add(shortenFor)
	for i := len(list) - 2; i >= 0 && time.Now().Before(end); i-- {
		without := slices.Concat(list[:i], list[i+1:])
		played, again := b.play(t, replayed(without))
		if again != nil {
			b.restart(t)
			list, err = played, again
			i = min(i, len(list)-1)
		}
	}
	return list, err
}

// script is what a user types to see the failure.
func script(list []sqlgen.Batch) string {
	var out strings.Builder
	use, settings := "", ""
	for _, b := range list {
		for _, s := range b.Stmts {
			if s.Use != "" && s.Use != use {
				use = s.Use
				fmt.Fprintf(&out, "USE %s;\n", sqlgen.Quote(use))
			}
			if s.Settings != settings {
				settings = s.Settings
				fmt.Fprintf(&out, "SET SESSION %s;\n", settings)
			}
			fmt.Fprintf(&out, "%s;\n", s.Text)
		}
	}
	return out.String()
}
