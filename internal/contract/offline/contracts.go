package offline

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/sink/contract"
)

// Contracts parses the connector's contracts.
func (c *Connector) Contracts() ([]*contract.Contract, error) {
	text := c.Config[property.Contracts]
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	return contract.Parse(property.Contracts+" of connector "+c.Name, []byte(text))
}

var documentStart = regexp.MustCompile(`(?m)^---(\s|$)`)

// topicOf returns the topic of a YAML document, or "" if it contains no contract.
func topicOf(document string) string {
	if all, err := contract.Parse("", []byte(document)); err == nil && len(all) > 0 {
		return all[0].Topic
	}
	return ""
}

// SetContracts replaces the connectors' contracts with those in text that have the same topics.
// It adds the others if there is only one connector. The text must be valid.
func SetContracts(connectors []*Connector, text string) error {
	added, replaced := documentStart.Split(text, -1), map[string]bool{"": true}
	topics := make([]string, len(added))
	for i, document := range added {
		topics[i] = topicOf(document)
	}
	for _, c := range connectors {
		documents := documentStart.Split(c.Config[property.Contracts], -1)
		for i, document := range documents {
			if j := slices.Index(topics, topicOf(document)); j >= 0 && topics[j] != "" {
				documents[i], replaced[topics[j]] = added[j], true
			}
		}
		c.Config[property.Contracts] = strings.Join(documents, "\n---\n")
	}
	for i, topic := range topics {
		if replaced[topic] {
			continue
		}
		if len(connectors) != 1 {
			return fmt.Errorf("no connector publishes topic %s; select one with --only, or add the contract to its %s", topic, property.ContractFiles)
		}
		connectors[0].Config[property.Contracts] += "\n---\n" + added[i]
	}
	return nil
}
