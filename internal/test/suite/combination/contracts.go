package combination

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

const entityTopic, streamTopic = "public.orders.v1", "public.events.v1"

func isPublished(topic string) bool { return topic == entityTopic || topic == streamTopic }

// randomID matches a UUID, such as the id of a published CloudEvent or of a run.
var randomID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// withContracts returns the configuration with the contracts of a model.
func (c configuration) withContracts(m *contractModel) configuration {
	return append(slices.Clone(c), setting{properties: map[string]string{"cdcd.contracts": m.contractText()}})
}

// checkContracts adds contracts to a configuration that completes. The published records must be
// those of the model, and all other records must stay the same.
func (c *checker) checkContracts(base result) *violation {
	m := newContractModel(c.workload, c.configuration.properties())
	with := *c
	with.configuration = c.configuration.withContracts(m)
	got, v := with.runChecked(with.configuration)
	if v != nil || (got.err != nil && m.mayStop()) {
		return v
	}
	others, d := result{err: got.err}, c.newDecoder(with.configuration)
	topics := map[string][]string{}
	for _, r := range got.records {
		if !isPublished(r.topic) {
			others.records = append(others.records, r)
			continue
		}
		topics[r.topic] = append(topics[r.topic], m.describeRecord(d.decodeEventType(&r), d.decodeStruct(&r, "key", r.key), d.decodeStruct(&r, "value", r.value)))
		c.published++
	}
	if diff := new(comparison).diff(base, others); diff != "" {
		return newViolation(contracts, with.configuration, "other topics: %s", diff)
	}
	for topic, want := range m.expectRecords(&got.config) {
		if !slices.Equal(topics[topic], want) {
			return newViolation(contracts, with.configuration, "wrong records in %s\nwant:\n%s\ngot:\n%s", topic, strings.Join(want, "\n"), strings.Join(topics[topic], "\n"))
		}
	}
	if v := with.checkMessageIDs(got); v != nil {
		return v
	}
	return with.checkRestart(got)
}

func (d *decoder) decodeEventType(r *record) string {
	data := r.headerValue("cdcd.event.type")
	if d.properties["header.converter"] == "" {
		return string(data)
	}
	v, _ := d.decode(r, "header", data) // an invalid header matches no expected type
	return fmt.Sprint(v)
}

// scalarField matches a field in StringConverter's output that is not a struct.
var scalarField = regexp.MustCompile(`=([^,{}]*)([,}])`)

// fieldName matches the name of a field in StringConverter's output.
var fieldName = regexp.MustCompile(`(\w+)=`)

// decodeStruct returns the fields of a published key or value, without the time.
func (d *decoder) decodeStruct(r *record, side string, data []byte) map[string]any {
	v, _ := d.decode(r, side, data) // runChecked has reported any error
	if text, ok := v.(string); ok {
		text = fieldName.ReplaceAllString(scalarField.ReplaceAllString(text, `="$1"$2`), `"$1":`)
		_ = json.Unmarshal([]byte(strings.ReplaceAll(text, "Struct{", "{")), &v) // v then stays a string, which has no fields
	}
	fields, _ := v.(map[string]any)
	if inner, ok := fields["data"].(map[string]any); ok && fields["specversion"] != nil {
		inner["type"], fields = fields["type"], inner
	}
	delete(fields, "time")
	return fields
}

// describeRecord formats a published record in the same way for every converter.
func (m *contractModel) describeRecord(eventType string, key, value map[string]any) string {
	if value == nil {
		eventType = "tombstone"
	}
	return fmt.Sprintf("%s: key %s, value %s", eventType, describeValue(key, false), describeValue(value, strings.Contains(m.properties["value.converter"], "Protobuf")))
}

// describeValue omits null fields. For Protobuf, it unwraps scalars and also omits zero values.
func describeValue(v any, protobuf bool) string {
	switch v := v.(type) {
	case time.Time:
		return fmt.Sprint(v.UnixMicro())
	case map[string]any:
		if protobuf && v["value"] != nil {
			return fmt.Sprint(v["value"])
		}
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(v)) {
			text := describeValue(v[name], protobuf)
			if v[name] != nil && text != "{}" && (!protobuf || (text != "" && text != "0")) {
				parts = append(parts, name+"="+text)
			}
		}
		return "{" + strings.Join(parts, " ") + "}"
	}
	return fmt.Sprint(v)
}
