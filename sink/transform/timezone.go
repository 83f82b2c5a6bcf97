package transform

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // for machines without a zone database

	"cdcd/event"
	"cdcd/sink/shape"
)

// timezone converts timestamps to another time zone.
// Source: io.debezium.transforms.TimezoneConverter.
type timezone struct {
	zone    *time.Location
	items   []string // the items of include.list or exclude.list
	include bool
	// convertDefaults replaces a NULL with the column's default before the time zone is
	// converted, as Debezium 3.6 does.
	convertDefaults bool
}

// zoneRule is an item of include.list or exclude.list.
type zoneRule struct {
	scope string // what name refers to: "topic", "source" (a table) or "" (either)
	name  string
	field string // "" for all fields
}

const envelopeSource = "source"

var zoneOffset = regexp.MustCompile(`^([+-])(\d{2}):(\d{2})(?::(\d{2}))?$`)

func newTimezone(o *Options) Transform {
	t := &timezone{convertDefaults: !o.debezium37()}
	name := o.requiredString("converted.timezone")
	if m := zoneOffset.FindStringSubmatch(name); m != nil {
		at, err := time.Parse("-07:00:00", m[1]+m[2]+":"+m[3]+":"+cmp.Or(m[4], "00"))
		_, seconds := at.Zone()
		if err != nil || max(seconds, -seconds) > 18*3600 {
			o.addError("converted.timezone", "%q: want an offset from -18:00 to +18:00", name)
		}
		t.zone = time.FixedZone(name, seconds)
	} else if zone, err := time.LoadLocation(name); err != nil || name == "" || name == "Local" {
		o.addError("converted.timezone", "%q: want a zone such as America/Los_Angeles, or an offset such as +08:00", name)
	} else {
		t.zone = zone
	}
	option := "exclude.list"
	t.items = o.debeziumList(option)
	if include := o.debeziumList("include.list"); len(include) > 0 {
		if len(t.items) > 0 {
			o.addError(option, "must not be set together with include.list")
		}
		option, t.items, t.include = "include.list", include, true
	}
	for _, item := range t.items {
		if parts := javaSplit(item, ":"); parts[0] == "" || len(parts) > 3 || (len(parts) == 3 && !isZoneScope(parts[0])) {
			o.addError(option, "%q: want source:<table>[:<field>], topic:<topic>[:<field>] or <table or topic>:<field>", item)
		}
	}
	return t
}

func isZoneScope(word string) bool {
	return strings.EqualFold(word, envelopeSource) || strings.EqualFold(word, "topic")
}

// parseZoneRules parses the items of include.list or exclude.list. A "topic:" or "source:"
// prefix also applies to the following items. As in Debezium, a prefix that is not in lower
// case matches both tables and topics.
func parseZoneRules(items []string, isScope func(string) bool) (rules []zoneRule) {
	scope := ""
	for _, item := range items {
		parts := javaSplit(item, ":")
		if len(parts) > 1 && isScope(parts[0]) {
			if scope, parts = parts[0], parts[1:]; scope != strings.ToLower(scope) {
				scope = ""
			}
		}
		rules = append(rules, zoneRule{scope: scope, name: parts[0], field: strings.Join(parts[1:], "")})
	}
	return rules
}

// listedFields returns the fields that include.list or exclude.list names for a record. It uses
// the first group of rules that matches: "topic:" rules, then "source:" rules, then rules
// without a prefix.
func listedFields(rules []zoneRule, r *Record) (fields []string, matched bool) {
	table := knownText(r.Value, envelopeSource, "table")
	for _, by := range [][2]string{{"topic", r.Topic}, {envelopeSource, table}, {"", r.Topic}, {"", table}} {
		for _, rule := range rules {
			if rule.scope == by[0] && rule.name == by[1] {
				matched = true
				if rule.field != "" {
					fields = append(fields, rule.field)
				}
			}
		}
		if matched {
			return fields, true
		}
	}
	return nil, false
}

// fieldSelector reports whether to convert a field's time zone. The parent is "before", "after"
// or "source".
type fieldSelector func(parent, field string) bool

func (t *timezone) selectFields(r *Record) fieldSelector {
	listed, matched := listedFields(parseZoneRules(t.items, isZoneScope), r)
	byParent := map[string][]string{}
	for _, name := range listed {
		if parent, field, ok := strings.Cut(name, "."); ok && hasTimestamps(parent) {
			byParent[parent] = append(byParent[parent], field)
			continue
		}
		byParent[envelopeBefore], byParent[envelopeAfter] = append(byParent[envelopeBefore], name), append(byParent[envelopeAfter], name)
	}
	return func(parent, field string) bool {
		switch {
		case parent == envelopeSource && len(byParent[parent]) == 0:
			return false
		case len(listed) == 0:
			return matched == t.include
		}
		return slices.Contains(byParent[parent], field) == t.include
	}
}

func hasTimestamps(envelopeField string) bool {
	return envelopeField == envelopeBefore || envelopeField == envelopeAfter || envelopeField == envelopeSource
}

