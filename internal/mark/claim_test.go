package mark

import "testing"

func claimedCause() (Cause, Key) {
	o := Output{Table: tableID("a")}
	return Cause{Reason: Cascade, Outputs: []Output{o}}, Key{o, Cascade}
}

func here() string { return "here" }

func (g *rig) expectScans(want int) {
	g.t.Helper()
	if got := g.Unclaimed(g.List()); len(got) != want {
		g.t.Fatalf("%d marks need a scan, want %d: %v", len(got), want, got)
	}
}

func TestClaim_LastOneClearsMark(t *testing.T) {
	g := newRig(t)
	c, key := claimedCause()
	g.Claim(c, "cause", here)
	g.Claim(c, "cause", here)
	g.Settle(key, 1)
	g.expect("a cascade")
	g.expectScans(0)
	if !g.IsAllClaimed() {
		t.Error("the mark is not claimed")
	}
	g.Settle(key, 1)
	g.expect("")
	if g.IsAllClaimed() || len(g.claims) > 0 {
		t.Errorf("claims remain: %v", g.claims)
	}
}

func TestClaim_OtherCauseKeepsMark(t *testing.T) {
	c, key := claimedCause()
	claim := func(g *rig) { g.Claim(c, "cause", here) }
	repeat := func(g *rig) { g.Repeat(c, "cause", here) }
	for name, steps := range map[string][]func(*rig){
		"before":    {repeat, claim},
		"after":     {claim, repeat}, // the repetition keeps the serial
		"written":   {claim, func(g *rig) { g.commit(c) }},
		"renewed":   {claim, func(g *rig) { g.Renew(key.Output, []Reason{Cascade}) }},
		"abandoned": {claim, claim, func(g *rig) { g.Abandon(key, 1) }},
		"crash":     {claim, func(g *rig) { g.expect("a cascade"); g.crash() }, claim},
	} {
		t.Run(name, func(t *testing.T) {
			g := newRig(t)
			for _, step := range steps {
				step(g)
			}
			claim(g)
			g.Settle(key, 2)
			g.expect("a cascade")
			g.expectScans(1)
		})
	}
}

func TestClaim_ScanEndsOnlyEarlierCauses(t *testing.T) {
	c, key := claimedCause()
	for _, later := range []bool{false, true} {
		g := newRig(t)
		g.commit(c)
		through, err := g.Checkpoint(t.Context())
		g.check(err)
		g.Claim(c, "cause", here)
		if later {
			g.Repeat(c, "cause", here)
		}
		g.Claim(c, "cause", here)
		_, err = g.Clear(t.Context(), Selector{Through: through}, "verification")
		g.check(err)
		g.expect("a cascade")
		g.Settle(key, 2)
		g.expect(map[bool]string{true: "a cascade"}[later])
	}
}
