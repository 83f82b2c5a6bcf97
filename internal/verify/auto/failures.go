package auto

import (
	"maps"
	"sync"

	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
)

var errNoProgress = problem.New("verify.failing", "it waits for the work directory, the schema registry or the store of large values")

// failures holds a task for each output whose failed verification awaits its retry. It is safe for concurrent use.
type failures struct {
	newTask func(mark.Output) *stall.Task // nil until the scheduler runs

	mu    sync.Mutex
	tasks map[mark.Output]*stall.Task
}

// report records the result of a run.
func (f *failures) report(o mark.Output, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tasks[o] == nil && err != nil && f.newTask != nil {
		if f.tasks == nil {
			f.tasks = map[mark.Output]*stall.Task{}
		}
		f.tasks[o] = f.newTask(o)
	}
	f.tasks[o].Report(err)
}

// keep ends the tasks of the outputs that no longer fail.
func (f *failures) keep(fails func(mark.Output) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.tasks, func(o mark.Output, task *stall.Task) bool {
		ended := !fails(o)
		if ended {
			task.Done()
		}
		return ended
	})
}
