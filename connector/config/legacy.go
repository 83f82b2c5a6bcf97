package config

import (
	"slices"

	"cdcd/connector/property"
)

// keyCompatibilityProperty chooses between the keys of release 0.2 and those of Debezium.
const keyCompatibilityProperty = "cdcd.key.compatibility"

// legacyKeys reports whether the caller must build the behavior of release 0.2. Call it only
// if the configuration may give other key bytes, partitions or framing than in that release.
// The warning names the responsible property and the difference, which is a short clause.
func (p *parser) legacyKeys(name, difference string) bool {
	d := property.Warning{Name: name, Text: difference}
	if !slices.Contains(p.keyDifferences, d) {
		p.keyDifferences = append(p.keyDifferences, d)
	}
	return p.legacy
}
