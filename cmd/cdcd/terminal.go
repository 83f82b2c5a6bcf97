package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"sync"

	"golang.org/x/term"
)

// screen is terminal output with a known size.
type screen interface {
	io.Writer
	// Size returns the current size of the terminal.
	Size() (columns, lines int)
}

// screenOf returns w as a screen, or nil if w is not a terminal.
func screenOf(w io.Writer) screen {
	switch w := w.(type) {
	case screen:
		return w
	case *os.File:
		if term.IsTerminal(int(w.Fd())) {
			return terminal{w}
		}
	}
	return nil
}

// terminal is a [screen] backed by a file.
type terminal struct{ *os.File }

// Size implements [screen]. It returns 80 by 24 if the terminal reports no size, as on a serial
// line.
func (t terminal) Size() (columns, lines int) {
	columns, lines, _ = term.GetSize(int(t.Fd()))
	if columns <= 0 || lines <= 0 {
		return 80, 24
	}
	return columns, lines
}

// footer redraws a block of lines at the bottom of a terminal. Writes, which must be whole
// lines, appear above the block. It is safe for concurrent use.
type footer struct {
	screen screen

	mu    sync.Mutex // guards lines
	lines []string   // the lines currently on the screen
}

var _ io.Writer = (*footer)(nil)

// Write implements [io.Writer].
func (f *footer) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.redrawLocked(p, f.lines); err != nil {
		return 0, err
	}
	return len(p), nil
}

// draw replaces the lines at the bottom of the terminal. Each line must fit the terminal's
// width.
func (f *footer) draw(lines []string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.redrawLocked(nil, lines)
}

// redrawLocked erases the footer, prints any text that goes above it, and prints the new footer
// lines. It uses a single write to avoid flicker.
func (f *footer) redrawLocked(above []byte, lines []string) error {
	var b bytes.Buffer
	if n := len(f.lines); n > 0 {
		fmt.Fprintf(&b, "\r\x1b[%dA\x1b[J", n) // ECMA-48: cursor up (CUU), then erase to the end of the screen (ED)
	}
	b.Write(above)
	for _, l := range lines {
		b.WriteString(l + "\n")
	}
	f.lines = lines
	_, err := f.screen.Write(b.Bytes())
	return err
}
