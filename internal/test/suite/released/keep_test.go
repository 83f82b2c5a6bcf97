package released_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/clustertest"
	"cdcd/internal/test/suite/released"
	"cdcd/offsets"
)

// recording returns the release whose test data is being recorded, or "".
func recording() released.Release { return released.Release(os.Getenv("CDCD_RELEASED_KEEP")) }

// archives returns the function that records each archive of a release, by archive name.
func archives(release released.Release) map[string]func(*testing.T) {
	all := map[string]func(*testing.T){"fresh": keepFresh, "alone": keepAlone, "large": keepLarge, "three": keepThree}
	if release != released.V01 {
		all["rest"] = keepREST
		all["unfinalized"] = func(t *testing.T) { t.Helper(); keepUpgraded(t, false) }
		all["finalized"] = func(t *testing.T) { t.Helper(); keepUpgraded(t, true) }
	}
	if release >= released.V03 {
		all["features"], all["archived"], all["pulsar"] = keepFeatures, keepArchived, keepPulsar
	}
	if release >= released.V04 {
		all["marks"] = keepMarks
	}
	return all
}

// TestKeep records the archives of a release with that release's binary.
func TestKeep(t *testing.T) {
	if recording() == "" {
		t.Skip("records testdata/released/<release>; runs only with CDCD_RELEASED_KEEP=<release>")
	}
	for name, record := range archives(recording()) {
		t.Run(name, record)
	}
}

// keepAlone records a single node that was killed with connectors in many states.
func keepAlone(t *testing.T) {
	t.Helper()
	s := newStages(t, recording(), kafkatest.Fake(t))
	keep(t, s.kafka, []*daemontest.Daemon{s.d}, slices.Collect(maps.Keys(s.tails)))
}

// keepFresh keeps a node without connectors.
func keepFresh(t *testing.T) {
	t.Helper()
	kafka := kafkatest.Fake(t)
	d := daemontest.New(t, daemontest.Config{Binary: daemontest.Released(t, recording()), Kafka: kafka.Bootstrap()})
	d.Write("connectors.d/README", "")
	d.Write("data/secret", secret)
	d.Start()
	d.Ready()
	d.Stop()
	keep(t, kafka, []*daemontest.Daemon{d}, nil)
}

// many is how many tables it takes for a state above 16 KB.
const many = 500

// keepLarge keeps a copy of many tables.
func keepLarge(t *testing.T) {
	t.Helper()
	server, kafka := mysqltest.Start(t, mysqltest.MySQL97), kafkatest.Fake(t)
	server.Exec(t, "CREATE DATABASE shop", account)
	for i := range many {
		server.Exec(t, fmt.Sprintf("CREATE TABLE shop.orders_of_%d (id INT PRIMARY KEY); INSERT INTO shop.orders_of_%d VALUES (1)", i, i))
	}
	s, all := rig(t, kafka), map[string]capture{"large": {server, map[string]string{"table.include.list": "shop.*", "snapshot.mode": "initial"}}}
	s.prepare(recording(), all)
	s.add(all)
	s.ways["large"].Delay(late)
	s.d.Start()
	s.d.Until(time.Minute, "some tables are copied", func() bool {
		p := s.state("large").Snapshot
		return p != nil && p.Rows > 10
	})
	s.d.Kill()
	if p := s.state("large").Snapshot; p.IsComplete() {
		t.Fatal("the copy was too fast")
	}
	keep(t, kafka, []*daemontest.Daemon{s.d}, []string{"large"})
}

// keepThree keeps the folders of a cluster of three, of which one is drained.
func keepThree(t *testing.T) {
	t.Helper()
	startThree(t, recording()).drainAndKeep()
}

// threeNodes is a cluster with the connectors orders and rests.
type threeNodes struct {
	*clustertest.Cluster
	t      *testing.T
	server *mysqltest.Server
	kafka  *kafkatest.Cluster
}

// startThree starts a cluster of a release, and returns when its connectors run.
func startThree(t *testing.T, release released.Release) *threeNodes {
	t.Helper()
	server, kafka := mysqltest.Start(t, mysqltest.MySQL97), kafkatest.Fake(t)
	server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.orders (id INT PRIMARY KEY)", account)
	props := map[string]map[string]string{}
	for i, name := range []string{"orders", "rests"} {
		props[name] = map[string]string{
			"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": name, "snapshot.mode": "no_data",
			"database.server.id": fmt.Sprint(6000 + i), "database.user": "cdcd", "database.password": password, "table.include.list": "shop.orders",
		}
	}
	c := clustertest.New(t, clustertest.Config{Binary: daemontest.Released(t, release), Kafka: kafka, MySQL: server, Connectors: props})
	c.Start()
	c.Owner("orders")
	c.Owner("rests")
	return &threeNodes{c, t, server, kafka}
}

