//go:build !linux && !darwin && !freebsd

package main

import "os"

// terminalSize detects no terminal on this platform, which disables progress bars.
func terminalSize(*os.File) (columns, lines int, ok bool) { return 0, 0, false }
