package clustertest

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/bank"
)

const (
	// bulkRowBytes is the binlog size of one updated row of the table "bulk".
	bulkRowBytes = 2000
	// secretText occurs in captured rows, uncaptured rows and their logged statements.
	secretText = "confidential-row-value"
)

func outageTables() []string { return append(bank.Tables(), "bulk", "branch", "swapped", "attachment") }

// outageDatabase is a server that runs a workload in the database "shop" and purges its binlog.
type outageDatabase struct {
	binlogPurger
	standby    *mysqltest.Server // empty until restore; may be nil
	bank       *bank.Bank
	stopBank   func()
	connectors []*outageConnector

	// secretBlob is a row value that is incompressible, so only encryption can hide it.
	secretBlob []byte
	rounds     int
	prepared   []string // XA branches, oldest first
}

func newOutageDatabase(t *testing.T, server *mysqltest.Server) *outageDatabase {
	t.Helper()
	d := &outageDatabase{binlogPurger: binlogPurger{t: t, server: server, sql: server.DB(t)}, secretBlob: make([]byte, 300<<10)}
	_, _ = rand.Read(d.secretBlob)
	server.Exec(t, "CREATE DATABASE shop; CREATE DATABASE other")
	d.exec("CREATE TABLE bulk (id INT AUTO_INCREMENT PRIMARY KEY, payload VARCHAR(1000))",
		"CREATE TABLE branch (name VARCHAR(40) PRIMARY KEY, note TEXT)",
		"CREATE TABLE swapped (id INT PRIMARY KEY, note TEXT)",
		"CREATE TABLE attachment (id INT PRIMARY KEY, content MEDIUMBLOB)")
	var err error
	if d.bank, err = bank.Open(t.Context(), d.sql, "shop"); err != nil {
		t.Fatal(err)
	}
	d.bank.Beside, d.bank.Pace = "other", 300*time.Millisecond
	return d
}

func (d *outageDatabase) exec(statements ...string) {
	d.t.Helper()
	d.server.Exec(d.t, append([]string{"USE shop"}, statements...)...)
}

// fill inserts the first rows and prepares an XA branch.
func (d *outageDatabase) fill(bulkRows int) {
	d.t.Helper()
	if err := d.bank.Fill(d.t.Context()); err != nil {
		d.t.Fatal(err)
	}
	d.exec("INSERT INTO bulk (payload) VALUES ('')" + strings.Repeat(",('')", bulkRows-1))
	d.prepareBranch("before the outage")
}

// startBank writes in the background until stopBank is called.
func (d *outageDatabase) startBank(seed uint64) {
	ctx, cancel := context.WithCancel(d.t.Context())
	done := make(chan error, 1)
	go func() { done <- d.bank.Run(ctx, seed) }()
	d.stopBank = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			d.t.Error(err)
		}
	})
	d.t.Cleanup(d.stopBank)
}

func prepareStatements(name string) string {
	return fmt.Sprintf("XA START '%s'; INSERT INTO branch VALUES ('%[1]s','%s'); XA END '%[1]s'; XA PREPARE '%[1]s'", name, secretText)
}

func (d *outageDatabase) prepareBranch(name string) {
	d.t.Helper()
	d.exec(prepareStatements(name))
	d.prepared = append(d.prepared, name)
}

// commitBranches commits the prepared XA branches, except the oldest keep.
func (d *outageDatabase) commitBranches(keep int) {
	d.t.Helper()
	for ; len(d.prepared) > keep; d.prepared = d.prepared[:len(d.prepared)-1] {
		d.exec("XA COMMIT '" + d.prepared[len(d.prepared)-1] + "'")
	}
}

// writeRound writes XA branches, a table swap and updates of every row of the table "bulk". One
// branch stays prepared until the next round.
func (d *outageDatabase) writeRound(updates int) {
	d.t.Helper()
	d.rounds++
	d.commitBranches(1)
	d.prepareBranch(fmt.Sprint("round ", d.rounds))
	d.exec(prepareStatements("rolled back"), "XA ROLLBACK 'rolled back'")
	d.swapTable()
	if d.rounds == 1 {
		d.exec(fmt.Sprintf("INSERT INTO attachment VALUES (1, x'%x')", d.secretBlob))
	}
	d.exec(slices.Repeat([]string{"UPDATE bulk SET payload=HEX(RANDOM_BYTES(500))"}, updates)...)
}

