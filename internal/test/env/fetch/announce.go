package fetch

import (
	"fmt"
	"os"
	"strings"
	"sync"
)

// announced holds the lines that Announce has printed, without their " at host:port" suffix, so
// that each is printed once.
var announced sync.Map

// Announce prints a progress line of a test to standard error. It skips a line that differs
// from an earlier one only in its " at host:port" suffix. Lines start with # so that benchstat
// does not parse them as configuration.
func Announce(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	key, _, _ := strings.Cut(line, " at ")
	if _, seen := announced.LoadOrStore(key, true); !seen {
		fmt.Fprintln(os.Stderr, "#", line)
	}
}
