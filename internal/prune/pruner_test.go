package prune

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/mysqlsim"
	"cdcd/schema"
	"cdcd/source"
)

type durableMarks struct{ mark.Store }

func (durableMarks) StoresMarks() bool { return true }

type fixedStore struct {
	Store
	history []*schema.Table
}

func (s fixedStore) Tables(context.Context, schema.Version) ([]*schema.Table, error) {
	return s.history, nil
}

// The topic's floor may be 500, and raft's state may be older than the session's start.
func TestPruner_ReconcilesAllCommittedVersionsOnce(t *testing.T) {
	history := []*schema.Table{{Version: 1, Pruned: 300}, {Version: 300}, {Version: 500}, {Version: 600}, {Version: 601}}
	for mirrored, start := range map[schema.Version]schema.Version{600: 400, 400: 600} {
		calls := 0
		p := Pruner{
			History: History{Store: fixedStore{history: history}}, Marks: mark.NewRecorder(mark.Config{Store: durableMarks{}}),
			Version: start, CopyDue: true,
			LoadState:  func(context.Context) (event.State, error) { return event.State{Schema: mirrored}, nil },
			LoadConfig: func() (config.Config, error) { return config.Config{}, io.EOF },
			ReplaceCopy: func(_ context.Context, upTo schema.Version, tables []*schema.Table) error {
				if upTo != 600 || !slices.Equal(tables, history[:4]) {
					t.Errorf("replaced %d entries up to version %d", len(tables), upTo)
				}
				if calls++; calls == 1 {
					return io.EOF
				}
				return nil
			},
		}
		for range 3 {
			_ = p.runOnce(t.Context()) // no checkpoint expires without a configuration
		}
		if calls != 2 {
			t.Errorf("%d replacements, want a failure and its retry", calls)
		}
	}
}

func TestListArchived_UnreadableIsNotExpired(t *testing.T) {
	dataDir := t.TempDir()
	store := filepath.Join(dataDir, "archive")
	if err := os.CopyFS(filepath.Join(store, "shop"), os.DirFS("../archive/testdata/v1")); err != nil {
		t.Fatal(err)
	}
	f := func(dataDir, store, want string) {
		t.Helper()
		cfg := archive.Config{Prefix: "shop/", Keys: []string{strings.Repeat("B", 42) + "A="}}
		cfg.Store.URL = "file://" + store
		if _, err := listArchived(t.Context(), dataDir, cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	f("", store, archive.ErrUnknownKey.Error())
	f("", t.TempDir(), "no readable range")
	f(dataDir, t.TempDir(), "earlier store")
}

func TestListBinlogs_IgnoresLongOutage(t *testing.T) {
	up, down := listen(t), listen(t)
	t.Cleanup(mysqlsim.Start(up, mysqlsim.Options{Flavor: event.MySQL, GTIDs: true}).Close)
	down.Close()
	f := func(outage time.Duration, wantErr bool, listeners ...net.Listener) {
		t.Helper()
		cfg := config.Config{Flavor: event.MySQL, User: "root", ConnectTimeout: time.Minute, QueryTimeout: time.Minute, Servers: &source.ServerList{}}
		for _, l := range listeners {
			cfg.Servers.Endpoints = append(cfg.Servers.Endpoints, source.Endpoint{Host: "127.0.0.1", Port: netip.MustParseAddrPort(l.Addr().String()).Port()})
		}
		p := Pruner{unreachable: map[source.Endpoint]time.Time{cfg.Servers.Endpoints[0]: time.Now().Add(-outage)}}
		if spans, err := p.listBinlogs(t.Context(), cfg); (err != nil) != wantErr || len(spans) != len(listeners)-1 {
			t.Errorf("after %s: got %v, %v", outage, spans, err)
		}
	}
	f(maxOutage/2, true, down, up)
	f(maxOutage, false, down, up)
	f(maxOutage, true, down)
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}
