package released_test

import (
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/released"
)

// TestResumed_Daemon starts a daemon on each release's data directory. A deleted connector
// must stay deleted, although its file still exists.
func TestResumed_Daemon(t *testing.T) {
	forEachRelease(t, func(t *testing.T, release released.Release) {
		t.Helper()
		d := unpacked(t, release, "alone").resume(t)
		d.Logs("ignoring the file of a deleted connector")
		stopAndCheckLog(t, d)
	})
}

// TestResumed_REST starts a daemon on connectors that a release created or changed over
// REST. It must serve their configurations and topics, and an older file must not replace them.
func TestResumed_REST(t *testing.T) {
	forEachReleaseSince(t, released.V02, testResumedREST)
}

func testResumedREST(t *testing.T, release released.Release) {
	t.Helper()
	k := unpacked(t, release, "rest")
	d := k.resume(t)
	for name, c := range k.State.Connectors {
		code, body := d.Get("/connectors/" + name + "/config")
		if c.Config == nil {
			if code != http.StatusNotFound {
				t.Errorf("%s was deleted, but GET returns %d %s", name, code, body)
			}
			continue
		}
		want := maps.Clone(c.Config)
		want["name"] = name
		if diff := cmp.Diff(plain(t, want), parsed(t, []byte(body))); diff != "" {
			t.Errorf("%s: the configuration differs (-want +got):\n%s", name, diff)
		}
		_, body = d.Get("/connectors/" + name + "/topics")
		topics := map[string]map[string][]string{name: {"topics": append([]string{}, c.Topics...)}}
		if diff := cmp.Diff(plain(t, topics), parsed(t, []byte(body))); diff != "" {
			t.Errorf("%s: the topics differ (-want +got):\n%s", name, diff)
		}
	}
	stopAndCheckLog(t, d)
}

// daemon returns a daemon on the archive of a single node, without a database server.
func (k *kept) daemon(t *testing.T) *daemontest.Daemon {
	t.Helper()
	_, closed, _ := strings.Cut(daemontest.Address(t), ":")
	environment := []string{"SHOP_SIGNALS=" + filepath.Join(t.TempDir(), "signals")}
	for name := range k.State.Connectors {
		environment = append(environment, portOf(name)+"="+closed)
	}
	d := daemontest.New(t, daemontest.Config{Kafka: k.broker(t).Bootstrap(), Environment: environment})
	for _, folder := range [][2]string{{"n1", "data"}, {"connectors.d", "connectors.d"}} {
		if err := os.CopyFS(filepath.Join(d.Dir, folder[1]), os.DirFS(filepath.Join(k.dir, folder[0]))); err != nil {
			t.Fatal(err)
		}
	}
	return d
}

// resume starts the archive's daemon, and returns when every connector has its stored target state.
func (k *kept) resume(t *testing.T) *daemontest.Daemon {
	t.Helper()
	d := k.daemon(t)
	d.Start()
	d.Until(30*time.Second, "every connector is where it should be", func() bool {
		s, _ := d.Status()
		for name, c := range k.State.Connectors {
			if v := s.Cluster.Connectors[name]; c.Config != nil && (v.Target != c.Target || (v.Node == "n1") != (c.Target == "running")) {
				return false
			}
		}
		return len(s.Cluster.Connectors) > 0
	})
	return d
}

// stopAndCheckLog stops a daemon, and checks that it could decrypt every stored configuration
// and replaced none.
func stopAndCheckLog(t *testing.T, d *daemontest.Daemon) {
	t.Helper()
	for _, text := range []string{"replaces the configuration", "does not open", "cannot decrypt", "cannot be decrypted", "cannot be opened"} {
		if strings.Contains(d.Log.String(), text) {
			t.Errorf("the log says %q", text)
		}
	}
	if code, _ := d.Stop(); code != 0 {
		t.Errorf("it ended with code %d", code)
	}
}
