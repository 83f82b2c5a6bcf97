package main

import (
	"io"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/daemon"
	"cdcd/snapshot"
)

// redrawInterval is the longest interval at which the progress bar still looks smooth.
const redrawInterval = 250 * time.Millisecond

// tailScreen reports the snapshot progress of cdcd tail. It draws a bar if stderr is a terminal
// and stdout is not. If both are terminals, the rows themselves show progress, and a bar would
// interleave with them. If stderr is not a terminal, progress is logged every ten seconds.
type tailScreen struct {
	bar *footer // nil if no bar is drawn
	log *zap.Logger
}

func newTailScreen(stdout, stderr io.Writer, withSnapshot bool) tailScreen {
	terminal := screenOf(stderr)
	switch {
	case !withSnapshot:
		return tailScreen{log: newTextLogger(stderr, quiet)}
	case terminal == nil:
		return tailScreen{log: newTextLogger(stderr, normal)}
	case screenOf(stdout) != nil:
		return tailScreen{log: newTextLogger(stderr, quiet)}
	}
	bar := &footer{screen: terminal}
	return tailScreen{bar: bar, log: newTextLogger(bar, quiet)}
}

// watchSnapshot draws the progress until the snapshot completes or the returned function is
// called, and then prints a summary.
func (t tailScreen) watchSnapshot(status func() *snapshot.Status) (end func()) {
	if t.bar == nil {
		return func() {}
	}
	ended := make(chan struct{})
	var done sync.WaitGroup
	done.Go(func() {
		tick := time.NewTicker(redrawInterval)
		defer tick.Stop()
		for more := true; more; {
			select {
			case <-ended:
				more = false
			case <-tick.C:
			}
			if !t.drawProgress(daemon.SnapshotProgressOf(status()), more) {
				return
			}
		}
	})
	return func() { close(ended); done.Wait() }
}

// drawProgress draws the progress bars, or the summary if the snapshot has ended. It reports
// whether to keep drawing. A write error stops only the drawing, not the snapshot.
func (t tailScreen) drawProgress(p *daemon.SnapshotProgress, more bool) bool {
	switch {
	case p == nil:
		return more
	case more && !p.Complete:
		columns, lines := t.bar.screen.Size()
		return t.bar.draw(progressBars(p, columns, lines-1)) == nil // one line is left for the cursor
	}
	_ = t.bar.draw(nil)
	_, _ = t.bar.Write([]byte(snapshotSummary(p) + "\n"))
	return false
}
