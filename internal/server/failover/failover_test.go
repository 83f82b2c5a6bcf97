package failover

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/server"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
	"cdcd/source"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// pair is a list of a replica and its primary, in that order.
type pair struct {
	t                *testing.T
	replica, primary *mysqltest.Server
	front            *proxy.Proxy // before the primary
	cfg              config.Config
}

func (p *pair) dial(i int) *source.Server {
	p.t.Helper()
	srv, err := dial(p.t.Context(), p.cfg.Source(), p.cfg.Servers.Endpoints[i])
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = srv.Close() })
	return srv
}

// write commits a transaction on the primary and returns the state after it.
func (p *pair) write() event.State {
	p.t.Helper()
	p.primary.Exec(p.t, "INSERT INTO shop.t VALUES ()")
	info, err := p.dial(1).Inspect(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	return event.State{Position: info.Position}
}

func (p *pair) chooses(s *Selector, state event.State, want int) {
	p.t.Helper()
	if got, err := s.Choose(p.t.Context(), &p.cfg, p.cfg.Source(), state); got != p.cfg.Servers.Endpoints[want] {
		p.t.Fatalf("chose %s, want entry %d: %v", got, want, err)
	}
}

// refuses checks why the replica is not a candidate while the primary is unreachable.
func (p *pair) refuses(s *Selector, state event.State, reason string) {
	p.t.Helper()
	p.front.Cut()
	defer p.front.Heal()
	_, err := s.Choose(p.t.Context(), &p.cfg, p.cfg.Source(), state)
	if !errors.Is(err, ErrNoCandidate) || errors.Is(err, binlog.ErrPurged) || !strings.Contains(err.Error(), reason) {
		p.t.Errorf("got %v, want %q", err, reason)
	}
	if s.allLack {
		p.t.Error("the unreachable primary counts as inspected")
	}
}

// isBehind reports whether a connector on entry i finds a candidate that is ahead.
func (p *pair) isBehind(i int, state event.State) bool {
	p.t.Helper()
	s := &Selector{first: p.cfg.Servers.Endpoints[i]}
	p.chooses(s, state, i)
	w := newWatcher(s, Session{Config: &p.cfg, Login: p.cfg.Source(), Logger: zap.NewNop(), State: func() event.State { return state }})
	w.conn, w.watch.List = p.dial(i), &source.ServerList{Endpoints: p.cfg.Servers.Endpoints} // without a stall timeout
	w.watch.CheckStall(p.t.Context(), s.current.Logged)
	found, _ := w.watch.CheckStall(p.t.Context(), s.current.Logged)
	return found != nil
}

func TestCandidates(t *testing.T) {
	tier.Slow(t)
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			p := &pair{t: t, primary: mysqltest.Start(t, v, mysqltest.Own()), replica: mysqltest.Start(t, v, mysqltest.Flags("--server-id=2", "--log-slave-updates"))}
			p.replica.Follow(t, p.primary)
			p.primary.Exec(t, "CREATE DATABASE shop; CREATE TABLE shop.t (id SERIAL)")
			p.front = proxy.Start(t, p.primary.Addr())
			props := daemontest.Capturing(p.primary, "shop", 1)
			props["database.hostname"], props["database.server.id"] = p.replica.Addr()+","+p.front.Addr(), "99"
			var err error
			if p.cfg, _, err = config.Parse("shop", props); err != nil {
				t.Fatal(err)
			}
			p.testPreference()
			p.testMissing()
			p.testFilters()
			p.testPurged()
			p.testHarmless()
			p.testErrant()
		})
	}
}

func (p *pair) testPreference() {
	state := p.write()
	p.replica.CatchUp(p.t, p.primary)
	p.chooses(&Selector{}, event.State{}, 0)
	p.replica.Exec(p.t, "SET GLOBAL binlog_row_image=MINIMAL")
	p.chooses(&Selector{}, event.State{}, 1)
	p.replica.Exec(p.t, "SET GLOBAL binlog_row_image=FULL")
	var s Selector
	p.chooses(&s, state, 1) // the position's server
	if one, err := p.cfg.Source().Choose(p.t.Context(), state.Position.Server); one.Address() != p.front.Addr() {
		p.t.Errorf("monitoring uses %s: %v", one.Address(), err)
	}
	p.front.Cut()
	p.chooses(&s, state, 0)
	p.front.Heal()
	p.chooses(&s, state, 0) // never moves back
	_ = s.Reject(binlog.ErrBranchLost)
	p.chooses(&s, state, 1)
	state.Position.GTIDs = nil
	if _, err := s.Choose(p.t.Context(), &p.cfg, p.cfg.Source(), state); !errors.Is(err, server.ErrNoGTIDs) {
		p.t.Errorf("without GTIDs: %v", err)
	}
}

