package auto

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify"
	"cdcd/internal/verify/spill"
)

// scan is a job that reads for a number of seconds.
type scan struct {
	job

	seconds    int
	unordered  bool // it has no checkpoints
	read       int
	turns      int
	began, end time.Time
}

// bench drives a node's queue as schedulers do, in steps of one second.
type bench struct {
	*testing.T

	node       *Node
	connectors []*benchConnector
}

type benchConnector struct {
	*Scheduler

	scans   []*scan
	running *scan
	turn    turn
}

func runBench(t *testing.T, test func(*bench)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &bench{T: t, node: NewNode(NodeConfig{WorkDir: t.TempDir()})}
		for i := range 4 {
			b.connectors = append(b.connectors, &benchConnector{Scheduler: New(Config{Connector: fmt.Sprint(i)})})
		}
		test(b)
	})
}

func (b *bench) add(connector int, by trigger, seconds int) *scan {
	c := b.connectors[connector]
	s := &scan{job: job{outputNamed(fmt.Sprint(len(c.scans))), by, time.Now()}, seconds: seconds}
	c.scans = append(c.scans, s)
	return s
}

func (b *bench) advance(seconds int) {
	for range seconds {
		var running []*ticket
		for _, c := range b.connectors {
			b.offer(c)
			if c.running == nil {
				continue
			}
			if !c.turn.ticket.fitsBeside(running) {
				b.Fatalf("connector %s runs beside %d others", c.cfg.Connector, len(running))
			}
			running = append(running, c.turn.ticket)
		}
		virtual.Sleep(time.Second)
		for _, c := range b.connectors {
			if c.running != nil {
				b.read(c)
			}
		}
	}
}

func (b *bench) offer(c *benchConnector) {
	var jobs []job
	for _, s := range c.scans {
		if s.end.IsZero() {
			jobs = append(jobs, s.job)
		}
	}
	if next, ok := b.node.offer(c.Scheduler, jobs, c.running == nil, func(job, time.Time) bool { return false }); ok {
		c.turn, c.running = next, c.scans[slices.IndexFunc(c.scans, func(s *scan) bool { return s.job == next.job })]
		c.running.turns++
		c.running.began = earliest(c.running.began, time.Now())
	}
}

func (b *bench) read(c *benchConnector) {
	s := c.running
	s.read++
	p := verify.Progress{Step: verify.Reading, Left: time.Duration(s.seconds-s.read) * time.Second}
	if !s.unordered {
		p.Resumable = s.began
	}
	b.node.queue.noteProgress(c.turn.ticket, p)
	if s.read == s.seconds {
		s.end = time.Now()
	} else if !c.turn.ticket.slot.yielding {
		return
	}
	b.node.queue.endTurn(c.turn.ticket, s.end.IsZero())
	c.running = nil
}

func (b *bench) wantEnd(s *scan, limit time.Duration) {
	b.Helper()
	if s.end.IsZero() || s.end.Sub(s.due) > limit {
		b.Errorf("a scan of %d s has read for %d s, and ended at %s; want an end within %s", s.seconds, s.read, s.end.Sub(s.due), limit)
	}
}

func TestQueue_ShortRepairInterruptsOneLongScan(t *testing.T) {
	for _, by := range []trigger{byMark, bySchedule} {
		for _, connector := range []int{0, 2} {
			runBench(t, func(b *bench) {
				first, second := b.add(0, byMark, 600), b.add(1, by, 600)
				b.advance(100)
				small := b.add(connector, byMark, 3)
				b.advance(600)
				b.wantEnd(small, 6*time.Second)
				b.wantEnd(first, 610*time.Second)
				b.wantEnd(second, 610*time.Second)
				if first.turns+second.turns != 3 {
					b.Errorf("the long scans had %d and %d turns", first.turns, second.turns)
				}
			})
		}
	}
}

func TestQueue_KeepsScanWithoutCheckpoints(t *testing.T) {
	runBench(t, func(b *bench) {
		ordered, unordered := b.add(0, byMark, 600), b.add(1, bySchedule, 600)
		unordered.unordered = true
		b.advance(100)
		small := b.add(2, byMark, 3)
		b.advance(10)
		b.wantEnd(small, 6*time.Second)
		if ordered.turns != 2 || unordered.turns != 1 {
			b.Errorf("got %d and %d turns", ordered.turns, unordered.turns)
		}
	})
}

func TestQueue_LongScansEndInOrder(t *testing.T) {
	runBench(t, func(b *bench) {
		scans := []*scan{b.add(0, byMark, 300), b.add(0, byMark, 200), b.add(0, byMark, 100)}
		b.advance(620)
		for i, limit := range []int{310, 510, 610} {
			b.wantEnd(scans[i], time.Duration(limit)*time.Second)
			if scans[i].turns != 2 {
				b.Errorf("scan %d had %d turns", i, scans[i].turns)
			}
		}
	})
}

func TestQueue_ShortRepairsDoNotStarveLongScan(t *testing.T) {
	for _, by := range []trigger{byMark, bySchedule} {
		for _, busy := range [][]int{{0}, {1, 2, 3}} {
			runBench(t, func(b *bench) {
				long := b.add(0, by, 100)
				b.advance(5)
				for long.end.IsZero() && virtual.Since(long.due) < 10*time.Minute {
					for _, i := range busy {
						if scans := b.connectors[i].scans; len(scans) < 3 || !scans[len(scans)-2].end.IsZero() {
							b.add(i, byMark, 2)
						}
					}
					b.advance(1)
				}
				b.wantEnd(long, 10*time.Minute)
				if long.turns > 12 {
					b.Errorf("the long scan had %d turns", long.turns)
				}
				for _, i := range busy {
					for _, s := range b.connectors[i].scans {
						if s != long && !s.end.IsZero() {
							b.wantEnd(s, 30*time.Second)
						}
					}
				}
			})
		}
	}
}

func TestQueue_LimitsBackgroundRuns(t *testing.T) {
	runBench(t, func(b *bench) {
		first, second := b.add(0, bySchedule, 100), b.add(1, bySchedule, 5)
		b.advance(110)
		b.wantEnd(second, 110*time.Second)
		if first.turns != 1 || second.began.Before(first.end) {
			b.Errorf("got %+v and %+v", first, second)
		}
	})
}

func TestResolveCrowding_FavorsEarlierScan(t *testing.T) {
	for by, keeps := range map[trigger]bool{byMark: true, bySchedule: false} {
		runBench(t, func(b *bench) {
			b.add(0, by, 600)
			b.advance(5)
			c := b.connectors[0]
			interrupted := c.turn.ticket
			b.add(0, byMark, 20)
			b.advance(2)
			s := New(Config{Host: Host{Node: b.node}, Marks: mark.NewRecorder(mark.Config{Scope: changeTopics{}}), Logger: zap.NewNop()})
			crowd := func(context.Context, *run) error { return &spill.SpaceError{Crowded: true} }
			if !s.execute(b.Context(), c.turn, crowd) || interrupted.began.IsZero() == keeps || c.turn.ticket.long != keeps {
				b.Errorf("trigger %d: got %+v, which interrupted %+v", by, c.turn.ticket, interrupted)
			}
			if b.node.resolveCrowding(c.turn.ticket) {
				b.Errorf("trigger %d: the job never fails", by)
			}
		})
	}
}
