package combination

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
)

// contractModel predicts the records of two contracts on the common columns: an entity for orders,
// and a stream for orders and the second table.
type contractModel struct {
	workload   *workload
	properties map[string]string
	label      func(name string) string // masks the column name; nil if it is not published
	records    map[string][]string      // by topic
}

func newContractModel(w *workload, properties map[string]string) *contractModel {
	m := &contractModel{workload: w, properties: properties}
	m.label = map[string]func(string) string{
		"":                           func(s string) string { return s },
		"column.mask.with.5.chars":   func(string) string { return "*****" },
		"column.truncate.to.2.chars": func(s string) string { return s[:min(2, len(s))] },
	}[m.hidingProperties("name")]
	return m
}

// hidingProperties returns the joined names of the properties that exclude, mask or truncate a
// column.
func (m *contractModel) hidingProperties(column string) string {
	var names []string
	for name, value := range m.properties {
		if strings.HasPrefix(name, "column.") && value == `.*\.`+column {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// primitiveConverter matches the converters that cannot write a struct.
var primitiveConverter = regexp.MustCompile(`connect\.converters\.`)

// mayStop reports whether the contracts give the connector a reason to stop.
func (m *contractModel) mayStop() bool {
	return m.workload.minimal || m.hidingProperties("id")+m.hidingProperties("qty")+m.hidingProperties("created") != "" ||
		primitiveConverter.MatchString(m.properties["key.converter"])
}

// sourceOf returns a table's name in the stream, or "". A rename only prepends to a table's name.
func sourceOf(table string) string {
	switch {
	case strings.HasSuffix(table, "outbox"):
		return ""
	case strings.HasSuffix(table, "orders"):
		return "order"
	}
	return "other"
}

func (m *contractModel) contractText() string {
	names := map[string][]string{}
	for _, table := range m.workload.names {
		names[sourceOf(table)] = append(names[sourceOf(table)], database+"."+table)
	}
	fields := "{name: number, type: int64, from: id}, {name: units, type: int32, from: qty, optional: true}, " +
		"{name: placed, type: timestamp, from: created, optional: true, null_if_invalid: true}, " +
		`{name: weight, type: "decimal(12,2)", from: qty, optional: true}`
	if m.label != nil {
		fields += ", {name: label, type: string, from: name, optional: true}"
	}
	source := func(name string) string {
		return fmt.Sprintf(`table: [%s], fields: [%s], where: "units != 7", events: [{type: Recounted, on: update, when: "before.units != after.units"}]`,
			strings.Join(names[name], ", "), fields)
	}
	backfill := m.properties["snapshot.mode"] != "no_data"
	return fmt.Sprintf("{topic: %s, key: [number], decimals: string, backfill: %t, %s}\n---\n{topic: %s, key: [number], decimals: string, backfill: %[2]t, tables: [{name: order, %[3]s}, {name: other, %[5]s}]}",
		entityTopic, backfill, source("order"), streamTopic, source("other"))
}

// expectRecords returns the descriptions of each topic's records, in order.
func (m *contractModel) expectRecords(cfg *config.Config) map[string][]string {
	m.records = map[string][]string{entityTopic: nil, streamTopic: nil}
	events := m.initialRows(cfg)
	if cfg.Snapshot.Streams() {
		events = append(events, m.workload.later...)
	}
	for _, e := range events {
		for _, c := range e.rows {
			m.addChange(sourceOf(e.table), e.op, m.publishedFields(c.before), m.publishedFields(c.after))
		}
	}
	return m.records
}

// initialRows returns the rows of the initial snapshot. It reads the tables by name, but those without
// rows for a change topic last.
func (m *contractModel) initialRows(cfg *config.Config) []rowsEvent {
	if !cfg.Snapshot.EverCopies() {
		return nil
	}
	var first, last []rowsEvent
	for _, e := range slices.SortedFunc(slices.Values(m.workload.initial), func(a, b rowsEvent) int { return strings.Compare(a.table, b.table) }) {
		if id := (schema.ID{Database: database, Name: e.table}); cfg.Filter.HasChangeTopic(id) && cfg.Snapshot.Table(id) {
			first = append(first, e)
		} else {
			last = append(last, e)
		}
	}
	return append(first, last...)
}

// publishedFields returns the fields that are not null, or nil if the row is not published.
func (m *contractModel) publishedFields(r row) map[string]any {
	if r == nil || r["qty"] == "7" {
		return nil
	}
	fields := map[string]any{"number": parseInt(r["id"])}
	if r["qty"] != null {
		fields["units"], fields["weight"] = parseInt(r["qty"]), r["qty"]+".00"
	}
	if m.label != nil && (r["name"] != null || m.label("") != "") { // a mask also replaces NULL
		fields["label"] = m.label(strings.Trim(r["name"], "'"))
	}
	if placed, err := time.Parse("'"+time.DateTime+"'", r["created"]); err == nil { // the zero date is invalid
		fields["placed"] = placed.UnixMicro()
	}
	return fields
}

func (m *contractModel) addChange(source string, op event.Op, before, after map[string]any) {
	if source == "" {
		return
	}
	m.addRecord(streamTopic, source, op, before, after)
	if source != "order" {
		return
	}
	if before != nil && before["number"] != after["number"] {
		m.addRecord(entityTopic, "", op, before, nil)
		m.records[entityTopic] = append(m.records[entityTopic], m.describeRecord("", map[string]any{"number": before["number"]}, nil))
		before = nil
	}
	m.addRecord(entityTopic, "", op, before, after)
}

func (m *contractModel) addRecord(topic, source string, op event.Op, before, after map[string]any) {
	eventType, key := "Updated", after["number"]
	switch {
	case maps.Equal(before, after):
		return
	case op == event.Read:
		eventType = "Snapshot"
	case before == nil:
		eventType = "Created"
	case after == nil:
		eventType, key = "Deleted", before["number"]
	case before["units"] != after["units"]:
		eventType = "Recounted"
	}
	if source != "" {
		before, after = map[string]any{source: before}, map[string]any{source: after}
	}
	value := map[string]any{"type": eventType, "previous": before, "data": after}
	m.records[topic] = append(m.records[topic], m.describeRecord(eventType, map[string]any{"number": key}, value))
}
