package main

import (
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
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
