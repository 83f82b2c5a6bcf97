package cluster

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/offsets"
)

// TestStalls_OnceOnEachNode follows a connector through what its nodes say: a
// word is a second, the node and whether the connector gets on there.
func TestStalls_OnceOnEachNode(t *testing.T) {
	for _, c := range []struct{ what, said, avoid string }{
		{"it gets on", "a+ a+ a+ a+", ""},
		{"a moment", "a- a- a+ a-", ""},
		{"for long", "a- a- a- a-", "a"},
		{"for long, and not yet on the next", "a- a- a- a- b- b-", "a"},
		{"for long on two", "a- a- a- a- b- b- b- b-", "a b"},
		{"on the next it does", "a- a- a- a- b+ b+", "a"},
		{"on the next it does for long", "a- a- a- a- b+ b+ b+ b+", ""},
		{"it does now and then", "a- a- a- a- b+ b+ b- b+ b+ b-", "a"},
	} {
		o, now, avoid := stalls{}, time.Now(), map[string]bool(nil)
		for word := range strings.FieldsSeq(c.said) {
			avoid = o.observe("c", word[:1], word[1] == '+', now, 3*time.Second)
			now = now.Add(time.Second)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(avoid)), " "); got != c.avoid {
			t.Errorf("%s, %s: avoids %q, want %q", c.what, c.said, got, c.avoid)
		}
	}
}

func TestReport_GetsOn(t *testing.T) {
	for r, want := range map[Report]bool{
		{Phase: "running"}:                       true,
		{Phase: "starting"}:                      true,
		{Phase: "running", Error: "no route"}:    false,
		{Phase: "starting", Error: "no route"}:   false,
		{Phase: phaseFailed, Error: "a bad DDL"}: true,
	} {
		if r.isHealthy() != want {
			t.Errorf("%+v: %v", r, !want)
		}
	}
}

func TestStalls_SlowStartIsNoRecovery(t *testing.T) {
	p, now := newPlacer(&Node{cfg: Config{Timing: Timing{Stable: time.Second}}}), time.Now()
	avoidsFirst := func(node string, r Report) bool {
		p.stalledNodes("shop", offsets.Placement{Node: node}, r, now)
		now = now.Add(time.Minute)
		return p.stalledNodes("shop", offsets.Placement{Node: node}, r, now)["a"]
	}
	if !avoidsFirst("a", Report{Phase: phaseRunning, Error: "timeout"}) || !avoidsFirst("b", Report{Phase: phaseStarting}) {
		t.Error("the connector may return to the node on which it stalled")
	}
	if avoidsFirst("b", Report{Phase: phaseRunning}) {
		t.Error("the node is avoided after the connector has recovered")
	}
}

func TestStalls_NodesAreRetried(t *testing.T) {
	all, now := stalls{}, time.Now()
	stallOn := func(node string, d time.Duration) map[string]bool {
		all.observe("shop", node, false, now, time.Second)
		now = now.Add(d)
		return all.observe("shop", node, false, now, time.Second)
	}
	stallOn("a", time.Second)
	if avoid := stallOn("b", 14*time.Minute); len(avoid) != 2 {
		t.Errorf("avoids %v, want both nodes", avoid)
	}
	if avoid := stallOn("b", time.Minute); avoid["a"] || !avoid["b"] {
		t.Errorf("avoids %v, want only the current node", avoid)
	}
	if avoid := stallOn("a", time.Second); len(avoid) != 2 {
		t.Errorf("avoids %v after the second round, want both nodes", avoid)
	}
}
