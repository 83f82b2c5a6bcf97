package humanize

import "strings"

// Problem returns an error as one line that starts with the cause. The first context bytes, such as a
// position and a table, move to the end, so that truncation removes them first.
func Problem(message string, context int) string {
	if context > 0 && context < len(message) && message[context-1] == ' ' { // a shortened message may end earlier
		message = message[context:] + " (" + strings.TrimRight(message[:context], ":, ") + ")"
	}
	return strings.Join(strings.Fields(message), " ")
}
