package registry

import (
	"fmt"
	"slices"
	"strings"
)

// ruleSet holds the data contract rules of a schema in Confluent's registry. Migration rules
// are omitted, because only consumers run them.
type ruleSet struct {
	DomainRules, EncodingRules []rule
	EnableAt                   string // where the rules run
}

type rule struct {
	Name, Type, Mode string
	Disabled         bool
}

// checkRules returns an error if a producer must run one of the rules. Ignoring an encryption
// rule would publish the protected fields in clear text.
// Source: AbstractKafkaSchemaSerDe.executeRules.
func (c *Client) checkRules(s Schema, rules ruleSet) error {
	for _, r := range slices.Concat(rules.DomainRules, rules.EncodingRules) {
		if r.Mode != "WRITE" && r.Mode != "WRITEREAD" || c.isDisabled(r, rules.EnableAt) {
			continue
		}
		// Confluent's converters run no rule after a lookup, but consumers would still decrypt.
		if c.cfg.Find == LookUp && !strings.HasPrefix(r.Type, "ENCRYPT") {
			continue
		}
		return &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: fmt.Sprintf(
			"the schema has the rule %q of type %s, and cdcd cannot run rules; disable the rule, or use another subject", r.Name, r.Type)}
	}
	return nil
}

func (c *Client) isDisabled(r rule, enableAt string) bool {
	for _, key := range []string{r.Name, "_" + r.Type + "_", "_default_"} {
		if disabled, ok := c.cfg.DisabledRules[key]; ok {
			return disabled
		}
	}
	return r.Disabled || slices.Contains([]string{"GATEWAY", "SERVER", "NONE"}, enableAt)
}
