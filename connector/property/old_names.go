package property

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// translateOldNames converts a Debezium 1.x configuration to the current property names. It
// does nothing if topic.prefix is set. Such a configuration is for Debezium 2.0 or later, which
// requires topic.prefix and ignores the old names.
func (p *parser) translateOldNames() {
	if _, hasPrefix := p.props["topic.prefix"]; hasPrefix {
		return
	}
	props := maps.Clone(p.props)
	for _, old := range slices.Sorted(maps.Keys(p.props)) {
		d, _ := p.v.index.find(old)
		if d.Support != Renamed || p.isRedundant(d) || strings.TrimSpace(p.props[old]) == "" {
			continue
		}
		delete(props, old)
		props[d.Note] = p.props[old]
		if old == "sanitize.field.names" {
			props[d.Note] = toAdjustmentMode(p.props[old])
		}
		p.oldNames[d.Note] = old
		p.warn(old, "is the old name of %s; cdcd accepts it, but Debezium 3 does not", d.Note)
	}
	if _, named := p.oldNames["topic.prefix"]; named && strings.TrimSpace(props["database.server.id"]) == "" {
		props["database.server.id"] = randomServerID()
		p.warn("database.server.id", "is not set, so a random ID is chosen at each start, as in Debezium 1.x; set an ID that no other replica uses")
	}
	p.props = props
	if _, named := p.oldNames["topic.prefix"]; named {
		p.warnOldDefaults()
	}
}

// warnOldDefaults warns about the defaults that differ from those of Debezium 1.x. They cannot
// be changed, because that would change the keys of connectors that already run on cdcd.
func (p *parser) warnOldDefaults() {
	const (
		schemaNames = "schema.name.adjustment.mode"
		keysDiffer  = "defaults to none, but to avro in Debezium 1.x, so keys can differ; " +
			"set avro to continue Debezium's topics, or none to keep the keys that cdcd has written"
		deleteMode = "delete.tombstone.handling.mode"
	)
	isUnset := func(name string) bool { return strings.TrimSpace(p.props[name]) == "" }
	if isUnset(schemaNames) {
		p.warn(schemaNames, keysDiffer)
	}
	for _, alias := range splitList(p.props["transforms"]) {
		prefix := "transforms." + alias + "."
		switch class := strings.TrimSpace(p.props[prefix+"type"]); {
		case strings.HasSuffix(class, "ByLogicalTableRouter") && isUnset(prefix+schemaNames):
			p.warn(prefix+schemaNames, keysDiffer)
		case strings.HasSuffix(class, "ExtractNewRecordState") && isUnset(prefix+deleteMode) && isUnset(prefix+"delete.handling.mode") && isUnset(prefix+"drop.tombstones"):
			p.warn(prefix+deleteMode, "defaults to tombstone, but Debezium 1.x drops deletes; set drop to do the same, or tombstone to keep publishing them")
		}
	}
}

// TopicPrefix returns topic.prefix, or its old equivalent database.server.name if it is absent.
func TopicPrefix(props map[string]string) string {
	if prefix, hasPrefix := props["topic.prefix"]; hasPrefix {
		return prefix
	}
	return props["database.server.name"]
}

// isRedundant reports whether a Debezium 1.x property can be ignored. That is the case if its
// modern equivalent is also set, or if cdcd ignores that equivalent.
func (p *parser) isRedundant(d Definition) bool {
	current, _ := p.v.index.find(d.Note)
	_, both := p.props[d.Note]
	return both || current.Support == Ignored
}

// toAdjustmentMode converts the boolean sanitize.field.names to a value of
// field.name.adjustment.mode.
func toAdjustmentMode(value string) string {
	switch strings.ToLower(strings.TrimSpace(value)) {
	case "true":
		return "avro"
	case "false":
		return "none"
	}
	return value
}

// randomServerID returns an ID from the upper half of the 32-bit range, because manually
// assigned IDs are usually small.
func randomServerID() string {
	const half = 1 << 31
	return strconv.FormatInt(half+rand.Int64N(half), 10) //nolint:gosec // the ID is not a secret
}

// warnOldName warns that a Debezium 1.x property name is ignored. Debezium has ignored these
// names since 2.0, so applying an old filter now would remove records that consumers currently
// receive.
func (p *parser) warnOldName(d Definition, name string) {
	if p.isRedundant(d) {
		p.warn(name, "is the old name of %s and has no effect", d.Note)
		return
	}
	p.v.ignoredOldNames[d.Note] = name
	p.warn(name, "HAS NO EFFECT, as in Debezium since 2.0: %s. If this is unintended, rename it to %s", p.describeWithout(d.Note), d.Note)
}

// describeWithout describes which data is published if the named property is not applied.
func (p *parser) describeWithout(name string) string {
	switch {
	case strings.HasPrefix(name, "column."):
		return "the connector publishes all columns " + p.describeFilter("column.include.list", "column.exclude.list", "of the captured tables")
	case name == "field.name.adjustment.mode":
		return "field names are published unchanged"
	case p.v.Set("table.include.list"):
		return "the connector publishes the tables in table.include.list"
	}
	return "the connector publishes all tables " + p.describeFilter("database.include.list", "database.exclude.list", "on the server") + p.describeExclusion("table.exclude.list")
}

func (p *parser) describeFilter(include, exclude, all string) string {
	switch {
	case p.v.Set(include):
		return "allowed by " + include
	case p.v.Set(exclude):
		return "not excluded by " + exclude
	}
	return all
}

func (p *parser) describeExclusion(exclude string) string {
	if p.v.Set(exclude) {
		return ", except those in " + exclude
	}
	return ""
}
