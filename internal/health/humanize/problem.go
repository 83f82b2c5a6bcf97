package humanize

import (
	"regexp"
	"strings"
)

// leadingContext matches the binlog position, and the other context that would push an error's
// cause out of a short line.
var leadingContext = regexp.MustCompile(`^(?:source: )?(?:(?:binlog \S+:\d+|GTID \S+|table \S+|row with key \([^)]*\)|(?:key|value)\.converter|` +
	`a contract does not fit its table after the statement at \S+|open binlog of \S+ at .*?|connect to \S+ as \S+)[:,] )+`)

// Problem returns an error as one line that starts with the cause. The position and the table move
// to the end, so that truncation removes them first.
func Problem(message string) string {
	line := strings.Join(strings.Fields(message), " ")
	context := leadingContext.FindString(line)
	if context == "" {
		return line
	}
	return line[len(context):] + " (" + strings.TrimRight(context, ":, ") + ")"
}
