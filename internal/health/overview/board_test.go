package overview

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/internal/test/env/virtual"
)

// fakeCluster has connectors that ran first on n1 and then on n2.
type fakeCluster struct {
	view              atomic.Pointer[cluster.View]
	views, activities atomic.Int64
	hangs             atomic.Bool
	histories         map[string]History
	verifications     func(node string) (status.VerificationList, error)
	onCall            func() // runs before a view or an activity is returned
}

func newFake(v cluster.View) (*fakeCluster, *Board) {
	f := &fakeCluster{onCall: func() {}}
	f.view.Store(&v)
	return f, NewBoard(f)
}

func (f *fakeCluster) View(ctx context.Context) cluster.View {
	f.views.Add(1)
	v := *f.view.Load()
	v.Stale = v.Stale || ctx.Err() != nil
	f.onCall()
	return v
}

func (f *fakeCluster) Activity(ctx context.Context, node, _ string) (a NodeActivity, err error) {
	f.activities.Add(1)
	f.onCall()
	if f.hangs.Load() {
		<-ctx.Done()
		return a, errors.New("no response")
	}
	a.Generation = map[string]uint64{"n1": 1, "n2": 2}[node]
	a.Tables = []status.TableCounts{{Table: node}}
	return a, nil
}

func (f *fakeCluster) Verifications(_ context.Context, node, _ string) (status.VerificationList, error) {
	return f.verifications(node)
}

func (f *fakeCluster) Histories(context.Context, string) (map[string]History, error) {
	return f.histories, nil
}
func (*fakeCluster) Definition(string) (Definition, uint64) { return Definition{}, 0 }
func (*fakeCluster) Topics(string) []string                 { return nil }
func (*fakeCluster) Signals(string) *event.Signals          { return nil }

func TestBoard_ReadersShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := viewOf(healthyEntry())
		for i := range 50 {
			v.Connectors[strconv.Itoa(i)] = healthyEntry()
		}
		f, b := newFake(v)
		disconnected, cancel := context.WithCancel(t.Context())
		cancel()
		var wg sync.WaitGroup
		for i := range 50 {
			wg.Go(func() {
				for range 30 {
					d, found := b.Detail(disconnected, strconv.Itoa(i))
					expect(t, "true healthy", found, d.Health)
					virtual.Sleep(2 * time.Second)
				}
			})
		}
		wg.Wait()
		expect(t, "30 300", f.views.Load(), f.activities.Load())
	})
}

func TestBoard_KeepsLastKnownData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := viewOf(healthyEntry())
		v.Connectors["broken"] = entry{Target: "running", Node: "n2", Phase: "failed", Error: "denied"}
		f, b := newFake(v)
		b.Detail(t.Context(), "shop")
		f.hangs.Store(true)
		virtual.Sleep(time.Minute)
		d, _ := b.Detail(t.Context(), "shop")
		expect(t, "true n2", d.Stale != "", d.Tables[0].Table)

		stored := entry{Target: "running", Node: "n2"}
		v.Stale, v.Connectors = true, map[string]entry{"shop": stored, "broken": stored}
		f.view.Store(&v)
		virtual.Sleep(time.Minute - activityTimeout)
		o := b.Overview(t.Context())
		expect(t, "true 1m0s unknown denied", o.Stale != "", virtual.Since(o.Time), o.Nodes[0].Health, o.Connectors[0].Problem)
		s := o.Connectors[1]
		expect(t, "unknown ? 840", s.Health, figure(s.LagSeconds), figure(s.SecondsUntilLoss))
	})
}

func TestBoard_History(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := healthyEntry()
		f, b := newFake(viewOf(c))
		go b.Run(t.Context())
		for _, c.Error = range []string{"", "sink: down", "", "sink: down"} {
			f.view.Store(new(viewOf(c)))
			virtual.Sleep(time.Minute)
		}
		pause(&c)
		f.view.Store(new(viewOf(c)))
		virtual.Sleep(2*time.Hour + time.Second)

		peer, restarted := newFake(viewOf(c))
		peer.histories = b.Histories()
		go restarted.Run(t.Context())
		synctest.Wait()
		for _, b := range []*Board{b, restarted} {
			d, _ := b.Detail(t.Context(), "shop")
			expect(t, "360 0 NaN n2", len(d.History), d.History[0].RowsPerSecond, d.History[0].LagSeconds, d.Tables[0].Table)
			expect(t, "1 2 n2", len(d.Errors), d.Errors[0].Count, d.Errors[0].Node)
			b.Forget("shop")
			d, _ = b.Detail(t.Context(), "shop")
			expect(t, "[] []", d.History, d.Errors)
		}
	})
}

func TestBoard_ActionDuringRequest(t *testing.T) {
	c := healthyEntry()
	f, b := newFake(viewOf(c))
	f.onCall = sync.OnceFunc(func() {
		pause(&c)
		f.view.Store(new(viewOf(c)))
		b.Invalidate()
	})
	expect(t, "running paused", b.Overview(t.Context()).Connectors[0].State, b.Overview(t.Context()).Connectors[0].State)
}

func TestBoard_ActivityPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, b := newFake(viewOf(healthyEntry()))
		b.Overview(t.Context())
		f.onCall = func() { panic("bug") }
		d, _ := b.Detail(t.Context(), "shop")
		expect(t, "true", strings.Contains(d.Stale, "internal error"))
	})
}

// An election or a restart of the observing node is not another occurrence of an error.
func TestBoard_PersistentError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failed := entry{Target: "running", Node: "n2", Phase: "failed", Error: strings.Repeat("table ", 1000) + "the fix"}
		f, b := newFake(viewOf(failed))
		for _, c := range []entry{failed, {Target: "running", Node: "n2"}, failed} {
			f.view.Store(new(viewOf(c)))
			b.Overview(t.Context())
			virtual.Sleep(time.Minute)
		}
		peer, restarted := newFake(viewOf(failed))
		peer.histories = b.Histories()
		go restarted.Run(t.Context())
		synctest.Wait()
		e := restarted.Histories()["shop"].Errors[0]
		expect(t, "1 3m0s true", e.Count, virtual.Since(e.Time), strings.HasSuffix(e.Message, "the fix"))
	})
}

func TestBoard_BoundsCopiedErrors(t *testing.T) {
	h, b := &History{}, NewBoard(nil)
	for i := range 1000 {
		h.noteFailure(status.Summary{Health: status.Failing, Problem: strconv.Itoa(i) + strings.Repeat("x", 1000)}, time.Unix(int64(i), 0))
		b.histories[strconv.Itoa(i)] = h
	}
	copied := b.Histories()["0"].Errors
	expect(t, "20 2 999", len(h.Errors), len(copied), copied[0].Time.Unix())
}

func TestBoard_PausedWithArchiveError(t *testing.T) {
	c := healthyEntry()
	pause(&c)
	c.Source.Archive.Error = "denied"
	_, b := newFake(viewOf(c))
	d, _ := b.Detail(t.Context(), "shop")
	expect(t, "0 archive: denied", figure(d.RowsPerSecond), d.Errors[0].Message)
}

func TestIndexError_IgnoresLocalPort(t *testing.T) {
	all := []status.RecentError{{Message: "read tcp a:1->b:3307"}, {Message: "read tcp a:1->b:3306"}}
	expect(t, "1", indexError(all, status.RecentError{Message: "read tcp a:2->b:3306"}))
}
