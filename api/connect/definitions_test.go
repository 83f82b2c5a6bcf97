package connect

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"cdcd/api/access"
)

const validateRoute = "PUT /connector-plugins/MySqlConnector/config/validate"

// TestValidate_DefinesEveryProperty protects forms that save only the defined properties.
func TestValidate_DefinesEveryProperty(t *testing.T) {
	body := strings.TrimSuffix(shop, "}") + `,"name":"shop","value.converter":"JsonConverter","value.converter.decimal.format":"NUMERIC",
"transforms":"u","transforms.u.type":"io.debezium.transforms.ExtractNewRecordState","transforms.u.add.fields":"op",
"predicates":"p","predicates.p.type":"org.apache.kafka.connect.transforms.predicates.RecordIsTombstone","transforms.u.predicate":"p",
"column.mask.hash.SHA-256.with.salt.x":"a.b.c","producer.override.ssl.key.password":"s3cret","":"x","é":"x"}`
	var sent map[string]string
	if err := json.Unmarshal([]byte(body), &sent); err != nil {
		t.Fatal(err)
	}
	for _, trusted := range []bool{true, false} {
		code, text := newMemory().sends(t, trusted, validateRoute, body)
		var v validation
		if err := json.Unmarshal([]byte(text), &v); err != nil || code != 200 || strings.Contains(text, "s3cret") {
			t.Fatalf("%d %s", code, text)
		}
		types := map[string]string{}
		for _, c := range v.Configs {
			d := c.Definition
			if types[d.Name] != "" || d.Group == nil || !slices.Contains(v.Groups, *d.Group) {
				t.Errorf("%q is defined twice, or has no listed group", d.Name)
			}
			types[d.Name] = d.Type
		}
		for name := range sent {
			if types[name] == "" {
				t.Errorf("%q has no definition", name)
			}
		}
		for name, want := range map[string]string{
			"value.converter.replace.null.with.default": "BOOLEAN", "transforms.u.add.headers": "LIST",
			"predicates.p.type": "CLASS", "producer.override.ssl.key.password": "PASSWORD",
		} {
			if types[name] != want {
				t.Errorf("%s has type %q, want %s", name, types[name], want)
			}
		}
	}
}

func TestValidate_GuestGetsOnlyDefinitions(t *testing.T) {
	m := newMemory()
	code, text := m.sends(t, false, validateRoute, shop)
	if code != 200 || !strings.Contains(text, `"error_count":1,`) || !strings.Contains(text, "was not validated") || m.parsed != 0 {
		t.Errorf("parsed %d configurations: %d %.500s", m.parsed, code, text)
	}
	if _, text := m.sends(t, true, validateRoute, shop); strings.Contains(text, "was not validated") || m.parsed != 1 {
		t.Errorf("an administrator's configuration was not validated: %.500s", text)
	}
	var extra strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&extra, `"p%d":"",`, i)
	}
	if code, _ := m.sends(t, false, validateRoute, "{"+extra.String()+shop[1:]); code != 413 {
		t.Errorf("an oversized configuration: got %d, want 413", code)
	}
}

func TestValidate_WrongTokenIsChallenged(t *testing.T) {
	guard, err := access.New(access.Rules{Token: "known"}, false, func(w http.ResponseWriter, _ *http.Request, r *access.Refusal) { Refuse(w, r) })
	if err != nil {
		t.Fatal(err)
	}
	r, w := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/", http.NoBody), httptest.NewRecorder()
	r.SetBasicAuth("any", "wrong")
	rest{Config{Access: guard}}.serveValidation(w, r)
	if got := w.Header().Values("WWW-Authenticate"); w.Code != 401 || !slices.Equal(got, []string{`Basic realm="cdcd"`, `Bearer realm="cdcd"`}) {
		t.Errorf("got %d with challenges %q", w.Code, got)
	}
}

func TestValidate_ResponseIsBounded(t *testing.T) {
	for _, c := range []struct{ transforms, aliasBytes, code int }{{1, 50_000, 200}, {980, 1, 200}, {1, 70_000, 413}} {
		var extra strings.Builder
		for i := range c.transforms {
			fmt.Fprintf(&extra, `"transforms.%s%d.type":"EventRouter",`, strings.Repeat("<", c.aliasBytes), i)
		}
		if code, text := newMemory().sends(t, false, validateRoute, "{"+extra.String()+shop[1:]); code != c.code || len(text) > 2<<20 {
			t.Errorf("%+v: got %d with %d bytes", c, code, len(text))
		}
	}
}

func TestValidate_LegacyPrefixIsNotRequired(t *testing.T) {
	for name, want := range map[string]bool{"topic.prefix": true, "database.server.name": false} {
		_, text := newMemory().sends(t, true, validateRoute, strings.Replace(shop, "topic.prefix", name, 1))
		if !strings.Contains(text, fmt.Sprintf(`"name":"topic.prefix","type":"STRING","required":%t`, want)) {
			t.Errorf("with %s, topic.prefix should have required=%t", name, want)
		}
	}
}
