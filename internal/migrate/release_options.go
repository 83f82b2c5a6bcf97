package migrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/property"
)

// options are the properties of the connector, or of one transform, during a comparison.
type options struct {
	comparison *comparison
	props      property.Map
	prefix     string
}

func (o options) get(name string) string     { return strings.TrimSpace(o.props[o.prefix+name]) }
func (o options) is(name, value string) bool { return strings.EqualFold(o.get(name), value) }
func (o options) set(name, value string)     { o.props[o.prefix+name] = value }

func (o options) remove(names ...string) {
	for _, name := range names {
		delete(o.props, o.prefix+name)
	}
}

// rename moves a value to another name, unless that is set.
func (o options) rename(from, to string) {
	if value := o.get(from); value != "" {
		setDefault(o.props, o.prefix+to, value)
		o.remove(from)
	}
}

func equals(name, value string) func(options) bool {
	return func(o options) bool { return o.is(name, value) }
}

func isTrue(name string) func(options) bool { return equals(name, "true") }

func isSet(names ...string) func(options) bool {
	return func(o options) bool {
		return slices.ContainsFunc(names, func(name string) bool { return o.get(name) != "" })
	}
}

// listsField matches a TimezoneConverter whose lists contain one of the strings.
func listsField(parts ...string) func(options) bool {
	return func(o options) bool {
		lists := o.get("include.list") + "," + o.get("exclude.list")
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(lists, part) })
	}
}

func assign(name, value string) func(options) bool {
	return func(o options) bool {
		o.set(name, value)
		return true
	}
}

// added describes options that older releases ignore.
func added(since release, class string, names ...string) releaseChange {
	return releaseChange{since: since, class: class, text: "ignores " + strings.Join(names, ", "), when: isSet(names...), carry: removeIgnored(names...), impact: rowImpact}
}

// removeIgnored removes options that cdcd would apply. An older Debezium cannot be made to apply them.
func removeIgnored(names ...string) func(options) bool {
	return func(o options) bool {
		o.remove(names...)
		return !o.comparison.toDebezium
	}
}

// oldDefault describes an option whose default changed.
func oldDefault(from, since release, class, name, before, after string) releaseChange {
	return releaseChange{
		from: from, since: since, class: class, text: fmt.Sprintf("defaults to %s=%s", name, before),
		when: func(o options) bool { return o.get(name) == "" },
		carry: func(o options) bool {
			if o.comparison.toDebezium {
				return assign(name, after)(o)
			}
			return assign(name, before)(o)
		},
	}
}

// renamed describes an option that was renamed before the oldest release that a move back supports.
func renamed(since release, class, before, after string) releaseChange {
	return releaseChange{
		since: since, class: class, text: fmt.Sprintf("reads %s instead of %s", before, after), when: isSet(before),
		carry: func(o options) bool {
			o.rename(before, after)
			return true
		},
	}
}

// replaceOldNames gives Debezium the current names of the old settings that cdcd applies.
func replaceOldNames(o options) bool {
	if !o.comparison.toDebezium {
		return true
	}
	if o.is(snapshotMode, "schema_only") || o.is(snapshotMode, "never") {
		o.set(snapshotMode, "no_data")
	}
	if !o.comparison.version1 {
		return true
	}
	if o.is("sanitize.field.names", "true") {
		setDefault(o.props, fieldNames, "avro")
	}
	o.remove("sanitize.field.names", "database.history")
	for _, section := range property.Table() {
		for _, d := range section.Rows {
			if d.Support == property.Renamed {
				o.rename(d.Name, d.Note)
			}
		}
	}
	// cdcd ignores the old names of the store.* options, so they must not take effect now.
	for _, name := range namesWithPrefix(o.props, "database.history.kafka.", "database.history.producer.", "database.history.consumer.") {
		o.rename(name, "schema.history.internal."+strings.TrimPrefix(name, "database.history."))
	}
	return true
}

// isVersion1 reports whether a configuration is for Debezium 1.x.
func isVersion1(props property.Map) bool {
	_, hasPrefix := props["topic.prefix"]
	return !hasPrefix
}