func (c *threeNodes) runCommand(args ...string) {
	c.t.Helper()
	if out, err := c.Nodes[0].Command(args...); err != nil {
		c.t.Fatalf("%v\n%s", err, out)
	}
}

// drainAndKeep drains n3, pauses both connectors, kills the nodes and records the archive.
func (c *threeNodes) drainAndKeep() {
	c.t.Helper()
	c.server.Exec(c.t, "INSERT INTO shop.orders VALUES (1)")
	c.runCommand("connectors", "pause", "rests")
	c.runCommand("cluster", "drain", "n3")
	c.Until(30*time.Second, "the node is drained, and the change in raft", func() bool {
		v := c.View()
		return v.Connectors["rests"].Node == "" && v.Connectors["orders"].Node != "n3" && v.Connectors["orders"].N > 0
	})
	c.runCommand("connectors", "pause", "orders")
	c.Until(30*time.Second, "the connectors are at rest", func() bool { return c.View().Connectors["orders"].Node == "" })
	time.Sleep(3 * time.Second) //nolint:forbidigo // only when recording: the last raft entries reach every node
	var daemons []*daemontest.Daemon
	for _, n := range c.Nodes {
		n.Kill()
		daemons = append(daemons, n.Daemon)
	}
	keep(c.t, c.kafka, daemons, []string{"orders", "rests"})
}

// keep writes the archive that is named after the subtest, from daemons that have exited. It
// copies the data directories first, because the release's commands modify them.
func keep(t *testing.T, kafka *kafkatest.Cluster, daemons []*daemontest.Daemon, connectors []string) {
	t.Helper()
	dir, first := t.TempDir(), daemons[0]
	k := kept{Cluster: "test", Secret: secretOf(first), Topics: map[string]topic{}, Next: map[string]string{}}
	copied := os.CopyFS(filepath.Join(dir, "connectors.d"), os.DirFS(filepath.Join(first.Dir, "connectors.d")))
	for i, d := range daemons {
		k.Nodes = append(k.Nodes, fmt.Sprintf("n%d", i+1))
		copied = errors.Join(copied, os.CopyFS(filepath.Join(dir, k.Nodes[i]), os.DirFS(filepath.Join(d.Dir, "data"))))
	}
	if copied != nil {
		t.Fatal(copied)
	}
	for _, connector := range connectors {
		k.Topics[connector] = stored(t, kafka, "__cdcd-state-"+connector)
		if said, ok := k.Topics[connector].State.(map[string]any); ok {
			k.Kafka = said["kafka"].(string)
		}
		// cdcd offsets show knows only connectors that have a file.
		if _, err := os.Stat(filepath.Join(dir, "connectors.d", connector+".json")); err == nil && len(daemons) == 1 {
			k.Next[connector] = next(t, first, connector)
		}
	}
	if _, err := os.Stat(filepath.Join(first.Dir, "data", "archive")); err == nil {
		k.Archives = readArchives(t, first, connectors)
	}
	for i, d := range daemons {
		known := recovered(t, d)
		if i > 0 && fmt.Sprint(plain(t, known)) != fmt.Sprint(plain(t, k.State)) {
			t.Fatalf("%s knows something else than the others", k.Nodes[i])
		}
		k.State = known
	}
	text, err := json.MarshalIndent(k, "", " ")
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "kept.json"), text, 0o600)); err != nil {
		t.Fatal(err)
	}
	pack(t, dir, recording(), path.Base(t.Name()))
}

// secretOf is cluster.secret, or what a node alone has in its place.
func secretOf(d *daemontest.Daemon) string {
	if m := regexp.MustCompile(`secret: "([^"]+)"`).FindStringSubmatch(d.Read("cdcd.yaml")); m != nil {
		return m[1]
	}
	return d.Read("data/secret")
}

