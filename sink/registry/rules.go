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
	EnableAt                   string // the component that runs the rules, such as GATEWAY
}

type rule struct {
	Name, Type, Mode string
	Disabled         bool
}

// checkRules returns an error if the schema has a data contract rule that producers must run,
// because cdcd cannot run rules. Ignoring an encryption rule would publish the protected fields
// in clear text.
//
// Source: AbstractKafkaSchemaSerDe.executeRules.
func (c *Client) checkRules(s Schema, rules ruleSet) error {
	for _, r := range slices.Concat(rules.DomainRules, rules.EncodingRules) {
		if (r.Mode != "WRITE" && r.Mode != "WRITEREAD") || c.isDisabled(r, rules.EnableAt) {
			continue
		}
		// Ignore the rule if the schema ID is only looked up, because Confluent's converters
		// run no rules in that mode. Never ignore an encryption rule: consumers would still try
		// to decrypt the fields.
		if c.cfg.Find == LookUp && !strings.HasPrefix(r.Type, "ENCRYPT") {
			continue
		}
		reason := fmt.Sprintf("the schema has the data contract rule %q of type %s, and cdcd cannot run rules; disable the rule, or use another subject", r.Name, r.Type)
		return &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: reason, code: "registry.rules"}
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
