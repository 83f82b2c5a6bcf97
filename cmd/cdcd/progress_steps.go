package main

import (
	"fmt"
	"io"
	"time"

	"cdcd/internal/health/humanize"
)

// stepProgress redraws one line on a terminal. Otherwise it prints a line for each step, and
// every 30 seconds within a step. Write errors are ignored.
type stepProgress struct {
	w       io.Writer
	footer  footer // has no screen unless w is a terminal
	step    string
	printed time.Time
}

func newStepProgress(w io.Writer) stepProgress {
	return stepProgress{w: w, footer: footer{screen: screenOf(w)}}
}

func (p *stepProgress) report(step string, done, total int64) { p.reportLeft(step, done, total, 0) }

// reportLeft also shows the time left, unless that is zero.
func (p *stepProgress) reportLeft(step string, done, total int64, left time.Duration) {
	interval := 30 * time.Second
	if p.footer.screen != nil {
		interval = 200 * time.Millisecond
	}
	if step == p.step && time.Since(p.printed) < interval {
		return
	}
	p.step, p.printed = step, time.Now()
	line := step
	if done > 0 {
		line += ": " + humanize.Count(done)
		if total > 0 {
			line += fmt.Sprintf(" of %s (%d%%)", humanize.Count(total), done*100/total)
		}
	}
	if left > 0 {
		line += ", " + humanize.Seconds(left.Seconds()) + " left"
	}
	if p.footer.screen == nil {
		_, _ = fmt.Fprintln(p.w, line)
		return
	}
	columns, _ := p.footer.screen.Size()
	_ = p.footer.draw([]string{truncateLine(line, columns-1)})
}

func (p *stepProgress) erase() {
	if p.footer.screen != nil {
		_ = p.footer.draw(nil)
	}
}
