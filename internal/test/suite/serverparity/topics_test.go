package serverparity

import (
	"encoding/json"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/pulsartest"
	"cdcd/sink/format"
)

const markerTopic = "shop.shop.markers"

// partition is the content of a partition, or of an unpartitioned topic.
type partition struct {
	Schemas  []schema
	Messages map[string][]message // by key, because key-based batches reorder different keys
}

type schema struct {
	Type, Data string
	Properties map[string]string
}

type message struct {
	Value, OrderingKey, SchemaVersion string
	Null                              bool
	EventTime                         time.Time
	Properties                        map[string]string
}

// volatile matches the clock readings and the release in a value.
var volatile = regexp.MustCompile(`("ts_[mun]s":)\d+|("version":)"[^"]+"`)

// namespace contains the topics of one writer.
type namespace struct {
	broker *pulsartest.Broker
	name   string
}

// newNamespace creates the partitioned topics. The writer creates the others.
func newNamespace(t *testing.T, broker *pulsartest.Broker) namespace {
	t.Helper()
	n := namespace{broker, broker.Namespace(t)}
	for _, table := range []string{"items", "keyless"} {
		broker.CreateTopic(t, n.topic("shop.shop."+table), 3)
	}
	return n
}

func (n namespace) topic(name string) string { return path.Join("public", n.name, name) }

func (n namespace) get(t *testing.T, resource string, response any) {
	t.Helper()
	if err := json.Unmarshal(n.broker.Admin(t, http.MethodGet, resource, ""), response); err != nil {
		t.Fatal(err)
	}
}

func (n namespace) listPartitions(t *testing.T) (names []string) {
	t.Helper()
	n.get(t, "persistent/public/"+n.name, &names)
	for i := range names {
		names[i] = path.Base(names[i])
	}
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, "__change_events") })
}

// awaitMarkers waits for count messages of the table markers, unless the writer exits.
func (n namespace) awaitMarkers(t *testing.T, count int, exited <-chan struct{}) {
	t.Helper()
	daemontest.Until(t, time.Minute, "the marker is published", exited, func() bool {
		return slices.Contains(n.listPartitions(t), markerTopic) && len(n.broker.Consume(t, n.topic(markerTopic))) >= count
	})
}

// read returns the partitions by name.
func (n namespace) read(t *testing.T) map[string]partition {
	t.Helper()
	all := map[string]partition{}
	for _, name := range n.listPartitions(t) {
		var versions struct{ GetSchemaResponses []schema }
		n.get(t, "schemas/"+n.topic(name)+"/schemas", &versions)
		p := partition{versions.GetSchemaResponses, map[string][]message{}}
		for _, m := range n.broker.Consume(t, n.topic(name)) {
			properties := maps.Clone(m.Properties())
			delete(properties, format.MessageIDHeader)
			delete(properties, "__debezium.context.runId")
			p.Messages[m.Key()] = append(p.Messages[m.Key()], message{
				Value: volatile.ReplaceAllString(string(m.Payload()), "${1}${2}0"), Null: m.IsNullValue(), Properties: properties,
				OrderingKey: m.OrderingKey(), SchemaVersion: string(m.SchemaVersion()), EventTime: m.EventTime(),
			})
		}
		all[name] = p
	}
	return all
}
