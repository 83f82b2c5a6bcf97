package fetch

import (
	"fmt"
	"os"
	"strings"
	"sync"
)

// announced holds the lines that Announce has printed, without their addresses.
var announced sync.Map

// Announce is the Logf for tests. It prints to standard error, and skips lines that differ from
// an earlier one only in the address. Lines start with # so that benchstat does not parse them
// as configuration.
func Announce(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	key, _, _ := strings.Cut(line, " at ")
	if _, seen := announced.LoadOrStore(key, true); !seen {
		fmt.Fprintln(os.Stderr, "#", line)
	}
}
