package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/sink/contract"
)

// Contracts returns the first contract of each topic in values of cdcd.contracts. It skips an invalid
// value, which [Parse] reports.
func Contracts(texts ...string) (all []*contract.Contract) {
	seen := map[string]bool{}
	for _, text := range texts {
		contracts, _ := contract.Parse(property.Contracts, []byte(text))
		for _, c := range contracts {
			if !seen[c.Topic] {
				all, seen[c.Topic] = append(all, c), true
			}
		}
	}
	return all
}

// checkContractLevel rejects contracts that the cluster's oldest nodes cannot parse.
func checkContractLevel(text string, level int) error {
	if level < 4 && slices.ContainsFunc(Contracts(text), func(c *contract.Contract) bool { return c.DecimalStrings }) {
		return errors.Join(property.Error{Name: property.Contracts, Text: "decimals: string needs release 0.4 on all nodes; upgrade them, then run: cdcd cluster finalize"})
	}
	return nil
}

// contractErrorText writes each position as "line 4:7". configfile maps that form back to a file.
func contractErrorText(err error) string {
	return strings.ReplaceAll(err.Error(), property.Contracts+":", "line ")
}

// parseContracts adds the contracts to the record format, and their tables to the filter.
func (p *parser) parseContracts(c *Config) {
	if !p.v.Set(property.Contracts) {
		return
	}
	c.ContractText = p.v.Text(property.Contracts)
	contracts, err := contract.Parse(property.Contracts, []byte(c.ContractText))
	if err != nil {
		p.fail(property.Contracts, "%s", contractErrorText(err))
		return
	}
	if p.merged.isInherited("key.converter") || p.merged.isInherited("value.converter") {
		p.warn(property.Contracts, "the published topics use a converter from cdcd.yaml, whose edits are not checked for compatibility; set key.converter and value.converter in the connector")
	}
	f := newFilter(p.v)
	f.withoutContracts, f.lineage = c.Filter, c.Filter.lineage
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
