package web

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/api/internal/web/view"
	"cdcd/internal/health/status"
	"cdcd/internal/test/env/virtual"
)

func TestPageCache_LimitsRendering(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c pageCache
		pollForMinute := func(users int) (renders int) {
			for i := range 30 * users {
				c.load(view.Page{User: strconv.Itoa(i % users)}, pageState{}, func() []byte { renders++; return nil })
				virtual.Sleep(2 * time.Second / time.Duration(users))
			}
			return renders
		}
		if got := pollForMinute(10); got != 300 {
			t.Errorf("10 pages were rendered %d times, want every refresh", got)
		}
		if got := pollForMinute(50); got < 450 || got > 550 {
			t.Errorf("50 pages were rendered %d times, want about every third refresh", got)
		}
		pollForMinute(200)
		if len(c.pages) > maxCachedPages {
			t.Errorf("%d pages are cached", len(c.pages))
		}
		pollForMinute(1)
		if len(c.pages) != 1 {
			t.Errorf("%d pages are cached after all but one were closed", len(c.pages))
		}
	})
}

func TestPageCache_ShowsNewStateImmediately(t *testing.T) {
	for i, change := range []func(*pageState){
		func(s *pageState) { s.stale = "no leader" },
		func(s *pageState) { s.outcome.Action = view.Pause },
		func(s *pageState) { s.nodes = []status.Node{{State: "down"}} },
		func(s *pageState) { s.connectors = []status.Summary{{Health: status.Failing}} },
		func(s *pageState) { s.connectors = []status.Summary{{Target: "paused"}} },
	} {
		var c pageCache
		state := pageState{nodes: []status.Node{{}}, connectors: []status.Summary{{}}}
		c.load(view.Page{}, state, func() []byte { return []byte("old") })
		change(&state)
		if got := c.load(view.Page{}, state, func() []byte { return []byte("new") }); string(got) != "new" {
			t.Errorf("change %d is not shown", i)
		}
	}
}
