package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/health/humanize"
	"cdcd/retry"
)

const (
	watchInterval = time.Second
	// watchStaleAfter is the age at which a status is stale although no request has failed yet.
	watchStaleAfter = 5 * time.Second
)

// polledStatus is the last status that the node returned.
type polledStatus struct {
	connector string // the only connector to show, or "" for all
	status    nodeStatus
	received  time.Time
	err       error // the error of a later request
}

// staleReason returns the age of an outdated status and the cause, or "".
func (p polledStatus) staleReason(now time.Time) string {
	age, cause := now.Sub(p.received), "the node is not responding"
	if p.err != nil {
		cause = p.err.Error()
		if e, ok := errors.AsType[*url.Error](p.err); ok {
			cause = e.Err.Error() // the URL would fill the line
		} else if dial, ok := errors.AsType[*net.OpError](p.err); ok {
			cause = dial.Error()
		}
	} else if age < watchStaleAfter {
		return ""
	}
	return "updated " + humanize.Duration(age.Seconds()) + " ago: " + cause
}

// watchStatus redraws the overview until ctx is done, and then returns nil. While the node is
// unreachable, for example during a restart, it keeps showing the last status.
func watchStatus(ctx context.Context, terminal screen, node nodeClient, first nodeStatus, connector string) error {
	updates, initial := make(chan polledStatus), polledStatus{connector: connector, status: first, received: time.Now()}
	stop := panics.Go(ctx, func(ctx context.Context) { pollStatus(ctx, node, initial, updates) })
	defer stop()
	// Move the terminal's earlier content to its scrollback, so that it is not overwritten.
	_, height := terminal.Size()
	if _, err := io.WriteString(terminal, strings.Repeat("\n", height-1)); err != nil {
		return err
	}
	for last := initial; ctx.Err() == nil; {
		columns, height := terminal.Size()
		if err := drawScreen(terminal, last.render(time.Now(), columns, height)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case last = <-updates:
		case <-time.After(watchInterval): // update the age while a request hangs
		}
	}
	return nil
}

// Control sequences of ECMA-48.
const (
	cursorHome       = "\x1b[H"
	eraseToLineEnd   = "\x1b[K"
	eraseToScreenEnd = "\x1b[J"
)

// drawScreen overwrites the whole screen. A [footer] would leave outdated lines behind if a key
// press or a resize moved the cursor.
func drawScreen(terminal io.Writer, lines []string) error {
	const newline = eraseToLineEnd + "\n"
	_, err := io.WriteString(terminal, cursorHome+strings.Join(lines, newline)+newline+eraseToScreenEnd)
	return err
}

// pollStatus sends an update after each request, until ctx is done.
func pollStatus(ctx context.Context, node nodeClient, last polledStatus, updates chan<- polledStatus) {
	for retry.Sleep(ctx, watchInterval) == nil {
		s, err := node.fetchStatus(ctx)
		if last.connector != "" {
			s.keepConnector(last.connector)
		}
		last.err = err
		if err == nil {
			last.status, last.received = s, time.Now()
		}
		select {
		case updates <- last:
		case <-ctx.Done():
		}
	}
}

// fitToScreen truncates lines to the terminal's size, leaving one line for the cursor. It replaces
// control characters.
func fitToScreen(lines []string, columns, height int) []string {
	if room := max(height-1, 1); len(lines) > room {
		more := fmt.Sprintf("… and %d more lines; enlarge the terminal", len(lines)-room+1)
		lines = append(lines[:room-1:room-1], more)
	}
	out := make([]string, len(lines))
	for i, l := range lines {
		out[i] = truncateLine(event.Printable(l), columns-1)
	}
	return out
}
