package golden

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
)

const confluentAvro = "io.confluent.connect.avro.AvroConverter"

// Registry is a fake schema registry with the Confluent and Apicurio APIs. It returns the
// recorded ID for each of a case's schemas, under any subject, and rejects other schemas.
type Registry struct {
	url string

	mu         sync.Mutex
	registered []Schema // guarded by mu
}

// StartRegistry starts a registry that ends with the test.
func StartRegistry(t *testing.T, c *Case) *Registry {
	t.Helper()
	r := &Registry{}
	respond := func(w http.ResponseWriter, subject, text string) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.registered = append(r.registered, Schema{Subject: subject, Text: text})
		for _, s := range c.Schemas {
			if s.Text == text {
				_, _ = fmt.Fprintf(w, `{"id":%d,"globalId":%d,"contentId":%d}`, s.ID, s.GlobalID, s.ID)
				return
			}
		}
		w.WriteHeader(http.StatusUnprocessableEntity)
		_, _ = io.WriteString(w, `{"error_code":42201}`) // an invalid schema
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /subjects/{subject}/versions", func(w http.ResponseWriter, q *http.Request) {
		var body struct{ Schema string }
		if err := json.NewDecoder(q.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		respond(w, q.PathValue("subject"), body.Schema)
	})
	mux.HandleFunc("POST /apis/registry/v2/groups/default/artifacts", func(w http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		if err != nil {
			t.Error(err)
		}
		respond(w, q.Header.Get("X-Registry-ArtifactId"), string(body))
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	r.url = server.URL
	return r
}

// Config returns the case's configuration, pointed at this registry. It replaces Apicurio's
// converter in as-confluent mode with Confluent's converter.
func (r *Registry) Config(c *Case) map[string]string {
	props := maps.Clone(c.Config)
	// The CloudEvents converter configures its nested Avro converter under
	// value.converter.avro.
	for _, name := range []string{"key.converter", "value.converter", "value.converter.avro"} {
		apicurio := name + ".apicurio.registry."
		switch {
		case props[apicurio+"url"] == "":
		case props[apicurio+"as-confluent"] == "true" && !slices.Contains(asApicurio, c.Name):
			maps.DeleteFunc(props, func(name, _ string) bool { return strings.HasPrefix(name, apicurio) })
			props[name+".schema.registry.url"] = r.url
			if props[name] != "" {
				props[name] = confluentAvro
			}
		default:
			props[apicurio+"url"] = r.url + "/apis/registry/v2"
		}
	}
	return props
}

// asApicurio lists the test cases in which [Registry.Config] must not replace Apicurio's
// converter with Confluent's. For example, key_avro_of_all has a value of type bytes, which
// Confluent's converter would write without Avro encoding.
var asApicurio = []string{"key_avro_of_all", "ce_avro_basic_named"}

// Check compares the schemas that cdcd registered with those that Debezium registered for the
// test case. The registration order is compared per topic only, because Debezium registers
// schemas lazily. A schema that several subjects share is skipped, because Apicurio's client
// registers it only under the first subject.
func (r *Registry) Check(t *testing.T, c *Case) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	subjects := map[string]string{} // subject of each schema; "" if it has several
	for _, s := range r.registered {
		if subject, known := subjects[s.Text]; known && subject != s.Subject {
			subjects[s.Text] = ""
		} else {
			subjects[s.Text] = s.Subject
		}
	}
	several := func(s Schema) bool { subject, known := subjects[s.Text]; return known && subject == "" }
	got := groupByTopic(slices.DeleteFunc(r.registered, several))
	for topic, want := range groupByTopic(slices.DeleteFunc(slices.Clone(c.Schemas), several)) {
		for i := range max(len(want), len(got[topic])) {
			var w, g string
			if i < len(want) {
				w = want[i]
			}
			if i < len(got[topic]) {
				g = got[topic][i]
			}
			if w != g {
				t.Fatalf("schema %d of %s\nwant %s\n got %s", i, topic, w, g)
			}
		}
	}
}

// groupByTopic groups schema texts by topic. For example, a schema with the subject
// "orders-key" is listed under "orders" as "key <text>".
func groupByTopic(schemas []Schema) map[string][]string {
	topics := map[string][]string{}
	for _, s := range schemas {
		at := strings.LastIndexByte(s.Subject, '-')
		topics[s.Subject[:at]] = append(topics[s.Subject[:at]], s.Subject[at+1:]+" "+s.Text)
	}
	return topics
}
