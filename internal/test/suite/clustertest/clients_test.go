package clustertest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pythontest"
)

// TestClients has clients that were written for Kafka Connect operate connectors by way of
// one node, while the leader is killed: they notice nothing. When it comes back with an empty
// folder, and the file that a connector had at first, it changes no connector.
func TestClients(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	python := pythontest.Interpreter(t)
	server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Start(t, kafkatest.Config{})
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)")
	kept := daemontest.Capturing(server, db, 1)
	kept["topic.prefix"], kept["database.server.id"] = "kept", "7799"
	c := New(t, Config{Kafka: kafka, MySQL: server, Connectors: map[string]map[string]string{"kept": kept}})
	c.Start()
	c.Owner("kept")
	leader := c.Leader()
	asked := c.Others(leader)[0]

	const rounds = 3
	text, err := json.Marshal(withMySQLFromEnv(map[string]map[string]string{"": daemontest.Capturing(server, db, 1)})[""])
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), python, "testdata/clients.py", "http://"+asked.HTTP(), strconv.Itoa(rounds))
	var problems bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(text), &problems
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines, done := bufio.NewScanner(out), 0
	for ; lines.Scan(); done++ {
		if done == 0 {
			leader.Kill()
		}
	}
	if err := cmd.Wait(); err != nil || done != rounds {
		t.Fatalf("after %d of %d rounds: %v\n%s", done, rounds, err, problems.String())
	}
	kept = withMySQLFromEnv(map[string]map[string]string{"": kept})[""]
	kept["max.batch.size"] = "1000"
	if code, text := asked.Configure("kept", kept); code != http.StatusOK {
		t.Fatalf("the connector is not changed: %d %s", code, text)
	}
	before := configured(t, asked)
	if err := os.RemoveAll(filepath.Join(leader.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	leader.Start()
	c.Ready()
	if after := configured(t, leader); !reflect.DeepEqual(after, before) || after["kept"]["max.batch.size"] != "1000" {
		t.Errorf("the connectors were %v, and are %v", before, after)
	}

	last := fmt.Sprintf("client-%d", rounds-1)
	server.Exec(t, "INSERT INTO "+db+".t VALUES (1)")
	c.Until(30*time.Second, "the row has arrived", func() bool {
		records, err := kafka.Read(t.Context(), strings.Join([]string{last, db, "t"}, "."))
		return err == nil && len(records) == 1
	})
}

// configured are the configurations of all connectors, as a node shows them.
func configured(t *testing.T, n *Node) map[string]map[string]string {
	t.Helper()
	_, text := n.Get("/connectors?expand=info")
	var all map[string]struct {
		Info struct{ Config map[string]string }
	}
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	configs := map[string]map[string]string{}
	for name, c := range all {
		configs[name] = c.Info.Config
	}
	return configs
}
