package released_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/released"
)

// keepUpgraded records a cluster that the previous release created, after a rolling upgrade.
func keepUpgraded(t *testing.T, finalize bool) {
	t.Helper()
	c := startThree(t, released.All()[slices.Index(released.All(), recording())-1])
	for _, n := range c.Nodes {
		n.Stop()
		n.Use(daemontest.Released(t, recording()))
		n.Start()
		c.Ready()
	}
	if finalize {
		c.runCommand("cluster", "finalize")
		c.runCommand("connectors", "restart", "orders")
	}
	c.drainAndKeep()
}

// keepREST records a single node whose connectors were created and changed over REST. Each
// kind of change is made twice, so that it appears in the raft snapshot and in the log.
func keepREST(t *testing.T) {
	t.Helper()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	server.Exec(t, tables, account)
	s, all := rig(t, kafkatest.Fake(t)), map[string]capture{}
	for _, part := range []string{"snapshot-", "log-"} {
		for _, name := range []string{"created", "stopped", "edited", "deleted"} {
			all[part+name] = capture{server: server}
		}
	}
	s.gtids = server
	s.prepare(recording(), all)
	s.changeOverREST("snapshot-", 1)
	s.d.Stop()
	s.command("cluster", "recover", "--yes")
	s.changeOverREST("log-", 2)
	for name := range all {
		s.saveConfig(name)
	}
	s.d.Kill()
	keep(t, s.kafka, []*daemontest.Daemon{s.d}, slices.Collect(maps.Keys(all)))
}

// changeOverREST starts the daemon and adds four connectors whose names begin with prefix. It
// inserts one row with the given id.
func (s *stages) changeOverREST(prefix string, id int) {
	s.t.Helper()
	created, stopped, edited, deleted := prefix+"created", prefix+"stopped", prefix+"edited", prefix+"deleted"
	s.add(map[string]capture{edited: {server: s.gtids}})
	s.d.Start()
	s.d.Ready()
	for name, initial := range map[string]string{created: "RUNNING", stopped: "STOPPED", deleted: "RUNNING"} {
		config := s.register(name, capture{s.gtids, map[string]string{"cdcd.revision.headers": "true"}})
		s.request(http.MethodPost, "/connectors", map[string]any{"name": name, "config": config, "initial_state": initial})
	}
	s.request(http.MethodPatch, "/connectors/"+edited+"/config", map[string]string{"provide.transaction.metadata": "true"})
	s.request(http.MethodPost, "/connectors/"+created+"/restart?includeTasks=true", nil)
	for _, name := range []string{created, edited, deleted} {
		s.d.Until(30*time.Second, name+" has stored a position", func() bool { return s.state(name).N > 0 })
	}
	s.gtids.Exec(s.t, "INSERT INTO shop.accounts VALUES ("+strconv.Itoa(id)+", 'Ada')")
	for _, name := range []string{created, edited, deleted} {
		s.d.Until(30*time.Second, name+" has stored its topic", func() bool {
			return strings.Contains(s.request(http.MethodGet, "/connectors/"+name+"/topics", nil), name+".shop.accounts")
		})
	}
	offsets := s.request(http.MethodGet, "/connectors/"+created+"/offsets", nil)
	s.request(http.MethodPatch, "/connectors/"+stopped+"/offsets", json.RawMessage(strings.ReplaceAll(offsets, created, stopped)))
	s.request(http.MethodPut, "/connectors/"+deleted+"/topics/reset", nil)
	s.request(http.MethodDelete, "/connectors/"+deleted, nil)
}

// request sends body as JSON, unless it is nil, and returns the body of a successful response.
func (s *stages) request(method, path string, body any) string {
	s.t.Helper()
	var text []byte
	if body != nil {
		var err error
		if text, err = json.Marshal(body); err != nil {
			s.t.Fatal(err)
		}
	}
	response, ok := (&reader{t: s.t, release: recording(), http: s.d.HTTP()}).request(method, path+" "+string(text))
	if !ok || !strings.HasPrefix(response, "2") {
		s.t.Fatalf("%s %s: %s", method, path, response)
	}
	_, response, _ = strings.Cut(response, "\n")
	return response
}

// savedConfigs is the directory, in a daemon's Dir, that saveConfig writes to.
const savedConfigs = "saved"

// saveConfig saves the configuration that the release serves for a connector, if it has one.
func (s *stages) saveConfig(connector string) {
	s.t.Helper()
	if code, body := s.d.Get("/connectors/" + connector); code == http.StatusOK {
		s.d.Write(savedConfigs+"/"+connector+".json", body)
	}
}
