// Package machine provides operating system helpers for tests and tools: child processes that
// exit with their parent, reserved TCP ports, temporary directories that the next run cleans up
// after a crash, small file systems for disk-full tests, CPU and memory usage, and locks
// between processes.
package machine
