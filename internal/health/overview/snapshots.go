package overview

import (
	"math"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/schema"
	"cdcd/snapshot"
)

// maxSnapshotTables limits the tables that are listed for a snapshot.
const maxSnapshotTables = 50

// The states of a snapshot, besides stateRunning.
const (
	stateWaiting     = "waiting"
	statePaused      = "paused"
	stateInterrupted = "interrupted"
	stateComplete    = "complete"
)

func countState(c snapshot.Count) string {
	switch {
	case c.Complete:
		return stateComplete
	case !c.Ended.IsZero():
		return stateInterrupted
	case c.Began.IsZero():
		return stateWaiting
	}
	return stateRunning
}

func countProgress(c snapshot.Count) status.Progress {
	p := status.Progress{State: countState(c), Rows: c.Rows, Expected: c.Expected, Percent: -1}
	if c.Complete || c.Expected > 0 {
		p.Percent = int(100 * c.Share())
	}
	if p.State == stateRunning {
		p.SecondsLeft = c.Left().Seconds()
	}
	return p
}

// describeBlocking describes an initial or blocking snapshot.
func describeBlocking(s *snapshot.Status, isInitial bool) status.Snapshot {
	out := status.Snapshot{Progress: countProgress(s.Count), Kind: status.BlockingSnapshot}
	if isInitial {
		out.Kind = status.InitialSnapshot
	}
	for _, state := range []string{stateRunning, stateInterrupted, stateWaiting, stateComplete} {
		for i := 0; i < len(s.Of) && len(out.Tables) < maxSnapshotTables; i++ {
			if t := &s.Of[i]; countState(t.Count) == state {
				out.Tables = append(out.Tables, status.TableProgress{Table: t.ID.String(), Progress: countProgress(t.Count)})
			}
		}
	}
	out.Omitted = len(s.Of) - len(out.Tables)
	if out.State == stateInterrupted {
		return suspend(out, stateInterrupted)
	}
	return out
}

// suspend returns a copy of s in which the running parts have the given state.
func suspend(s status.Snapshot, state string) status.Snapshot {
	update := func(p *status.Progress) {
		if p.State == stateRunning {
			p.State, p.SecondsLeft = state, 0
		}
	}
	update(&s.Progress)
	s.Tables = slices.Clone(s.Tables)
	for i := range s.Tables {
		update(&s.Tables[i].Progress)
	}
	return s
}

// completeSnapshots adds the incremental snapshot from raft if no node reports one, and suspends the
// snapshots of a connector that does not run. Raft stores the queue, but no row counts.
func (o observation) completeSnapshots(reported []status.Snapshot, signals *event.Signals) []status.Snapshot {
	if o.isWorking() && o.Run != nil {
		return reported
	}
	all := slices.Clone(reported)
	isReported := slices.ContainsFunc(all, func(s status.Snapshot) bool { return s.Incremental })
	if s := describeIncremental(signals, nil, time.Time{}); s != nil && !isReported {
		all = append(all, *s)
	}
	for i, s := range all {
		if o.Target != stateRunning {
			all[i] = suspend(s, statePaused)
		} else if !o.isWorking() && o.state != stateUnknown {
			all[i] = suspend(s, stateInterrupted)
		}
	}
	return all
}

// baselines holds the first observation of each table that an incremental snapshot is reading. The
// stored progress has no times, so the speed is measured from there.
type baselines map[queuedTable]baseline

type queuedTable struct {
	id               schema.ID
	signal, contract string
}

type baseline struct {
	time time.Time
	rows int64
}

func hasStarted(t *event.Incremental) bool { return t.Rows > 0 || t.Max != nil }

func (b baselines) update(s *event.Signals, now time.Time) baselines {
	if s == nil || s.Paused || len(s.Tables) == 0 {
		return nil
	}
	next := baselines{}
	for _, t := range s.Tables {
		if !hasStarted(t) {
			continue
		}
		key := queuedTable{t.ID, t.Signal, t.Contract}
		first, known := b[key]
		if !known || first.rows > t.Rows {
			first = baseline{now, t.Rows}
		}
		next[key] = first
	}
	return next
}

// ExpectedRows returns the estimated rows of a table's incremental snapshot, or 0 if unknown. The
// server's estimate does not apply to a snapshot with a filter.
func ExpectedRows(t *event.Incremental) int64 {
	if t.Filter != "" || t.Condition != 0 {
		return 0
	}
	return t.Expected
}

func (b baselines) measureProgress(t *event.Incremental, now time.Time) status.Progress {
	p := countProgress(snapshot.Count{Rows: t.Rows, Expected: ExpectedRows(t)})
	if hasStarted(t) {
		p.State = stateRunning
	}
	if first, known := b[queuedTable{t.ID, t.Signal, t.Contract}]; known && t.Rows > first.rows && p.Expected > t.Rows {
		p.SecondsLeft = math.Ceil(now.Sub(first.time).Seconds() * float64(p.Expected-t.Rows) / float64(t.Rows-first.rows))
	}
	return p
}

// describeIncremental returns nil if no table is pending. The totals cover the pending tables. A
// table has no estimate until it starts, and the totals then have none either.
func describeIncremental(s *event.Signals, b baselines, now time.Time) *status.Snapshot {
	if s == nil || len(s.Tables)+len(s.Backfill) == 0 {
		return nil
	}
	out := status.Snapshot{Incremental: true}
	var total snapshot.Count
	estimated, secondsLeft := true, 0.0
	add := func(table event.Backfill, p status.Progress) {
		total.Rows, total.Expected = total.Rows+p.Rows, total.Expected+max(p.Expected, p.Rows)
		estimated, secondsLeft = estimated && p.Expected > 0, max(secondsLeft, p.SecondsLeft)
		if len(out.Tables) == maxSnapshotTables {
			out.Omitted++
			return
		}
		out.Tables = append(out.Tables, status.TableProgress{Table: table.String(), Progress: p})
	}
	for _, t := range s.Tables {
		add(event.Backfill{Table: t.ID, Contract: t.Contract}, b.measureProgress(t, now))
	}
	for _, waiting := range s.Backfill {
		add(waiting, countProgress(snapshot.Count{}))
	}
	if !estimated {
		total.Expected, secondsLeft = 0, 0
	}
	out.Progress = countProgress(total)
	if len(s.Tables) > 0 {
		out.State, out.SecondsLeft = stateRunning, secondsLeft
	}
	if s.Paused {
		out = suspend(out, statePaused)
	}
	return &out
}
