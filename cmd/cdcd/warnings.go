package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/sink/format"
)

// addPublishedTopics lists the topics of the connector's contracts. It warns if no list limits the
// change topics, because a user may expect the contracts to do that.
func (c *checkResult) addPublishedTopics() {
	for _, one := range config.Contracts(c.config[property.Contracts]) {
		c.PublishedTopics = append(c.PublishedTopics, one.Topic)
	}
	lists := []string{"database.include.list", "database.exclude.list", "table.include.list", "table.exclude.list"}
	isSet := func(name string) bool { return strings.TrimSpace(c.config[name]) != "" }
	if len(c.PublishedTopics) > 0 && !slices.ContainsFunc(lists, isSet) {
		c.Warnings = append(c.Warnings, "cdcd.contracts: no include or exclude list is set, so every table also gets a change topic; to publish only the contracts, set table.exclude.list=.*")
	}
}

// versionWarning compares debezium.version with the Debezium version that runs in Kafka
// Connect. It returns a warning if their record formats differ, and otherwise "".
func versionWarning(worker config.Worker, props map[string]string, running string) string {
	const name = "debezium.version"
	var major, minor int
	if _, err := fmt.Sscanf(running, "%d.%d", &major, &minor); err != nil {
		return ""
	}
	want, other := format.Debezium36, format.Debezium37
	if major > 3 || (major == 3 && minor >= 7) {
		want, other = other, want
	}
	// A ${...} reference or an invalid value equals neither version, so it causes no warning.
	if cmp.Or(strings.TrimSpace(props[name]), worker.Properties[name], string(format.Debezium36)) != string(other) {
		return ""
	}
	return fmt.Sprintf("%s: is %s, but the connector runs on Debezium %d.%d; set %s=%s to keep its column types", name, other, major, minor, name, want)
}
