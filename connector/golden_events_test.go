package connector

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/test/oracle/golden"
)

// TestGolden_EventsInAvro: where a change stands in its transaction is in the data of
// MariaDB's events, also where these are Avro. They say the same as the recorded ones in JSON.
func TestGolden_EventsInAvro(t *testing.T) {
	for _, events := range []string{"json", "avro"} {
		t.Run(events, func(t *testing.T) {
			c, err := golden.Load("maria_ce_json_basic")
			if err != nil {
				t.Fatal(err)
			}
			const prefix = "value.converter."
			c.Config[prefix+"serializer.type"], c.Config[prefix+"data.serializer.type"] = events, "avro"
			c.Config[prefix+"avro.apicurio.registry.as-confluent"] = "true" // for the one who reads them
			props := map[string]string{prefix + "avro.schema.registry.url": learning(t, c)}
			for name, value := range c.Config {
				if !strings.Contains(name, "apicurio") {
					props[name] = value
				}
			}
			cfg, _, err := config.Parse(c.Name, props)
			if err != nil {
				t.Fatal(err)
			}
			got, err := replayCase(t, c, cfg)
			if err != nil {
				t.Fatal(err)
			}
			var told []string
			for _, r := range got {
				if r, err = c.Readable(r); err != nil {
					t.Fatal(err)
				}
				told = append(told, essence(r)...)
			}
			var want []string
			for _, r := range c.Data() {
				want = append(want, essence(r)...)
			}
			if len(want) == 0 || strings.Join(told, "\n") != strings.Join(want, "\n") {
				t.Errorf("got\n%.3000s\nwant\n%.3000s", strings.Join(told, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

var (
	attributes = regexp.MustCompile(`"iodebeziumop".*`)
	asText     = regexp.MustCompile(`"data":"\d+ (.*)"}`)
	processed  = regexp.MustCompile(`("ts_[mun]s":)\d+`)
)

// essence is what an event says, whatever it is written in.
func essence(r golden.Record) []string {
	if r.Value == nil {
		return nil
	}
	text := asText.ReplaceAllString(attributes.FindString(*r.Value), `"data":$1}`)
	return []string{processed.ReplaceAllString(text, "${1}0")}
}

// learning starts a registry that takes each schema, for the case to know.
func learning(t *testing.T, c *golden.Case) (url string) {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Schema string }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		c.Schemas = append(c.Schemas, golden.Schema{ID: int64(len(c.Schemas) + 1), Text: body.Schema})
		_, _ = fmt.Fprintf(w, `{"id":%d}`, len(c.Schemas))
	}))
	t.Cleanup(s.Close)
	return s.URL
}
