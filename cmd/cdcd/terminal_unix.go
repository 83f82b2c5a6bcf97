//go:build linux || darwin || freebsd

package main

import (
	"os"
	"syscall"
	"unsafe"
)

// terminalSize returns the size of the terminal f, or false if f is not a terminal. See
// TIOCGWINSZ in tty_ioctl(4).
func terminalSize(f *os.File) (columns, lines int, ok bool) {
	var size struct{ lines, columns, x, y uint16 }
	conn, err := f.SyscallConn()
	if err != nil {
		return 0, 0, false
	}
	err = conn.Control(func(fd uintptr) {
		_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, fd, syscall.TIOCGWINSZ, uintptr(unsafe.Pointer(&size))) //nolint:gosec // size has the layout of struct winsize
		ok = errno == 0
	})
	return int(size.columns), int(size.lines), ok && err == nil
}
