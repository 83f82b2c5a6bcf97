package daemon

import (
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/offsets"
)

// finalized is a cluster whose nodes all know of files.
func finalized(t *testing.T) *memory {
	t.Helper()
	m := newMemory()
	if err := m.Apply(t.Context(), offsets.SetLevel{Level: offsets.Level2}); err != nil {
		t.Fatal(err)
	}
	return m
}

// TestSubmit_OldFileAfterALostFolder: what another node's file has changed since stays.
func TestSubmit_OldFileAfterALostFolder(t *testing.T) {
	first := newFiles(t, finalized(t))
	first.starts("1")
	first.starts("2")
	second := newFiles(t, first.to)
	core, logs := observer.New(zap.InfoLevel)
	second.log = zap.New(core)
	second.starts("1")
	first.has("2")
	said := ""
	for _, e := range logs.TakeAll() {
		said += fmt.Sprintln(e.Level, e.Message, e.ContextMap())
	}
	if !strings.HasPrefix(said, "warn ignoring an outdated connector file") || !strings.Contains(said, "properties:[topic.prefix]") {
		t.Errorf("it says %s", said)
	}
	second.starts("1")
	first.has("2")
	second.starts("3")
	first.has("3")
	if said := fmt.Sprint(logs.FilterMessageSnippet("replaces").All()[0].ContextMap()); !strings.Contains(said, "properties:[topic.prefix]") {
		t.Errorf("of the new file it says %s", said)
	}
	first.starts("1") // while it knew 2 only
	first.has("3")
}

// TestSubmit_GoesBack: whoever has the present configuration may put an old one in its place.
func TestSubmit_GoesBack(t *testing.T) {
	first := newFiles(t, finalized(t))
	second := newFiles(t, first.to)
	for _, version := range []string{"1", "2", "1", "2"} {
		first.starts(version)
		first.has(version)
		second.starts(version)
		first.has(version)
	}
}

// TestSubmit_GivenBeforeTheUpgrade: the first change afterwards says what it replaces.
func TestSubmit_GivenBeforeTheUpgrade(t *testing.T) {
	first := newFiles(t, newMemory())
	first.starts("1")
	if f := first.to.state.File("shop"); f != (offsets.File{}) {
		t.Fatalf("an earlier release is told of %+v", f)
	}
	first.applies(offsets.SetLevel{Level: offsets.Level2})
	first.starts("2")
	newFiles(t, first.to).starts("1")
	first.has("2")
}

// TestSubmit_DeletedIsGivenByANewFolder as before.
func TestSubmit_DeletedIsGivenByANewFolder(t *testing.T) {
	first := newFiles(t, finalized(t))
	first.starts("1")
	first.starts("2")
	first.applies(offsets.DeleteConnector{Connector: "shop"})
	newFiles(t, first.to).starts("1")
	first.has("1")
}
