package source

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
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
