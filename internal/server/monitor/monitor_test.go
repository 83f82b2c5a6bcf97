package monitor

import (
	"errors"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
)

// A rejected password must not be sent at every check: the server may lock the account.
func TestMonitor_RejectedLogin(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	f := newFixture(t, server, map[string]string{"database.password": "changed"})
	f.expect("cannot check replication and binlog retention")
	server.Exec(t, "ALTER USER cdcd IDENTIFIED BY 'changed'")
	f.monitor.login.next = time.Now().Add(time.Hour)
	if s := f.check(); len(s.Problems) != 1 || f.refreshes != 0 {
		t.Errorf("during the backoff: problems %v, %d refreshes", s.Problems, f.refreshes)
	}
	f.monitor.login.next = time.Now()
	f.expect()
	f.expect()
	if f.refreshes != 1 || f.logs.Len() != 2 {
		t.Errorf("%d refreshes, log %v", f.refreshes, f.logs.All())
	}
}

func TestMonitor_UnreadableArchiveKeepsPosition(t *testing.T) {
	t.Parallel()
	f := newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011), nil)
	f.pos = event.Position{Flavor: event.MariaDB, File: "binlog.000000", Offset: 4}
	for _, f.archiveErr = range []error{errors.New("unknown archive key"), nil} {
		text := f.expect("the server no longer has the binlog after").Problems[0].String()
		if unreadable := f.archiveErr != nil; strings.Contains(text, "#purged-binlog") == unreadable || strings.Contains(text, "archive key") != unreadable {
			t.Errorf("archive error %v: got %s", f.archiveErr, text)
		}
	}
}
