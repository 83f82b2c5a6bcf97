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

// Registry answers with the ids that a case's schemas had, over both APIs, and takes no
// other schemas. One that is known has its id under every subject.
type Registry struct {
	url string

	mu    sync.Mutex
	asked []Schema // guarded by mu
}

// StartRegistry starts a registry that ends with the test.
func StartRegistry(t *testing.T, c *Case) *Registry {
	t.Helper()
	r := &Registry{}
	answer := func(w http.ResponseWriter, subject, text string) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.asked = append(r.asked, Schema{Subject: subject, Text: text})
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
		answer(w, q.PathValue("subject"), body.Schema)
	})
	mux.HandleFunc("POST /apis/registry/v2/groups/default/artifacts", func(w http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		if err != nil {
			t.Error(err)
		}
		answer(w, q.Header.Get("X-Registry-ArtifactId"), string(body))
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	r.url = server.URL
	return r
}

// Config is the case's configuration with this registry. What Apicurio's converter was
// told to write as Confluent's does is written by that one.
func (r *Registry) Config(c *Case) map[string]string {
	props := maps.Clone(c.Config)
	for _, name := range []string{"key.converter", "value.converter", "value.converter.avro"} { // the last one is within CloudEvents
		apicurio := name + ".apicurio.registry."
		switch {
		case props[apicurio+"url"] == "":
		case props[apicurio+"as-confluent"] == "true" && !slices.Contains(asApicurio, c.Name):
			maps.DeleteFunc(props, func(name, _ string) bool { return strings.HasPrefix(name, apicurio) })
			if props[name+".schema.registry.url"] = r.url; props[name] != "" {
				props[name] = confluentAvro
			}
		default:
			props[apicurio+"url"] = r.url + "/apis/registry/v2"
		}
	}
	return props
}

// asApicurio are cases with ids as Confluent has them, and Apicurio's converter: the first
// has bytes that Confluent's writes bare.
var asApicurio = []string{"key_avro_of_all", "ce_avro_basic_named"}

// Check compares the schemas that were asked for with those of the case. Topics are apart:
// Debezium asks at their first record, which there may not be at once. A schema of several
// subjects is not compared: Apicurio's client has asked for it under the first one only.
func (r *Registry) Check(t *testing.T, c *Case) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	subjects := map[string]string{} // by the text; "" for several
	for _, s := range r.asked {
		if of, known := subjects[s.Text]; known && of != s.Subject {
			subjects[s.Text] = ""
		} else {
			subjects[s.Text] = s.Subject
		}
	}
	several := func(s Schema) bool { of, known := subjects[s.Text]; return known && of == "" }
	got := byTopic(slices.DeleteFunc(r.asked, several))
	for topic, want := range byTopic(slices.DeleteFunc(slices.Clone(c.Schemas), several)) {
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

// byTopic are the schemas of each topic, behind whose they are.
func byTopic(schemas []Schema) map[string][]string {
	topics := map[string][]string{}
	for _, s := range schemas {
		at := strings.LastIndexByte(s.Subject, '-')
		topics[s.Subject[:at]] = append(topics[s.Subject[:at]], s.Subject[at+1:]+" "+s.Text)
	}
	return topics
}
