package property

import "cdcd/internal/base/message"

// suggestName returns the known property name closest to name, or "" if none is similar.
func (x index) suggestName(name string) string {
	best, nearest := "", 1+min(4, max(2, len(name)/6))
	for known, d := range x.exact {
		if d.Support == Renamed || abs(len(known)-len(name)) >= nearest+1 {
			continue
		}
		n := message.EditDistance(known, name)
		if n < nearest || (n == nearest && best != "" && known < best) {
			best, nearest = known, n
		}
	}
	return best
}

func abs(n int) int { return max(n, -n) }