// swapTable adds a column as gh-ost does, by renaming an uncaptured copy into place.
func (d *outageDatabase) swapTable() {
	d.t.Helper()
	d.exec("CREATE TABLE _swapped_gho LIKE swapped",
		fmt.Sprintf("ALTER TABLE _swapped_gho ADD COLUMN c%d INT DEFAULT %[1]d AFTER id", d.rounds),
		fmt.Sprintf("INSERT INTO swapped (id, note) VALUES (%d,'%s')", d.rounds, secretText),
		"INSERT INTO _swapped_gho (id, note) SELECT id, note FROM swapped",
		"RENAME TABLE swapped TO _swapped_del, _swapped_gho TO swapped",
		"DROP TABLE _swapped_del",
		fmt.Sprintf("UPDATE swapped SET c%d=-id", d.rounds))
}

// binlogPurger purges a server's binlog files, and keeps them for the checker.
type binlogPurger struct {
	t      *testing.T
	server *mysqltest.Server
	sql    *sql.DB
	purged []string // links to the deleted binlog files, oldest first
}

func (d *binlogPurger) binlogs() []string {
	d.t.Helper()
	rows, err := mysqltest.Query(d.t.Context(), d.sql, "SHOW BINARY LOGS")
	if err != nil {
		d.t.Fatal(err)
	}
	var names []string
	for _, row := range rows {
		names = append(names, row[0].String)
	}
	return names
}

func (d *binlogPurger) currentFile() string {
	d.t.Helper()
	return slices.Max(d.binlogs())
}

// purgeTo deletes every binlog file before the given one. A stalled dump protects its file until
// net_write_timeout expires; purgeTo kills the dumps instead of waiting that long.
func (d *binlogPurger) purgeTo(file string) {
	d.t.Helper()
	files := d.binlogs()
	end := slices.Index(files, file)
	if end < 0 {
		d.t.Fatalf("the archive ends in %q, but the server has %v", file, files)
	}
	d.save(files[:end])
	blocked := time.Tick(2 * time.Second)
	daemontest.Until(d.t, 15*time.Second, "purged up to "+file, nil, func() bool {
		select {
		case <-blocked:
			if _, err := d.server.KillDumps(d.t.Context(), d.sql); err != nil {
				d.t.Fatal(err)
			}
		default:
		}
		_, err := d.sql.ExecContext(d.t.Context(), "PURGE BINARY LOGS TO '"+file+"'")
		const backupLockBusy = 4085 // MySQL rejects a purge during DDL
		if err != nil && !errors.Is(err, &mysql.MySQLError{Number: backupLockBusy}) {
			d.t.Fatal(err)
		}
		return d.binlogs()[0] == file
	})
}

// save keeps binlog files for the checker.
func (d *binlogPurger) save(files []string) {
	d.t.Helper()
	for _, name := range files {
		d.purged = append(d.purged, d.server.SaveBinlog(d.t, name))
	}
}

func (d *binlogPurger) purgedBytes() (n int64) {
	d.t.Helper()
	for _, path := range d.purged {
		info, err := os.Stat(path)
		if err != nil {
			d.t.Fatal(err)
		}
		n += info.Size()
	}
	return n
}

// restore loads a backup into the standby and kills the server. Without a standby, it reloads
// the server itself. In both cases, no earlier binlog file remains.
func (d *outageDatabase) restore() {
	d.t.Helper()
	backup := d.server.Backup(d.t)
	d.save(d.binlogs())
	if d.standby != nil {
		if err := d.server.Kill(); err != nil {
			d.t.Fatal(err)
		}
		d.server, d.sql, d.standby = d.standby, d.standby.DB(d.t), nil
		d.bank.MoveTo(d.sql)
	}
	d.server.Restore(d.t, backup)
}
