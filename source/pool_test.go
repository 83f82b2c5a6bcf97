package source

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
)

// One damaged table must not prevent the start of connectors that do not capture it.
func TestServers_LoadSkipsDamagedTable(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	s.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.damaged (a INT) ENGINE=MyISAM", "CREATE TABLE d.intact (a INT)", "FLUSH TABLES")
	var dir string
	if err := s.DB(t).QueryRowContext(t.Context(), "SELECT @@datadir").Scan(&dir); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "d", "damaged.MYI")); err != nil {
		t.Skipf("the server's files are not accessible: %v", err)
	}
	srv, err := Dial(t.Context(), Config{Host: s.Host, Port: uint16(s.Port), User: s.User, ConnectTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer srv.Close()
	tracker := schema.New()
	if err := schema.Load(t.Context(), Servers{srv}, tracker); err != nil {
		t.Fatal(err)
	}
	reason := tracker.Unread()[schema.ID{Database: "d", Name: "damaged"}]
	if !strings.Contains(reason, "damaged.MYI") || tracker.Table(schema.ID{Database: "d", Name: "intact"}) == nil {
		t.Errorf("unknown: %v; known: %v", tracker.Unread(), tracker.Tables())
	}
}

// SHOW CREATE TABLE locks the table and then its database, and DROP DATABASE does the reverse.
func TestServers_LoadSurvivesDeadlock(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.MySQL97)
	s.Exec(t, "CREATE DATABASE e", "CREATE TABLE e.a (a INT)", "CREATE TABLE e.z (a INT)")
	srv, err := Dial(t.Context(), Config{Host: s.Host, Port: uint16(s.Port), User: s.User, ConnectTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer srv.Close()
	db := s.DB(t)
	reader, err := db.BeginTx(t.Context(), nil)
	if err == nil {
		_, err = reader.ExecContext(t.Context(), "SELECT * FROM e.a") // delays DROP DATABASE before it locks e.z
	}
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	defer running.Wait()
	defer func() { _ = reader.Rollback() }()
	awaitLocks := func(want int) {
		wait.Until(t, "the statements wait for locks", func() bool {
			var n int
			err := db.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE '%metadata lock'").Scan(&n)
			return err == nil && n == want
		})
	}
	running.Go(func() {
		if _, err := db.ExecContext(t.Context(), "DROP DATABASE e"); err != nil {
			t.Error(err)
		}
	})
	awaitLocks(1)
	running.Go(func() {
		rows, err := Servers{srv}.Ask(t.Context(), schema.ShowCreateTable(schema.ID{Database: "e", Name: "z"}))
		if err != nil || len(rows) != 1 || rows[0][1].String != "" {
			t.Errorf("got %v and error %v, want the empty definition of a dropped table", rows, err)
		}
	})
	awaitLocks(2)
}
