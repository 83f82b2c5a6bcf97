package config

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/sink/format"
)

// keyCompatibilityProperty chooses between the keys of release 0.2 and those of Debezium.
const keyCompatibilityProperty = "cdcd.key.compatibility"

// keyVersion reads keyCompatibilityProperty. It returns "" for auto.
func keyVersion(v property.Values) event.KeyVersion {
	if value := v.Choice(keyCompatibilityProperty); value != "auto" {
		return event.KeyVersion(value)
	}
	return ""
}

// legacyKeys reports whether the caller must build the behavior of release 0.2. Call it only
// if the configuration may give other key bytes, partitions or framing than in that release.
// The warning names the responsible property and the difference, which is a short clause.
//
// The result may affect only the printers and the transforms. After a call they are built a
// second time, because only a session knows which variant the connector needs.
func (p *parser) legacyKeys(name, difference string) bool {
	d := property.Warning{Name: property.PublicName(name), Text: p.v.Redact(name, difference)}
	if !slices.Contains(p.keyDifferences, d) {
		p.keyDifferences = append(p.keyDifferences, d)
	}
	return p.legacy
}

// legacyVariant is the format of a configuration with the keys of release 0.2.
type legacyVariant struct {
	format      format.Config
	differences []property.Warning
	err         error // why the variant cannot be built
}

// legacyVariant builds the variant of c, or returns nil if c needs none or already has the keys
// of release 0.2.
func (p *parser) legacyVariant(c *Config) *legacyVariant {
	if len(p.keyDifferences) == 0 || p.legacy {
		return nil
	}
	second := &parser{merged: p.merged, v: p.v, legacy: true}
	f := second.parseFormat(c)
	return &legacyVariant{format: f, differences: p.keyDifferences, err: errors.Join(second.errs...)}
}

// legacyWarnings returns one warning for each difference. condition precedes its text.
func legacyWarnings(condition string, differences []property.Warning) (all []property.Warning) {
	for _, d := range differences {
		d.Text = fmt.Sprintf("%sthe connector keeps the keys, partitions and framing of release 0.2, which differ from Debezium's: %s. "+
			"To switch, set %s=%s; existing keys may then change or move to other partitions",
			condition, d.Text, keyCompatibilityProperty, event.DebeziumKeys)
		all = append(all, d)
	}
	return all
}

// LegacyFormat returns c.Format with the keys of release 0.2, and a warning for each
// difference that Parse has not reported.
func (c Config) LegacyFormat() (format.Config, []property.Warning, error) {
	f := c.Format
	f.LegacyKeys = true
	if c.legacy == nil {
		return f, nil, nil
	}
	if c.legacy.err != nil {
		return f, nil, c.legacy.err
	}
	old := &c.legacy.format
	f.KeyPrinter, f.ValuePrinter, f.HeaderPrinter, f.Transforms = old.KeyPrinter, old.ValuePrinter, old.HeaderPrinter, old.Transforms
	return f, legacyWarnings("", c.legacy.differences), nil
}