// next is where the release would go on with a connector.
func next(t testing.TB, d *daemontest.Daemon, connector string) string {
	t.Helper()
	out, err := d.Command("offsets", "show", "--connector", connector)
	_, next, found := strings.Cut(out, "  next start: ")
	if err != nil || !found {
		t.Fatalf("%s: %v\n%s", connector, err, out)
	}
	return strings.TrimSpace(next)
}

// stored reads a state topic.
func stored(t testing.TB, kafka *kafkatest.Cluster, name string) (out topic) {
	t.Helper()
	records, err := kafka.Read(t.Context(), name)
	if err != nil {
		return out // the topic was deleted
	}
	last := map[string]int{}
	for i, r := range records {
		last[string(r.Key)] = i
	}
	for i, r := range records {
		if last[string(r.Key)] != i || r.Value == nil {
			continue
		}
		out.Records = append(out.Records, record{string(r.Key), r.Value})
		if string(r.Key) == "state" {
			out.State = parsed(t, stated(t, r.Value))
			continue
		}
		if !strings.HasPrefix(string(r.Key), "table/") {
			continue
		}
		var one table
		if _, err := fmt.Sscanf(string(r.Key), "table/%d/", &one.Version); err != nil {
			t.Fatal(err)
		}
		one.Definition = parsed(t, unsnapped(t, r.Value))
		out.Tables = append(out.Tables, one)
	}
	return out
}

// image is a release's raft snapshot: JSON after a header of six bytes, compressed from level
// 2 on.
type image struct {
	Level         offsets.Level
	Index, Placed uint64
	Nodes         map[string]any
	Connectors    map[string]struct {
		connector

		Config []byte `json:"config"`
		Tables []struct {
			Version uint64
			Hash    string
		} `json:"tables"`
	}
	Definitions map[string][]byte
}

// recovered is what the release itself finds in a data folder: cdcd cluster recover writes
// all there is to a snapshot.
func recovered(t testing.TB, d *daemontest.Daemon) state {
	t.Helper()
	if out, err := d.Command("cluster", "recover", "--yes"); err != nil {
		t.Fatalf("cdcd cluster recover: %v\n%s", err, out)
	}
	paths, err := filepath.Glob(filepath.Join(d.Dir, "data", "snapshots", "*", "state.bin"))
	if err != nil || len(paths) == 0 {
		t.Fatal("there is no snapshot", err)
	}
	// The folders are called <term>-<index>-<milliseconds>.
	made := func(path string) string { return path[strings.LastIndex(path, "-"):] }
	frame, err := os.ReadFile(slices.MaxFunc(paths, func(a, b string) int { return strings.Compare(made(a), made(b)) }))
	if err != nil {
		t.Fatal(err)
	}
	body := frame[6:]
	if !json.Valid(body) {
		body = unsnapped(t, body)
	}
	var i image
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber() // a producer ID may not fit a float64
	if err := decoder.Decode(&i); err != nil {
		t.Fatal(err)
	}
	return i.state(t, d)
}

// state has the definitions where they are used, and the configurations as they were
// given.
func (i image) state(t testing.TB, d *daemontest.Daemon) state {
	t.Helper()
	unpacker, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer unpacker.Close()
	out := state{Level: i.Level, Index: i.Index, Placed: i.Placed, Nodes: i.Nodes, Connectors: map[string]connector{}}
	for name, known := range i.Connectors {
		c := known.connector
		c.Target = cmp.Or(c.Target, "running")
		if c.Placement == nil {
			c.Placement = map[string]any{"generation": 0}
		}
		if known.Config != nil {
			c.Config = submittedConfig(t, d, name)
		}
		for _, ref := range known.Tables {
			definition, err := unpacker.DecodeAll(i.Definitions[ref.Hash], nil)
			if err != nil {
				t.Fatal(err)
			}
			c.Tables = append(c.Tables, table{ref.Version, parsed(t, definition)})
		}
		out.Connectors[name] = c
	}
	return out
}

// submittedConfig returns a connector's configuration in clear text: the one that saveConfig
// saved, or else the one in the connector's file.
func submittedConfig(t testing.TB, d *daemontest.Daemon, connector string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(d.Dir, savedConfigs, connector+".json"))
	if err != nil {
		text = []byte(d.Read("connectors.d/" + connector + ".json"))
	}
	var file struct{ Config map[string]string }
	if err := json.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	delete(file.Config, "name") // the REST API adds it to the stored properties
	return file.Config
}
