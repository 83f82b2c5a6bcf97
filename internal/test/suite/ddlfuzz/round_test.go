package ddlfuzz_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/sqlgen"
)

const (
	fewStatements   = 500
	allStatements   = 200_000
	sequencesPerRun = 20
	formsPerPhase   = 12
)

// TestRound compares the records of a lagging connector with SELECT; see the package comment.
func TestRound(t *testing.T) {
	sqlgen.RegisterFiles()
	versions, statements, seed := []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011}, fewStatements, uint64(daemontest.Setting(t, "CDCD_SEED", 1))
	if n := daemontest.Setting(t, "CDCD_STATEMENTS", 0); n > 0 || daemontest.Everything() {
		versions, statements, seed = append(versions, mysqltest.MariaDB118), allStatements, daemontest.Seed(t)
		if n > 0 {
			statements = n
		}
	}
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			newRound(t, v).runAll(seed, statements)
		})
	}
}

// round is a server, a broker and a daemon.
type round struct {
	*bench
	t      *testing.T
	kafka  *kafkatest.Cluster
	daemon *daemontest.Daemon
	oracle oracle
	runs   int
	failed int
	limits map[string]int // how many sequences ended at each documented limit
}

func newRound(t *testing.T, v mysqltest.Version) *round {
	t.Helper()
	r := &round{t: t, kafka: kafkatest.Fake(t), limits: map[string]int{}, oracle: oracle{omitsGenerated: v == mysqltest.MariaDB118}}
	r.daemon = daemontest.New(t, daemontest.Config{Kafka: r.kafka.Bootstrap()})
	r.daemon.Start()
	r.bench = startServer(t, v, mysqltest.Flags("--local-infile=ON"))
	r.in.versioned = true
	r.daemon.Ready()
	return r
}

// trial is one sequence of a round, with the table contents after each phase.
type trial struct {
	seed      uint64
	generator *sqlgen.Generator
	next      source
	batches   []sqlgen.Batch
	phases    []phase
	accepted  int   // statements
	err       error // the first failure or limit; the sequence is ignored after it
}

// phase is a series of batches that are all DDL, or all changes of rows.
type phase struct {
	rows     bool
	end      event.Position
	state    *sqlgen.State
	selected content // at the end
}

func (r *round) newTrial(seed uint64) *trial {
	g := sqlgen.New(seed, r.in.maria)
	g.Names = nil
	for _, name := range sqlgen.DatabaseNames {
		g.Names = append(g.Names, fmt.Sprintf("s%d_%s", seed%1e6, name))
	}
	return &trial{seed: seed, generator: g, next: withWorkload(g)}
}

// withWorkload alternates DDL with changes of rows. At the end it adds a column to every table, so
// that the connector cannot recover any definition from the server.
func withWorkload(g *sqlgen.Generator) source {
	queue, steps := []sqlgen.Batch{{Stmts: g.Prologue()}}, 2*(6+g.Rand.IntN(8))
	return func(st *sqlgen.State) (sqlgen.Batch, bool) {
		for len(queue) == 0 {
			steps--
			switch {
			case steps < -1:
				return sqlgen.Batch{}, false
			case steps == -1:
				queue = []sqlgen.Batch{addColumns(st)}
			case steps%2 == 0:
				queue = g.Workload(st, formsPerPhase)
			case len(st.Tables) > 0 && g.Chance(6):
				queue = g.Reload(st)
			default:
				queue = []sqlgen.Batch{{Stmts: g.Next(st)}}
			}
		}
		b := queue[0]
		queue = queue[1:]
		b.Last = len(queue) == 0 || queue[0].Rows != b.Rows
		return b, true
	}
}

func addColumns(st *sqlgen.State) (b sqlgen.Batch) {
	for _, tb := range st.Tables {
		b.Stmts = append(b.Stmts, sqlgen.Statement{Settings: sqlgen.PlainSession, Text: "ALTER TABLE " + tb.Quoted() + " ADD added_last TINYINT"})
	}
	return b
}

