package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/daemon"
	"cdcd/internal/test/env/daemontest"
)

func TestCluster_LocalAndRemote(t *testing.T) {
	t.Parallel()
	path, _ := configured(t)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const token = "0123456789abcdef0123"
	if err := os.WriteFile(path, []byte(strings.Replace(string(text), "http: {", "http: {membership: true, token: "+token+", ", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	settings, err := daemon.LoadSettings(path, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	d, err := daemon.Start(t.Context(), settings, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = d.Stop(t.Context()) }()
	address := " --address " + daemontest.Address(t)
	for config, via := range map[string]string{path: "", path + ".missing": " --token " + token + " --node http://" + d.Addr()} {
		for _, step := range []struct {
			line, want string
			members    int
			drained    bool
		}{
			{"drain n1", "Draining node n1.", 1, true},
			{"undrain n1", "Node n1 can run", 1, false},
			{"transfer n1", "leadership to n1.", 1, false},
			{"finalize", "is finalized.", 1, false},
			{"join n2" + address, "Node n2 is a member.", 2, false},
			{"remove n2", "Removed node n2", 1, false},
		} {
			says(t, step.line+via, does(t, config, "cluster "+step.line+via), step.want)
			var v cluster.View
			if err := json.Unmarshal([]byte(does(t, config, "cluster status --json"+via)), &v); err != nil || len(v.Members) != step.members || v.Members[0].Drained != step.drained {
				t.Fatalf("after %s%s: %+v, %v", step.line, via, v.Members, err)
			}
		}
		says(t, "status"+via, does(t, config, "cluster status"+via), "leader")
		for line, want := range map[string]string{"remove n1": "is the leader", "drain n9": "no such node", "join" + address: "requires the id"} {
			if out, err := commands(t, config, "cluster "+line+via); err == nil || !strings.Contains(err.Error(), want) || out != "" {
				t.Errorf("%s%s: %q, %v; want %q", line, via, out, err, want)
			}
		}
	}
	says(t, "the old spelling", does(t, path, "cluster join --node n3"+address), "Node n3 is a member.")
}

func TestClusterRecover_PrintsOnlyJSON(t *testing.T) {
	t.Parallel()
	path, cfg := configured(t)
	if err := running(t, cfg).Close(); err != nil {
		t.Fatal(err)
	}
	var plan struct {
		Index uint64
		After []cluster.Member
	}
	if out := does(t, path, "cluster recover --json --yes"); json.Unmarshal([]byte(out), &plan) != nil || plan.Index == 0 || len(plan.After) != 1 || !plan.After[0].Voter {
		t.Error(out)
	}
}
