package property

import "strings"

// splitList splits at commas, as Kafka's ConfigDef does: items are trimmed,
// empty ones dropped.
func splitList(text string) []string {
	var items []string
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}