func (t *timezone) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() || !r.IsEnvelope() {
		return true, nil
	}
	envelope, err := copyFields(r.Value, false)
	if err != nil {
		return false, err
	}
	selected := t.selectFields(r)
	if c.legacyKeys {
		selected = t.selectFields02(r)
	}
	for i, name := range envelope.names {
		if part := envelope.parts[i]; hasTimestamps(name) && isStruct(part) && !part.IsNull() {
			envelope.parts[i] = t.convertStruct(c, part, name, selected)
		}
	}
	r.Value = &shape.Node{Schema: r.Value.Schema, Parts: envelope.parts}
	return true, nil
}

func (t *timezone) convertStruct(c *Context, n *shape.Node, name string, selected fieldSelector) *shape.Node {
	parts := slices.Clone(n.Open())
	for i, f := range n.Schema.Fields {
		convert := t.converterFor(c, name, f)
		if convert == nil || !selected(name, f.Name) {
			continue
		}
		if t.convertDefaults && !c.legacyKeys {
			parts[i] = parts[i].Defaulted()
		}
		parts[i] = computedNode(f.Schema, parts[i], func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			if v.Null() {
				return v, nil
			}
			return convert(v), nil
		})
	}
	return &shape.Node{Schema: n.Schema, Parts: parts}
}

// converterFor returns the conversion of a field, or nil if the field is not a timestamp.
func (t *timezone) converterFor(c *Context, parent string, f shape.Field) func(shape.Value) shape.Value {
	if f.Schema.Name == "io.debezium.time.ZonedTimestamp" {
		if c.legacyKeys {
			return t.convertZoned02
		}
		return t.convertZoned
	}
	if perSecond := ticksPerSecond(f.Schema.Name); perSecond > 0 {
		return func(v shape.Value) shape.Value { // treats the value as a local time in converted.timezone
			return shape.Integer(v.Kind, v.Int64()-t.localOffset(event.FloorDiv(v.Int64(), perSecond))*perSecond)
		}
	}
	if perSecond := map[string]int64{"ts_ms": 1e3, "ts_us": 1e6, "ts_ns": 1e9}[f.Name]; perSecond > 0 && parent == envelopeSource {
		return func(v shape.Value) shape.Value {
			return shape.Integer(v.Kind, v.Int64()+t.offsetAt(event.FloorDiv(v.Int64(), perSecond))*perSecond)
		}
	}
	return nil
}

// ticksPerSecond returns the precision of an integer timestamp type, or 0 for any other type.
func ticksPerSecond(schemaName string) int64 {
	switch schemaName {
	case "io.debezium.time.Timestamp", shape.TimestampName:
		return 1e3
	case "io.debezium.time.MicroTimestamp":
		return 1e6
	case "io.debezium.time.NanoTimestamp":
		return 1e9
	}
	return 0
}

// convertZoned formats a ZonedTimestamp as the same instant in converted.timezone. Like
// Debezium, it looks up the UTC offset by the value's local time, not by the instant.
func (t *timezone) convertZoned(v shape.Value) shape.Value {
	const withOffsetSeconds = time.RFC3339Nano + ":00"
	at, err := time.Parse(time.RFC3339Nano, string(v.Bytes))
	if err != nil {
		if at, err = time.Parse(withOffsetSeconds, string(v.Bytes)); err != nil {
			return v // the value is the unavailable.value.placeholder
		}
	}
	_, own := at.Zone()
	offset := t.localOffset(at.Unix() + int64(own))
	text := at.UTC().Add(time.Duration(offset)*time.Second).AppendFormat(make([]byte, 0, 40), "2006-01-02T15:04:05.999999999")
	return shape.Value{Kind: shape.String, Bytes: appendOffset(text, offset)}
}

// appendOffset appends a UTC offset as java.time.ZoneOffset prints it, such as Z or +08:00.
func appendOffset(dst []byte, seconds int64) []byte {
	layout := "+15:04"
	switch {
	case seconds == 0:
		return append(dst, 'Z')
	case seconds < 0:
		layout, seconds = "-15:04", -seconds
	}
	if seconds%60 != 0 {
		layout += ":05"
	}
	return time.Unix(seconds, 0).UTC().AppendFormat(dst, layout)
}

// offsetAt returns the zone's offset at an instant, in seconds.
func (t *timezone) offsetAt(unix int64) int64 {
	_, seconds := time.Unix(unix, 0).In(t.zone).Zone()
	return int64(seconds)
}

// localOffset returns the zone's UTC offset, in seconds, at a local time. If a clock change
// skips or repeats that time, it returns the offset before the change.
// Source: java.time.zone.ZoneRules.getOffset.
func (t *timezone) localOffset(local int64) int64 {
	before, after := t.offsetAt(local-86400), t.offsetAt(local+86400)
	if t.offsetAt(local-before) != before && t.offsetAt(local-after) == after {
		return after
	}
	return before
}
