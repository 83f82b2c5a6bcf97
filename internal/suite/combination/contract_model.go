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
	partial := slices.ContainsFunc(m.workload.binlog, func(t transaction) bool {
		return slices.ContainsFunc(t.events, func(e rowsEvent) bool { return e.partial })
	})
	return partial || m.hidingProperties("id")+m.hidingProperties("qty")+m.hidingProperties("created") != "" ||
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
	addName := func(table string) { names[sourceOf(table)] = append(names[sourceOf(table)], database+"."+table) }
	for id := range m.workload.tables {
		addName(id.Name)
	}
	for _, txn := range m.workload.binlog {
		if _, renamed, ok := strings.Cut(txn.ddl, " TO "); ok {
			addName(renamed)
		}
	}
	fields := "{name: number, type: int64, from: id}, {name: units, type: int32, from: qty, optional: true}, " +
		"{name: placed, type: timestamp, from: created, optional: true, null_if_invalid: true}"
	if m.label != nil {
		fields += ", {name: label, type: string, from: name, optional: true}"
	}
	source := func(name string) string {
		return fmt.Sprintf(`table: [%s], fields: [%s], where: "units != 7", events: [{type: Recounted, on: update, when: "before.units != after.units"}]`,
			strings.Join(names[name], ", "), fields)
	}
	return fmt.Sprintf("{topic: %s, key: [number], %s}\n---\n{topic: %s, key: [number], tables: [{name: order, %[2]s}, {name: other, %[4]s}]}",
		entityTopic, source("order"), streamTopic, source("other"))
}

// expectRecords returns the descriptions of each topic's records, in order.
func (m *contractModel) expectRecords(snapshot *config.SnapshotConfig) map[string][]string {
	m.records = map[string][]string{entityTopic: nil, streamTopic: nil}
	events := slices.DeleteFunc(slices.Clone(m.workload.snapshot), func(e rowsEvent) bool { return !snapshot.EverCopies() || !snapshot.Table(e.table) })
	if snapshot.Streams() {
		for _, txn := range m.workload.binlog {
			events = append(events, txn.events...)
		}
	}
	for _, e := range events {
		for _, c := range e.rows {
			m.addChange(sourceOf(e.table.Name), e.op, m.publishedFields(c.before), m.publishedFields(c.after))
		}
	}
	return m.records
}

// publishedFields returns the fields that are not null, or nil if the row is not published.
func (m *contractModel) publishedFields(row []event.Value) map[string]any {
	const id, name, qty, created = 0, 1, 2, 3
	if len(row) == 0 || row[qty].Num == 7 {
		return nil
	}
	fields := map[string]any{"number": row[id].Int64()}
	if row[qty].Kind != event.Null {
		fields["units"] = row[qty].Int64()
	}
	if m.label != nil && (row[name].Kind != event.Null || m.label("") != "") { // a mask also replaces NULL
		fields["label"] = m.label(string(row[name].Bytes))
	}
	if c := event.UnpackCivil(row[created].Num); c.Year != 0 {
		fields["placed"] = time.Date(c.Year, time.Month(c.Month), c.Day, c.Hour, 0, 0, 0, time.UTC).UnixMicro()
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
