package machine

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// ForgetPeak resets the value that PeakRSS returns for a process.
func ForgetPeak(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
}

// PeakRSS returns the peak resident set size of a process in bytes. It requires Linux.
func PeakRSS(pid int) (int64, error) { return readStatusBytes(pid, "VmHWM") }

// RSS returns the current resident set size of a process in bytes. It requires Linux.
func RSS(pid int) (int64, error) { return readStatusBytes(pid, "VmRSS") }

func readStatusBytes(pid int, field string) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, field+":"); ok {
			kb, err := strconv.ParseInt(strings.Fields(value)[0], 10, 64)
			return kb << 10, err
		}
	}
	return 0, fmt.Errorf("/proc/%d/status has no %s", pid, field)
}
