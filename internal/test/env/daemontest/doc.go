// Package daemontest runs cdcd in a child process for black-box tests, which can stop, signal
// and kill it. The binary is built once per test process. Build creates variants with modified
// sources or the race detector.
package daemontest
