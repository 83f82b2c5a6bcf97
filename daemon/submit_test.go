package daemon

import (
	"context"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// memory is a cluster that others change, too.
type memory struct {
	state *offsets.State
	index uint64
}

func newMemory() *memory { return &memory{state: offsets.New()} }

func (m *memory) Read(look func(*offsets.State)) { look(m.state) }

func (m *memory) Apply(_ context.Context, c offsets.Command) error {
	m.index++
	return m.state.Apply(m.index, c)
}

// files is a node with the connector shop in its files.
type files struct {
	t    *testing.T
	data string
	key  property.Key
	to   *memory

	good    func(context.Context, string) (bool, error)
	waiting []string
	refused rejectedFiles
	log     *zap.Logger
}

func newFiles(t *testing.T, to *memory) *files {
	t.Helper()
	f := &files{t: t, data: t.TempDir(), to: to, log: zap.NewNop()}
	f.secret("a text that nobody knows")
	return f
}

func (f *files) secret(text string) {
	f.t.Helper()
	var err error
	if f.key, err = property.NewKey(property.NewSecret(text)); err != nil {
		f.t.Fatal(err)
	}
}

// submitAndWait submits connector files and waits for the added-table checks.
func submitAndWait(ctx context.Context, s submission, all []configfile.Connector) (rejectedFiles, error) {
	var checks sync.WaitGroup
	defer checks.Wait()
	return s.submitFiles(ctx, all, &checks)
}

// starts has the node start while the file says version, "" for no file.
func (f *files) starts(version string) {
	f.t.Helper()
	var all []configfile.Connector
	if version != "" {
		all = []configfile.Connector{{Name: "shop", Config: property.Map{"topic.prefix": version, "database.password": "hunter2"}, Path: "shop.json"}}
	}
	s := submission{registry: f.to, key: f.key, dataDir: f.data, log: f.log, decryptsElsewhere: f.good, rejected: f.refused}
	waiting, err := submitAndWait(f.t.Context(), s, all)
	if err != nil {
		f.t.Fatal(err)
	}
	f.waiting = waiting.causedBy(errOtherSecret).connectorNames()
}

// has checks which version the cluster has, "" for none, and returns its revision.
func (f *files) has(version string) uint64 {
	f.t.Helper()
	config := f.to.state.Config("shop")
	if config == nil {
		if version != "" {
			f.t.Fatalf("the cluster has no connector, not %s", version)
		}
		return 0
	}
	props, err := openConfig(f.key, "shop", config)
	if err != nil || props["topic.prefix"] != version {
		f.t.Fatalf("the cluster has %q, not %q: %v", props["topic.prefix"], version, err)
	}
	return f.to.state.Revision("shop")
}

func (f *files) applies(c offsets.Command) {
	f.t.Helper()
	if err := f.to.Apply(f.t.Context(), c); err != nil {
		f.t.Fatal(err)
	}
}

func TestSubmit_UnchangedFileChangesNothing(t *testing.T) {
	f := newFiles(t, newMemory())
	f.starts("1")
	before := f.has("1")
	f.starts("1")
	if after := f.has("1"); after != before {
		t.Fatalf("revision %d after %d", after, before)
	}
	f.starts("2")
	f.has("2")
}

// TestSubmit_OlderFileOfAnotherNode: the nodes get their new files one after the
// other, and may be restarted in between.
func TestSubmit_OlderFileOfAnotherNode(t *testing.T) {
	first := newFiles(t, newMemory())
	second := newFiles(t, first.to)
	first.starts("1")
	second.starts("1")
	first.starts("2")
	second.starts("1")
	first.has("2")
	second.starts("2")
	second.starts("2")
	first.starts("2")
	first.has("2")
}

// TestSubmit_RefusedFileIsNotAway: once it is corrected it is as old as before.
func TestSubmit_RefusedFileIsNotAway(t *testing.T) {
	for _, name := range []string{"shop", ""} {
		first := newFiles(t, newMemory())
		second := newFiles(t, first.to)
		first.starts("1")
		second.starts("2")
		first.refused = rejectedFiles{{connector: name}}
		first.starts("")
		first.refused = nil
		first.starts("1")
		first.has("2")
	}
}

func TestSubmit_KeepsTheTarget(t *testing.T) {
	f := newFiles(t, newMemory())
	f.starts("1")
	f.applies(offsets.SetTarget{Connector: "shop", Target: offsets.Stopped})
	for _, version := range []string{"1", "2"} {
		f.starts(version)
		f.has(version)
		if got := f.to.state.Target("shop"); got != offsets.Stopped {
			t.Fatalf("with the file %s the target is %s", version, got)
		}
	}
}

func TestSubmit_DeletedStaysDeleted(t *testing.T) {
	f := newFiles(t, newMemory())
	f.starts("1")
	f.applies(offsets.DeleteConnector{Connector: "shop"})
	f.starts("1")
	f.has("")
	f.starts("2")
	f.has("2")
}

// TestSubmit_FileThatWasAwayIsNew is the way back after a deletion.
func TestSubmit_FileThatWasAwayIsNew(t *testing.T) {
	f := newFiles(t, newMemory())
	f.starts("1")
	f.starts("")
	f.has("1")
	f.applies(offsets.DeleteConnector{Connector: "shop"})
	f.starts("1")
	f.has("1")
}

// TestSubmit_NewSecret: what was sealed with another cluster.secret is sealed anew.
func TestSubmit_NewSecret(t *testing.T) {
	f := newFiles(t, newMemory())
	f.starts("1")
	f.secret("another text that nobody knows")
	f.starts("1")
	f.has("1")
}

// TestSubmit_OtherSecretReplacesNothing: a node with a mistyped cluster.secret must not
// stop connectors that run on others. Where no other node can open what the cluster has,
// the secret was changed.
func TestSubmit_OtherSecretReplacesNothing(t *testing.T) {
	first := newFiles(t, newMemory())
	second := newFiles(t, first.to)
	first.starts("1")
	second.starts("1")
	good := true
	second.good = func(context.Context, string) (bool, error) { return good, nil }
	second.secret("another text that nobody knows")
	for _, version := range []string{"1", "2"} {
		second.starts(version)
		first.has("1")
		if len(second.waiting) != 1 {
			t.Fatalf("%v have to wait", second.waiting)
		}
	}
	second.secret("a text that nobody knows")
	second.starts("1")
	first.has("1")
	second.secret("another text that nobody knows")
	good = false
	second.starts("1")
	second.has("1")
	if len(second.waiting) > 0 {
		t.Fatalf("%v have to wait", second.waiting)
	}
}

func TestOpensElsewhere(t *testing.T) {
	f := func(want bool, members int, node, reason string) {
		t.Helper()
		v := cluster.View{Node: "n1", Members: make([]cluster.Member, members), Connectors: map[string]cluster.ConnectorView{"shop": {Node: node, Error: reason}}}
		if decryptsOnOtherNodes(v, "shop") != want {
			t.Errorf("%d members, on %q: %s", members, node, reason)
		}
	}
	_, unopened := property.Key{}.Open("shop", property.Map{"database.password": "${sealed:AAAA}"})
	f(true, 3, "n2", "")
	f(true, 3, "n2", "no binlog")
	f(true, 3, "", "")
	f(true, 3, "n1", unopened.Error())
	f(false, 3, "n2", unopened.Error())
	f(false, 1, "n1", "")
}

func TestSubmit_RecoveredClusterIsGivenAll(t *testing.T) {
	f := newFiles(t, newMemory())
	f.starts("1")
	f.to = newMemory() // that the connector had not reached
	if err := ForgetSubmitted(f.data); err != nil {
		t.Fatal(err)
	}
	f.starts("1")
	f.has("1")
	if err := ForgetSubmitted(t.TempDir()); err != nil {
		t.Fatal(err)
	}
}

func TestSubmit_KeepsNoPassword(t *testing.T) {
	f := newFiles(t, newMemory())
	f.starts("1")
	given, err := readSubmitted(f.data)
	if err != nil || len(given) != 1 {
		t.Fatalf("%v, %v", given, err)
	}
	if text := string(given["shop"]); strings.Contains(text, "hunter2") {
		t.Fatal(text)
	}
}