// between returns the GTID of the only transaction between two states.
func (p *pair) between(before, after event.State) string {
	p.t.Helper()
	gtid, err := binlog.Subtract(p.cfg.Flavor, after.Position.GTIDs.String(), before.Position.GTIDs.String(), nil)
	if gtid == "" {
		p.t.Fatal("no GTID:", err)
	}
	return gtid
}

func (p *pair) testMissing() {
	before := p.write()
	p.replica.CatchUp(p.t, p.primary)
	p.replica.Exec(p.t, "STOP REPLICA")
	defer p.replica.Exec(p.t, "START REPLICA")
	if p.isBehind(0, before) {
		p.t.Error("a stopped replica of an idle primary is behind")
	}
	after := p.write()
	if !p.isBehind(0, before) {
		p.t.Error("the primary is not ahead")
	}
	p.chooses(&Selector{}, event.State{}, 1)
	gtid := p.between(before, after)
	for _, state := range []event.State{
		after,
		{Position: before.Position, Split: &event.Split{Group: gtid}},
		{Position: before.Position, Snapshot: &event.Progress{Views: []event.View{{Low: after.Position}}}},
		{Position: before.Position, Snapshot: &event.Progress{Views: []event.View{{Low: before.Position, Window: after.Position.GTIDs.String()}}}},
	} {
		p.refuses(&Selector{}, state, "missing GTIDs "+gtid)
	}
}

func (p *pair) testFilters() {
	filter := func(table string) {
		format := "CHANGE REPLICATION FILTER REPLICATE_DO_TABLE=(%s)"
		if p.cfg.Flavor == event.MariaDB {
			format = "SET GLOBAL replicate_do_table='%s'"
		}
		p.replica.Exec(p.t, "STOP REPLICA", fmt.Sprintf(format, table), "START REPLICA")
	}
	defer filter("")
	p.replica.CatchUp(p.t, p.primary)
	filter("shop.other")
	p.refuses(&Selector{}, event.State{}, "filter excludes shop.t")
	filter("shop.t")
	s := &Selector{first: p.cfg.Servers.Endpoints[0]}
	p.chooses(s, event.State{}, 0)
	if err := s.CheckTables([]schema.ID{{Database: "shop", Name: "absent"}}); !errors.Is(err, ErrLeaving) {
		p.t.Errorf("a filtered table that the replica lacks: %v", err)
	}
	p.refuses(s, event.State{}, "filter excludes shop.absent")
}

func (p *pair) testPurged() {
	before, after := p.write(), p.write()
	p.replica.CatchUp(p.t, p.primary)
	p.replica.Exec(p.t, "FLUSH BINARY LOGS")
	srv := p.dial(0)
	daemontest.Until(p.t, rejectionTTL, "the old files are purged", nil, func() bool {
		files, err := srv.Query(p.t.Context(), "SHOW BINARY LOGS")
		if err != nil {
			p.t.Fatal(err)
		}
		p.replica.Exec(p.t, "PURGE BINARY LOGS TO '"+files[len(files)-1][0].String+"'")
		return len(files) == 1
	})
	p.refuses(&Selector{}, before, "purged GTIDs")
	p.chooses(&Selector{first: p.cfg.Servers.Endpoints[0]}, after, 0)
	after.Position.Prepared = []event.Branch{{XID: "x", File: "f", GTID: p.between(before, after), Before: before.Position.GTIDs.String()}}
	p.refuses(&Selector{}, after, "purged GTIDs")
}