func carryTransactionTopic(o options) bool {
	topic := strings.ReplaceAll(o.get("transaction.topic"), "${database.server.name}", o.comparison.prefix)
	suffix, ok := strings.CutPrefix(topic, o.comparison.prefix+".")
	if ok {
		o.remove("transaction.topic")
		o.set("topic.transaction", suffix)
	}
	return ok || topic == ""
}

func skipTruncates(o options) bool {
	const name = "skipped.operations"
	switch skipped := o.get(name); {
	case skipped == "none":
		o.set(name, "t")
	case skipped != "" && !strings.Contains(skipped, "t"):
		o.set(name, skipped+",t")
	}
	return true
}

// keepMariaDBEncrypted requires TLS, because the MariaDB connector no longer has an optional mode.
func keepMariaDBEncrypted(o options) bool {
	if !o.comparison.toDebezium && connectorType(o.get("connector.class")) == "MariaDb" {
		setDefault(o.props, "database.ssl.mode", "trust")
	}
	return true
}

func omitContextHeaders(o options) bool {
	if !o.comparison.toDebezium {
		o.set(contextHeaders, "false")
	}
	return o.is(contextHeaders, "false")
}

func carryOutboxKey(o options) bool {
	const key, fallback = "table.field.event.key", "table.field.event.payload.id"
	if o.get(key) != "" && o.get(key) != o.get(fallback) {
		return false
	}
	o.rename(fallback, key)
	return true
}

func carryMissingFields(o options) bool {
	const before, after = "table.fields.additional.error.on.missing", "table.field.additional.missing"
	switch {
	case o.comparison.toDebezium && o.is(after, "ignore"):
		o.remove(after)
		o.set(before, "false")
	case !o.comparison.toDebezium && o.is(before, "false"):
		o.remove(before)
		o.set(after, "ignore")
	}
	return true
}

// The options of ExtractNewRecordState for deletes. The first replaces the others.
const (
	deleteMode     = "delete.tombstone.handling.mode"
	oldDeleteMode  = "delete.handling.mode"
	dropTombstones = "drop.tombstones"
)

// carryDeleteHandling determines what the source does with deletes, and states it in the options
// that the target reads.
func carryDeleteHandling(o options) bool {
	c := o.comparison
	cdcdReadsOld, debeziumReadsOld := c.version1 || !c.cdcd.atLeast(3, 7), !c.debezium.atLeast(3, 2)
	mode, hasOld := strings.ToLower(o.get(deleteMode)), isSet(oldDeleteMode, dropTombstones)(o)
	if !c.debezium.atLeast(2, 5) {
		mode = ""
	}
	sourceUsesOld, targetReadsOld := debeziumReadsOld && mode == "", cdcdReadsOld
	if c.toDebezium {
		sourceUsesOld, targetReadsOld = cdcdReadsOld && hasOld, debeziumReadsOld
	}
	if sourceUsesOld {
		old := strings.ToLower(cmp.Or(o.get(oldDeleteMode), "drop") + " " + cmp.Or(o.get(dropTombstones), "true"))
		mode = map[string]string{"drop true": "drop", "none true": "tombstone", "rewrite true": "rewrite", "rewrite false": "rewrite-with-tombstone"}[old]
		if mode == "" { // the new option has no equivalent
			o.remove(deleteMode)
			return targetReadsOld
		}
	}
	o.remove(oldDeleteMode, dropTombstones)
	if mode != "" || (c.toDebezium && debeziumReadsOld) {
		o.set(deleteMode, cmp.Or(mode, "tombstone"))
	}
	return mode != "delete-to-tombstone" || !debeziumReadsOld
}

// convertsTinyInt reports whether the connector uses TinyIntOneToBooleanConverter.
func convertsTinyInt(o options) bool {
	return slices.ContainsFunc(strings.Split(o.get("converters"), ","), func(alias string) bool {
		return simpleName(o.get(strings.TrimSpace(alias)+".type")) == "TinyIntOneToBooleanConverter"
	})
}
