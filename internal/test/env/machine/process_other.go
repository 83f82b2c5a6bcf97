//go:build !linux

package machine

import "syscall"

// dieWithParent does nothing on this platform, so a child outlives a killed parent.
func dieWithParent(*syscall.SysProcAttr) {}