// A statement that changes nothing is harmless on MySQL, but uses a sequence number on MariaDB.
func (p *pair) testHarmless() {
	state := p.write()
	p.replica.CatchUp(p.t, p.primary)
	s := &Selector{first: p.cfg.Servers.Endpoints[0]}
	s.LoadErrant(&p.cfg, true, state.Position)
	p.chooses(s, state, 0)
	p.replica.Exec(p.t, "ANALYZE TABLE shop.t")
	info, err := p.dial(0).Inspect(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	state.Position = info.Position
	w := newWatcher(s, Session{Config: &p.cfg, Login: p.cfg.Source(), Logger: zap.NewNop()})
	result, inspected := w.checkStandbys(p.t.Context(), state, state)
	if result.Candidates != 0 || !strings.Contains(result.Reasons, "missing GTIDs") {
		p.t.Errorf("before the classification: %+v", result)
	}
	w.updateErrant(p.t.Context(), state.Position, inspected)
	harmless := p.cfg.Flavor == event.MySQL
	if result, _ := w.checkStandbys(p.t.Context(), state, state); (result.Candidates == 1) != harmless {
		p.t.Errorf("after the classification: %+v", result)
	}
	x, entries := Examiner{Config: &p.cfg}, p.cfg.Servers.Endpoints
	if first, second := x.Examine(p.t.Context(), entries[1]), x.Examine(p.t.Context(), entries[0]); first != nil || (second == nil) != harmless {
		p.t.Errorf("Examine returned %v for the primary and %v for the replica", first, second)
	}
	if harmless {
		p.testSettled()
		p.primary.Exec(p.t, "SET gtid_next='"+info.ServerID+":1'; BEGIN; COMMIT")
	}
}

// Another server's own transaction is searched only if it is still missing at the next check.
func (p *pair) testSettled() {
	state := p.write()
	p.replica.CatchUp(p.t, p.primary)
	s := &Selector{first: p.cfg.Servers.Endpoints[1]}
	s.LoadErrant(&p.cfg, true, state.Position)
	p.chooses(s, state, 1)
	w := newWatcher(s, Session{Config: &p.cfg, Login: p.cfg.Source(), Logger: zap.NewNop()})
	for i, want := range []bool{false, true} {
		_, inspected := w.checkStandbys(p.t.Context(), state, state)
		if w.updateErrant(p.t.Context(), state.Position, inspected) != want {
			p.t.Errorf("after check %d, the harmless transactions are %q", i+1, s.Errant.GTIDs())
		}
	}
}

func (p *pair) testErrant() {
	state := p.write()
	p.replica.CatchUp(p.t, p.primary)
	var s Selector
	state.Position.Server = ""
	p.chooses(&s, state, 0)
	p.replica.Exec(p.t, "CREATE DATABASE errant1; CREATE DATABASE errant2")
	p.chooses(&Selector{}, state, 1)
	x, entries := Examiner{Config: &p.cfg}, p.cfg.Servers.Endpoints
	if first, second := x.Examine(p.t.Context(), entries[1]), x.Examine(p.t.Context(), entries[0]); first != nil || !strings.Contains(fmt.Sprint(second), "errant") {
		p.t.Errorf("Examine returned %v for the primary and %v for the replica", first, second)
	}
	for _, next := range []string{"STOP REPLICA", "RESET REPLICA ALL"} {
		if p.isBehind(1, state) {
			p.t.Errorf("before %s, an errant transaction makes an idle primary appear stalled", next)
		}
		p.replica.Exec(p.t, next)
	}
	if !p.isBehind(1, state) {
		p.t.Error("a promoted replica is not ahead")
	}
	p.refuses(&Selector{}, p.write(), "missing GTIDs") // although MariaDB's sequence number is higher
}

func TestNoCandidateError(t *testing.T) {
	invalid, down := SettingsError{server.ErrNoGTIDs}, source.ErrTimeout
	for _, c := range []struct {
		errs       []error
		startsOver bool
		want       error
	}{
		{[]error{invalid, invalid}, false, server.ErrNoGTIDs},
		{[]error{source.ErrInitial, source.ErrInitial}, false, source.ErrInitial},
		{[]error{invalid, down}, false, ErrNoCandidate},
		{[]error{binlog.ErrPurged, binlog.ErrPurged}, false, ErrNoCandidate},
		{[]error{binlog.ErrPurged, binlog.ErrPurged}, true, binlog.ErrPurged},
		{[]error{binlog.ErrPurged, down}, true, ErrNoCandidate},
	} {
		if err := noCandidateError(c.errs, c.startsOver); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
