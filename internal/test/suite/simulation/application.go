package simulation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// application changes the database, and records the effects in the journal. Its jobs run in order in
// the background, because a statement may wait for a snapshot's lock. The final content of the tables
// therefore depends only on the scenario.
type application struct {
	ctx     context.Context //nolint:containedctx // it ends with the run
	db      *database
	journal *journal
	trace   *trace
	jobs    chan func()
	pending sync.WaitGroup

	hasSecret  bool // secretTable has the hidden column
	hasParents bool // childTable has the foreign key

	// Only jobs use these fields.
	session     session
	definitions map[string]string      // the CREATE TABLE statement of each existing table
	open        map[string]transaction // by the table that it has changed
}

// transaction is open or prepared.
type transaction struct {
	session  session // nil if it is prepared
	prepared stamp
}

func (t transaction) xid() string { return fmt.Sprintf("'branch%d'", t.prepared) }

func startApplication(ctx context.Context, db *database, j *journal, t *trace) *application {
	const maxJobs = 1000
	a := &application{ctx: ctx, db: db, journal: j, trace: t, jobs: make(chan func(), maxJobs), session: db.source().connect(), open: map[string]transaction{}}
	go func() {
		for job := range a.jobs {
			t.guard(job)
			j.queued.Add(-1)
			a.pending.Done()
		}
	}()
	return a
}

func (a *application) submit(job func()) {
	a.pending.Add(1)
	a.journal.queued.Add(1)
	a.jobs <- job
}

// wait returns when all submitted jobs have ended.
func (a *application) wait() { a.pending.Wait() }

func (a *application) close() {
	close(a.jobs)
	a.wait()
	a.session.Close()
	for _, t := range a.open {
		if t.session != nil {
			t.session.Close()
		}
	}
}

func (a *application) setUp() {
	a.operate(written, baseTables(), func(version stamp) {
		a.exec("CREATE DATABASE shop", "CREATE DATABASE crm", a.createTable(markerTable),
			"CREATE TABLE "+signalTable+" (id VARCHAR(64) NOT NULL, type VARCHAR(32) NOT NULL, data VARCHAR(2048) NULL, PRIMARY KEY (id))")
		var ids []int64
		for i := range int64(initialRows) {
			ids = append(ids, firstID+i*keyRange/initialRows)
		}
		for _, table := range baseTables() {
			a.exec(a.createTable(table))
			a.readDefinitions([]string{table})
			a.exec(a.insertRows(table, version, ids...))
		}
		if a.hasParents {
			a.createParents(version)
			a.readDefinitions([]string{childTable})
		}
	})
	a.db.catchUp(a.ctx)
}

func (a *application) exists(table string) bool { return a.definitions[table] != "" }

func (a *application) exec(statements ...string) { a.execIn(a.session, statements...) }

func (a *application) execIn(s session, statements ...string) {
	for _, statement := range statements {
		a.trace.printf("sql %d: %.200s", a.journal.stamp(), statement)
		query(a.ctx, s, statement)
	}
}

// operate runs one operation, which may change each row of the given tables once. It first commits
// the transactions whose locks would block it.
func (a *application) operate(why cause, tables []string, run func(version stamp)) {
	for _, table := range tables {
		a.finish(table, "COMMIT")
	}
	o := operation{stamp: a.journal.tick(), began: time.Now()}
	run(o.stamp)
	if why == unlogged {
		a.readDefinitions(tables)
	}
	for _, table := range tables {
		a.journal.recordRows(table, a.readRows(table), why, o.stamp)
	}
	o.position, o.definitions = a.db.position(a.ctx, a.session), a.definitions
	a.journal.recordOperation(o)
}

// change runs the statements that build returns as one operation, if the table exists.
func (a *application) change(why cause, table string, build func(version stamp) []string) {
	if a.exists(table) {
		a.operate(why, []string{table}, func(version stamp) { a.exec(build(version)...) })
	}
}

// begin is like change, but leaves the transaction open or prepared until finish is called.
func (a *application) begin(table string, prepare bool, build func(version stamp) []string) {
	if !a.exists(table) {
		return
	}
	a.operate(written, []string{table}, func(version stamp) {
		s := a.db.source().connect()
		if !prepare {
			a.open[table] = transaction{session: s}
			a.execIn(s, append([]string{"BEGIN"}, build(version)...)...)
			return
		}
		defer s.Close()
		a.open[table] = transaction{prepared: version}
		xid := a.open[table].xid()
		a.execIn(s, slices.Concat([]string{"XA START " + xid}, build(version), []string{"XA END " + xid, "XA PREPARE " + xid})...)
	})
}

// finish ends the transaction on a table, if there is one. verb is COMMIT or ROLLBACK.
func (a *application) finish(table, verb string) {
	t, ok := a.open[table]
	if !ok {
		return
	}
	delete(a.open, table)
	a.operate(written, []string{table}, func(stamp) {
		if t.session == nil {
			a.exec("XA " + verb + " " + t.xid())
			a.journal.recordRows(table, a.readRows(table), written, t.prepared)
			return
		}
		defer t.session.Close()
		a.execIn(t.session, verb)
	})
}

// commitAll commits the open transactions, and the prepared ones if requested.
func (a *application) commitAll(prepared bool) {
	for _, table := range slices.Sorted(maps.Keys(a.open)) {
		if prepared || a.open[table].session != nil {
			a.finish(table, "COMMIT")
		}
	}
}

func (a *application) reconnect() {
	a.session.Close()
	a.session = a.db.source().connect()
}

func (a *application) readDefinitions(tables []string) {
	next := map[string]string{}
	maps.Copy(next, a.definitions)
	for _, table := range tables {
		rows, err := a.session.Query(a.ctx, "SHOW CREATE TABLE "+table)
		if e, ok := errors.AsType[*mysql.MyError](err); ok && e.Code == mysql.ER_NO_SUCH_TABLE {
			delete(next, table)
			continue
		}
		next[table] = must(rows, err)[0][1].String
	}
	a.definitions = next
}

func (a *application) readRows(table string) map[int64]row {
	if !a.exists(table) {
		return nil
	}
	rows := map[int64]row{}
	for _, r := range query(a.ctx, a.session, "SELECT id, version, amount, note FROM "+table) {
		id := must(strconv.ParseInt(r[0].String, 10, 64))
		rows[id] = row{id, stamp(must(strconv.Atoi(r[1].String))), must(strconv.Atoi(r[2].String)), r[3].String}
	}
	return rows
}
