package verify

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"cdcd/internal/base/panics"
)

// meter measures the current step. It is safe for concurrent use.
type meter struct {
	done, total atomic.Int64
	// A scan also measures the table alone, because it may take much longer than the topic.
	rowsRead, rowsLeft atomic.Int64

	mu      sync.Mutex
	current Progress // Done is the value at the step's start
	started time.Time
}

func (m *meter) startOutput(r *Result, number, outputs int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.current.Table, m.current.Topic, m.current.Output, m.current.Outputs = r.Table, r.Topic, number, outputs
}

func (m *meter) startStep(step Step, done, total int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.current.Step, m.current.Done, m.started = step, done, time.Now()
	m.done.Store(done)
	m.total.Store(total)
	m.rowsLeft.Store(0)
	m.rowsRead.Store(0)
}

func (m *meter) addRows(n int64) {
	m.done.Add(n)
	m.rowsRead.Add(n)
	m.rowsLeft.Add(-n)
}

// setResumable sets [Progress.Resumable].
func (m *meter) setResumable(started time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.current.Resumable = started
}

// renameStep changes the step without restarting its measurement.
func (m *meter) renameStep(step Step) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.current.Step = step
}

func (m *meter) progress(now time.Time) Progress {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.current
	p.Done = m.done.Load()
	p.Total = max(p.Done, m.total.Load())
	extrapolate := func(measured, left int64) time.Duration {
		if measured <= 0 {
			return 0
		}
		return time.Duration(float64(now.Sub(m.started)) * float64(left) / float64(measured))
	}
	p.Left = max(extrapolate(p.Done-m.current.Done, p.Total-p.Done), extrapolate(m.rowsRead.Load(), m.rowsLeft.Load()))
	return p
}

// reportDuring calls report once per second while work runs.
func (m *meter) reportDuring(ctx context.Context, report func(Progress), work func(context.Context) error) error {
	result := make(chan error, 1)
	go func() {
		var err error
		defer func() { result <- err }()
		defer panics.Recover(ctx, &err)
		err = work(ctx)
	}()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case err := <-result:
			return err
		case <-ticker.C:
			if report != nil {
				report(m.progress(time.Now()))
			}
		}
	}
}