// runAll runs sequences until it has checked the given number of accepted statements. A sequence
// does not count if it ends at a limit, or if the server crashes.
func (r *round) runAll(seed uint64, statements int) {
	t, checked := r.t, 0
	for checked < statements {
		if d, ok := t.Deadline(); ok && time.Now().Add(time.Minute).After(d) {
			t.Errorf("timeout after %d of %d statements", checked, statements)
			break
		}
		goal := r.allAccepted() + statements - checked
		trials := r.run(func(yield func(*trial) bool) {
			for n := 0; n < sequencesPerRun && r.allAccepted() < goal; n++ {
				r.sequences++
				if !yield(r.newTrial(seed + uint64(r.sequences-1))) {
					return
				}
			}
		})
		for _, tr := range trials {
			if limit, ok := errors.AsType[limitError](tr.err); ok {
				r.limits[string(limit)]++
				continue
			}
			checked += tr.accepted
			r.report(tr)
		}
	}
	t.Logf("CDCD_SEED=%d: %d sequences, %d failed; %d statements checked of %d accepted (%d in DDL phases), %d refused; %d records compared; the server crashed %d times",
		seed, r.sequences, r.failed, checked, r.allAccepted(), r.accepted[false], r.refused[true]+r.refused[false], r.rows, r.crashes)
	for _, limit := range slices.Sorted(maps.Keys(r.limits)) {
		t.Logf("%d sequences ended at a limit: %s", r.limits[limit], limit)
	}
	r.logRefusals(t)
}

// limitError means that a sequence has met a documented limit.
type limitError string

func (e limitError) Error() string { return string(e) }

func (r *round) allAccepted() int { return r.accepted[true] + r.accepted[false] }

// report prints a failed sequence.
func (r *round) report(tr *trial) {
	if tr.err == nil {
		return
	}
	r.failed++
	if r.failed <= daemontest.Setting(r.t, "CDCD_SHORTEN", shortenAtMost) {
		tr = r.shorten(tr)
	}
	r.t.Errorf("CDCD_SEED=%d CDCD_STATEMENTS=1: %v\n%s", tr.seed, tr.err, script(tr.batches))
}

// shorten removes batches for as long as the sequence fails in the same stage.
func (r *round) shorten(tr *trial) *trial {
	r.again = true
	defer func() { r.again = false }()
	stage := func(err error) string { return strings.SplitN(fmt.Sprint(err), ":", 2)[0] }
	end := time.Now().Add(shortenFor)
	for size := len(tr.batches) / 2; size > 0; size /= 2 {
		for i := len(tr.batches) - size; i > 0 && time.Now().Before(end); i = min(i, len(tr.batches)) - size {
			list := slices.Concat(tr.batches[:i], tr.batches[i+size:])
			for j := range list {
				list[j].Last = j == len(list)-1 || list[j+1].Rows != list[j].Rows
			}
			shorter := r.newTrial(tr.seed)
			shorter.next = replayed(list)
			r.run(slices.Values([]*trial{shorter}))
			if stage(shorter.err) == stage(tr.err) {
				tr = shorter
			}
		}
	}
	return tr
}

// execute runs the batches of a source, and selects all rows after each phase.
func (r *round) execute(tr *trial, next source) (err error) {
	t := r.t
	conn := r.connect(t)
	defer discard(conn)
	defer func() {
		switch p := recover().(type) {
		case nil:
		case serverError:
			err = p
		default:
			panic(p)
		}
	}()
	r.in.names = tr.generator.Names
	st, settings := &sqlgen.State{}, ""
	if len(tr.phases) > 0 {
		st = tr.last().state
	}
	for b, ok := next(st); ok; b, ok = next(st) {
		tr.batches = append(tr.batches, b)
		before := r.allAccepted()
		for _, s := range b.Stmts {
			r.bench.run(t, conn, s, b.Rows, &settings)
		}
		tr.accepted += r.allAccepted() - before
		if b.Last && (b.Rows || len(b.Stmts) > 0) {
			st = r.in.state(t)
			tr.phases = append(tr.phases, phase{rows: b.Rows, end: r.binlogEnd(t), state: st, selected: r.content(t, st)})
		}
	}
	return nil
}

func (tr *trial) last() *phase { return &tr.phases[len(tr.phases)-1] }

// fail records the first failure of a sequence.
func (tr *trial) fail(stage string, err error) {
	if tr.err == nil && err != nil {
		tr.err = fmt.Errorf("%s: %w", stage, err)
	}
}

// cutAfter shortens the reproduction to the batches up to the end of a phase.
func (tr *trial) cutAfter(phase int) {
	for i, b := range tr.batches {
		if b.Last && (b.Rows || len(b.Stmts) > 0) {
			if phase--; phase < 0 {
				tr.batches = tr.batches[:i+1]
				return
			}
		}
	}
}
