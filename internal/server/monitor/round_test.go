package monitor

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/base/redact"
	"cdcd/internal/cloud/awsauth"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/source"
)

// copyFixture returns another connector of the same node.
func copyFixture(f *fixture) *fixture {
	c := *f
	c.cfg.Source.ServerID++
	c.monitor = New(&c, f.monitor.limiter, f.monitor.log)
	return &c
}

// holdRounds keeps the server's rounds open until release is called.
func (f *fixture) holdRounds() (release func()) {
	var releaseOne func()
	for range maxChecks {
		releaseOne, _ = f.monitor.limiter.acquire(f.t.Context(), f.cfg.Source.Address())
	}
	return func() {
		for range maxChecks {
			releaseOne()
		}
	}
}

func (f *fixture) awaitQueued(want int) {
	f.t.Helper()
	l := f.monitor.limiter
	if !wait.Within(wait.Timeout, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		queued := 0
		for _, r := range l.rounds {
			queued += len(r.checks)
		}
		return queued == want
	}) {
		f.t.Fatalf("timeout while waiting for %d queued checks", want)
	}
}

func checkTogether(all []*fixture) {
	var wg sync.WaitGroup
	defer wg.Wait()
	defer all[0].holdRounds()()
	for _, f := range all {
		wg.Go(func() { f.check() })
	}
	all[0].awaitQueued(len(all))
}

func TestRound_SharesQueriesButNotResults(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Flags("--binlog-expire-logs-seconds=3600"))
	behind := newFixture(t, server, nil)
	behind.pos = behind.end()
	server.Exec(t, "CREATE DATABASE shop", "FLUSH BINARY LOGS")
	current, purged, rejected := copyFixture(behind), copyFixture(behind), copyFixture(behind)
	current.pos = current.end()
	purged.pos.File, purged.pos.GTIDs = "binlog.000000", nil
	rejected.cfg.Source.Password = redact.NewSecret("wrong")

	db := server.DB(t)
	countRequests := func() (n int) {
		const query = "SELECT SUM(VARIABLE_VALUE) FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME RLIKE '^(CONNECTIONS|COM_SELECT|COM_SHOW.*)$'"
		if err := db.QueryRow(query).Scan(&n); err != nil {
			t.Fatal(err)
		}
		return n
	}
	measure := func(copies int) int {
		var all []*fixture
		for range copies {
			all = append(all, copyFixture(behind), copyFixture(current), copyFixture(purged), copyFixture(rejected))
		}
		before := countRequests()
		checkTogether(all)
		for i, f := range all {
			s, want := f.monitor.Status(), []string{"[]", "[]", "[the server no longer has", "[cannot check"}[i%4]
			if !strings.HasPrefix(fmt.Sprint(s.Problems), want) || (want == "[]" && s.Purge.file != f.pos.File) {
				t.Errorf("connector %d: got problems %v and purge %+v, want %s", i, s.Problems, s.Purge, want)
			}
		}
		return countRequests() - before
	}
	if few, many := measure(1), measure(50); many != few {
		t.Errorf("200 connectors need %d logins and queries, want %d as for four", many, few)
	}

	// The monitor that runs a round is stopped.
	var first, second sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	release := behind.holdRounds()
	first.Go(func() { behind.monitor.updateStatus(ctx) })
	behind.awaitQueued(1)
	second.Go(func() { current.check() })
	behind.awaitQueued(2)
	stop()
	first.Wait()
	release()
	second.Wait()
	if s := current.monitor.Status(); !s.RetentionChecked || len(s.Problems) > 0 {
		t.Errorf("after another monitor has stopped: got %+v", s)
	}
}

func TestTarget_DiffersByLogin(t *testing.T) {
	for name, change := range map[string]func(*target){
		"port":       func(t *target) { t.login.Port++ },
		"TLS":        func(t *target) { t.login.TLS.Trust = "ca.pem" },
		"IAM":        func(t *target) { t.login.IAM = awsauth.NewRDS(awsauth.RDSOptions{}, nil) },
		"statements": func(t *target) { t.login.InitialStatements = []string{"SET ROLE reader"} },
		"list":       func(t *target) { t.login.List = &source.ServerList{} },
		"server":     func(t *target) { t.serverID = "2" },
	} {
		var a, b target
		change(&a)
		if a.equal(b) {
			t.Errorf("%s: different targets share a round", name)
		}
		change(&b)
		if !a.equal(b) {
			t.Errorf("%s: equal targets do not share a round", name)
		}
	}
}

func TestTarget_DueTogether(t *testing.T) {
	var same target
	now := time.Now()
	due := now.Add(same.untilDue(now))
	for _, late := range []time.Duration{0, time.Millisecond, interval - 1} {
		if got := same.untilDue(due.Add(late)); got != interval-late {
			t.Errorf("%v after a round, the next is due in %v", late, got)
		}
	}
}
