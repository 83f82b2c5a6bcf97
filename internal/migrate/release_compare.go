package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/base/message"
	"cdcd/schema"
	"cdcd/sink/format"
)

// comparison describes the two sides of a move for the rows of releaseChanges.
type comparison struct {
	debezium, cdcd release
	toDebezium     bool
	version1       bool   // cdcd's configuration has the names of Debezium 1.x
	prefix         string // topic.prefix
}

// remainingChange is a change that could not be carried over for the connector or one transform.
type remainingChange struct {
	releaseChange

	options options
}

func (c *comparison) applies(row releaseChange) bool {
	return row.since == release{} || (!c.debezium.before(row.from) && c.debezium.before(row.since) != c.cdcd.before(row.since))
}

// describe returns a sentence about the row for the connector or transform with this prefix.
func (row releaseChange) describe(prefix string) string {
	text := row.text
	if row.since != (release{}) {
		text = fmt.Sprintf("Debezium before %s %s", row.since, text)
	}
	if prefix != "" {
		text = fmt.Sprintf("%s (%s): %s", strings.TrimSuffix(prefix, "."), row.class, text)
	}
	return text
}

// findPrefixes returns the property prefix of each transform of a class. For an empty class, it
// returns the connector's empty prefix.
func findPrefixes(props property.Map, class string) (prefixes []string) {
	if class == "" {
		return []string{""}
	}
	for _, name := range namesWithPrefix(props, "transforms.") {
		if alias, ok := strings.CutSuffix(name, ".type"); ok && simpleName(props[name]) == class {
			prefixes = append(prefixes, alias+".")
		}
	}
	return prefixes
}

// carryOver edits the target's configuration so that it produces the source's records, and stores
// the changes for which that is impossible. It never overrides --set.
func (m *move) carryOver() {
	c := &comparison{debezium: m.debezium, toDebezium: m.ToDebezium, prefix: m.prefix, version1: isVersion1(m.config)}
	version := cmp.Or(m.Set[debeziumVersion], m.debezium.recordFormat())
	if m.ToDebezium {
		c.version1 = isVersion1(m.source.config)
		version = cmp.Or(m.source.config[debeziumVersion], m.Worker.Properties[debeziumVersion], "3.6")
	}
	c.cdcd = parseRelease(strings.TrimSpace(version) + ".1") // cdcd matches 3.6.1 and 3.7.1
	switch {
	case m.debezium != release{}:
	case c.version1:
		c.debezium = oldestCompared
	default:
		c.debezium = c.cdcd
		m.note(Warning, "the Debezium version is unknown, so cdcd cannot preserve or report the behavior of an older release")
	}
	if c.debezium.before(oldestCompared) {
		row := releaseChange{since: oldestCompared, text: "may differ in ways that this command does not know", impact: rowImpact}
		m.remaining = append(m.remaining, remainingChange{row, options{c, m.config, ""}})
	}
	for _, row := range append(releaseChanges(), m.dateChanges()...) {
		for _, prefix := range findPrefixes(m.config, row.class) {
			o := options{c, m.config, prefix}
			if c.applies(row) && (row.when == nil || row.when(o)) && !m.carryChange(row, o) {
				m.remaining = append(m.remaining, remainingChange{row, o})
			}
		}
	}
}

// carryChange reports whether it has carried the change over, or --set has replaced its options.
func (m *move) carryChange(row releaseChange, o options) bool {
	if row.carry == nil {
		return false
	}
	const overridden = "the records may change because of --set: %s"
	if slices.ContainsFunc(row.linked, func(name string) bool { _, set := m.Set[o.prefix+name]; return set }) {
		m.note(Differs, overridden, row.describe(o.prefix))
		return true
	}
	edited := maps.Clone(m.config)
	carried := row.carry(options{o.comparison, edited, o.prefix})
	final := maps.Clone(edited)
	m.applyOverrides(final)
	switch {
	case !maps.Equal(final, edited):
		m.note(Differs, overridden, row.describe(o.prefix))
	case !carried:
		return false
	case !maps.Equal(edited, m.config):
		m.note(Carries, "the behavior across a change: %s", row.describe(o.prefix))
	}
	for name, value := range final {
		if row.class != "" && value != m.config[name] {
			m.carried = append(m.carried, name)
		}
	}
	clear(m.config)
	maps.Copy(m.config, final)
	return true
}

// checkRecords reports the changes that were not carried over, and returns those that block the move.
func (m *move) checkRecords(ctx context.Context) error {
	tables, err := m.db.loadTables(ctx)
	if err != nil {
		return fmt.Errorf("cannot read the table definitions: %w", err)
	}
	return m.reportRemaining(listColumns(tables, &m.db.config.Format, m.config))
}

func (m *move) reportRemaining(columns []tableColumn) error {
	const maxNamed = 5
	var errs []error
	for _, change := range m.remaining {
		text, inKey := change.describe(change.options.prefix), true
		if change.column != nil {
			var keys, others []string
			for _, c := range columns {
				name := c.table.ID.String() + "." + c.Name
				switch {
				case !change.column(change.options, c):
				case c.inKey:
					keys = append(keys, name+" (key)")
				default:
					others = append(others, name)
				}
			}
			if len(keys)+len(others) == 0 {
				continue
			}
			inKey = len(keys) > 0
			text += ": " + message.List(append(keys, others...), maxNamed)
		}
		blocks := change.impact == rowImpact || (change.impact == keyImpact && inKey)
		if change.impact == schemaImpact && inKey && keysIncludeSchema(m.config) {
			blocks, text = true, text+"; keys include their schema, so rows would get new keys and partitions"
		}
		if blocks && !m.AllowRecordChanges {
			errs = append(errs, errors.New("the records would change: "+text))
		} else {
			m.note(Differs, "in the records: %s", text)
		}
	}
	if len(errs) > 0 {
		errs = append(errs, errors.New("to accept these changes, pass --allow-record-changes; if keys change, the old ones remain in the topics"))
	}
	return errors.Join(errs...)
}

// keysIncludeSchema reports whether a serialized key contains its schema or that schema's ID.
func keysIncludeSchema(props property.Map) bool {
	if simpleName(props[keyConverter]) == "JsonConverter" {
		return !strings.EqualFold(strings.TrimSpace(props[keyConverter+".schemas.enable"]), "false")
	}
	return simpleName(props[keyConverter]) != "StringConverter"
}

// listColumns returns the columns that appear in keys or values.
func listColumns(tables []*schema.Table, f *format.Config, props property.Map) (columns []tableColumn) {
	var copiedToKey []string
	for _, prefix := range findPrefixes(props, "ValueToKey") {
		for name := range strings.SplitSeq(props[prefix+"fields"], ",") {
			copiedToKey = append(copiedToKey, strings.TrimSpace(name))
		}
	}
	for _, t := range tables {
		key := t.Key
		if f.KeyColumns != nil && len(f.KeyColumns(t)) > 0 {
			key = f.KeyColumns(t)
		}
		for i := range t.Columns {
			c := &t.Columns[i]
			inKey := slices.Contains(key, i) || slices.Contains(copiedToKey, c.Name)
			if inKey || f.CaptureColumn == nil || f.CaptureColumn(t.ID, c.Name) {
				columns = append(columns, tableColumn{c, t, f, inKey})
			}
		}
	}
	return columns
}
