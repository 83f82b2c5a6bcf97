package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/sink/contract"
)

// Contracts returns the contracts of a configuration without resolving its references. It returns
// none if they are invalid, which [Parse] reports.
func Contracts(props map[string]string) []*contract.Contract {
	contracts, _ := contract.Parse(property.Contracts, []byte(props[property.Contracts]))
	return contracts
}

// parseContracts adds the contracts to the record format, and their tables to the filter.
func (p *parser) parseContracts(c *Config) {
	if !p.v.Set(property.Contracts) {
		return
	}
	c.ContractText = p.v.Text(property.Contracts)
	contracts, err := contract.Parse(property.Contracts, []byte(c.ContractText))
	if err != nil {
		p.fail(property.Contracts, "%s", strings.ReplaceAll(err.Error(), property.Contracts+":", "line "))
		return
	}
	if p.merged.isInherited("key.converter") || p.merged.isInherited("value.converter") {
		p.warn(property.Contracts, "the published topics use a converter from cdcd.yaml, whose edits are not checked for compatibility; set key.converter and value.converter in the connector")
	}
	f := newFilter(p.v)
	f.withoutContracts = c.Filter
	for _, one := range contracts {
		if err := checkContract(c, one); err != nil {
			p.fail(property.Contracts, "topic %s: %v", one.Topic, err)
		}
		for _, s := range one.Sources {
			f.contracts = append(f.contracts, s.Tables)
		}
	}
	c.Filter, c.Format.Contracts, c.Format.HasChangeTopic = f, contracts, f.HasChangeTopic
}

// checkContract rejects a topic or table that has another use. The encoder detects a collision
// with a change topic.
func checkContract(c *Config, one *contract.Contract) error {
	if strings.HasPrefix(one.Topic, "__") {
		return errors.New(reservedTopic)
	}
	if one.Topic == c.Format.DeadLetterTopic || slices.Contains(c.metadataTopics(), one.Topic) {
		return errors.New("is also the topic for schema changes, heartbeats, transactions, notifications, signals or dead letters; choose another name")
	}
	for _, s := range one.Sources {
		for _, id := range s.Tables {
			if c.Filter.Signals(id) {
				return fmt.Errorf("cannot publish %s, which is the signal table", id)
			}
		}
	}
	return nil
}
