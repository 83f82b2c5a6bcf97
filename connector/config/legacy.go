package config

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/sink/format"
)

// keyCompatibilityProperty names the property that selects whether record keys are encoded as
// in cdcd 0.2 or as in Debezium.
const keyCompatibilityProperty = "cdcd.key.compatibility"

// keyVersion returns the value of cdcd.key.compatibility, or "" if it is "auto".
func keyVersion(v property.Values) event.KeyVersion {
	if value := v.Choice(keyCompatibilityProperty); value != "auto" {
		return event.KeyVersion(value)
	}
	return ""
}

// legacyKeys reports whether record keys must be encoded as in cdcd 0.2. Call it only for a
// property whose effect on key bytes, partitions or schema ID encoding may have changed since
// 0.2. The second argument briefly describes the change, for a warning.
//
// Use the result only to configure serializers and transforms. If legacyKeys is called, these
// are built twice: with the 0.2 behavior and with the current one. The connector chooses
// between them at startup, based on its stored state.
func (p *parser) legacyKeys(name, difference string) bool {
	d := property.Warning{Name: property.PublicName(name), Text: p.v.Redact(name, difference)}
	if !slices.Contains(p.keyDifferences, d) {
		p.keyDifferences = append(p.keyDifferences, d)
	}
	return p.legacy
}

// legacyVariant is an alternative record format for a connector that must encode record keys as
// cdcd 0.2 did.
type legacyVariant struct {
	format      format.Config
	differences []property.Warning
	err         error // the error from building this format, if any
}

// legacyVariant builds the record format that cdcd 0.2 would use for c. It returns nil if there
// is no difference, or if c already selects that format.
func (p *parser) legacyVariant(c *Config) *legacyVariant {
	if len(p.keyDifferences) == 0 || p.legacy {
		return nil
	}
	second := &parser{merged: p.merged, v: p.v, legacy: true}
	f := second.parseFormat(c)
	return &legacyVariant{format: f, differences: p.keyDifferences, err: errors.Join(second.errs...)}
}

// legacyWarnings returns one warning for each difference between the records of cdcd 0.2 and
// Debezium. Each warning starts with the condition argument, which may be empty.
func legacyWarnings(condition string, differences []property.Warning) (all []property.Warning) {
	for _, d := range differences {
		d.Text = fmt.Sprintf("%sthe connector keeps the keys, partitions and framing of release 0.2, which differ from Debezium's: %s. "+
			"To switch, set %s=%s, which may change keys or move them to other partitions",
			condition, d.Text, keyCompatibilityProperty, event.DebeziumKeys)
		all = append(all, d)
	}
	return all
}

// LegacyFormat returns a copy of c.Format that encodes record keys as cdcd 0.2 did. It also
// returns a warning for each difference from Debezium that Parse has not already reported.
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
