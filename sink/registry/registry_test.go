package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/tier"
)

const (
	schemaText = `{"type":"record","name":"Key","namespace":"a.b","fields":[{"name":"id","type":"int"}],"connect.name":"a.b.Key"}`
	secret     = "s3cret"
)

var key = Schema{Subject: "shop.t-key", Text: schemaText}

// server answers as handle says, and ends with the test.
func server(t *testing.T, handle http.HandlerFunc) string {
	t.Helper()
	s := httptest.NewServer(handle)
	t.Cleanup(s.Close)
	return s.URL
}

func answers(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

// nobody is an address where nothing listens any more.
func nobody(t *testing.T) string {
	t.Helper()
	s := httptest.NewServer(nil)
	s.Close()
	return s.URL
}

// TestRequests has what Confluent's client and Apicurio's send.
func TestRequests(t *testing.T) {
	f := func(cfg Config, want, answer string, id int64) {
		t.Helper()
		var got []string
		cfg.URLs = []string{server(t, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			got = append(got, r.Method+" "+r.URL.String()+" "+r.Header.Get("Content-Type")+" "+r.Header.Get("X-Registry-ArtifactId")+" "+strings.TrimSpace(string(body)))
			_, _ = io.WriteString(w, answer)
		})}
		c := New(cfg)
		for range 2 { // the second time it is known
			if found, err := c.ID(t.Context(), key); found != id || err != nil {
				t.Errorf("id %d, %v", found, err)
			}
		}
		if text := strings.Join(got, "\n"); text != want {
			t.Errorf("got  %s\nwant %s", text, want)
		}
	}
	quoted := `{"schema":"` + strings.ReplaceAll(schemaText, `"`, `\"`) + `"}`
	there := `{"id":9,"schema":"` + strings.ReplaceAll(schemaText, `"`, `\"`) + `"}`
	f(Config{}, "POST /subjects/shop.t-key/versions?normalize=false "+mediaType+"  "+quoted, `{"id":7}`, 7)
	f(Config{Type: "JSON"}, "POST /subjects/shop.t-key/versions?normalize=false "+mediaType+"  "+strings.Replace(quoted, "{", `{"schemaType":"JSON",`, 1), `{"id":7}`, 7)
	f(Config{Type: "JSON", Same: func(ours, there string) bool { return ours == there }, Find: Latest}, "GET /subjects/shop.t-key/versions/latest   ", there, 9)
	f(Config{Find: LookUp, Normalize: true}, "POST /subjects/shop.t-key?normalize=true&deleted=false "+mediaType+"  "+quoted, `{"subject":"x","id":8,"version":1}`, 8)
	f(Config{Find: Latest}, "GET /subjects/shop.t-key/versions/latest   ", there, 9)
	f(Config{Find: Fixed, ID: 5}, "GET /schemas/ids/5?subject=shop.t-key   ", there, 5)
	f(Config{API: Apicurio}, "POST /groups/default/artifacts?ifExists=RETURN_OR_UPDATE&canonical=false application/json shop.t-key "+schemaText, `{"globalId":3,"contentId":4}`, 4)
	f(Config{API: Apicurio, Find: LookUp, GlobalID: true}, "POST /groups/default/artifacts/shop.t-key/meta?canonical=true application/json  "+schemaText, `{"globalId":3,"contentId":4}`, 3)
}

// TestLatest_AnotherForm: a value would not be what its schema says.
func TestLatest_AnotherForm(t *testing.T) {
	other := `{"type":"record","name":"Key","namespace":"a.b","fields":[{"name":"id","type":"long"}]}`
	c := New(Config{Name: "key.converter", Find: Latest, URLs: []string{server(t, answers(200, `{"id":9,"schema":"`+strings.ReplaceAll(other, `"`, `\"`)+`"}`))}})
	if _, err := c.ID(t.Context(), key); err == nil || !strings.Contains(err.Error(), "differ from those of the records") {
		t.Error(err)
	}
	same := `{"namespace":"a.b","name":"Key","doc":"x","type":"record","fields":[{"type":{"type":"int"},"name":"id","default":3}]}`
	if !sameForm(schemaText, same) || sameForm(schemaText, "no schema") {
		t.Error("forms are not compared")
	}
}

// TestRefused: the error has the subject, the reason and what to do, and neither a secret
// nor a schema, whose defaults are literals of statements.
func TestRefused(t *testing.T) {
	f := func(status int, body string, want ...string) {
		t.Helper()
		var asked atomic.Int32
		base := server(t, func(w http.ResponseWriter, r *http.Request) {
			asked.Add(1)
			if r.Header.Get("Authorization") != secret {
				t.Error("no credentials")
			}
			answers(status, body)(w, r)
		})
		c := New(Config{Name: "key.converter", URLs: []string{base}, Header: http.Header{"Authorization": {secret}}})
		_, err := c.ID(t.Context(), key)
		refused, ok := errors.AsType[*RefusedError](err)
		if !ok || (asked.Load() != 1 && status != http.StatusConflict) || strings.Contains(err.Error(), secret) {
			t.Fatalf("%d requests, %v", asked.Load(), err)
		}
		for _, w := range append(want, "key.converter", key.Subject) {
			if !strings.Contains(refused.Error(), w) {
				t.Errorf("%q is not in %s", w, err)
			}
		}
	}
	f(401, `{"error_code":401,"message":"Unauthorized"}`, "401 Unauthorized", "credentials")
	f(403, `no JSON`, "403 Forbidden")
	f(404, `{"error_code":40401,"message":"Subject not found"}`, "Subject not found", "register the schema")
	f(409, `{"message":"incompatible, details: [{errorType:'MISSING'}, {oldSchema: '{\"type\":\"record\",\"fields\":[{\"default\":\"s3cret\"}]}'}, {compatibility: 'BACKWARD'}]"}`,
		"{errorType:'MISSING'}", "{oldSchema: '{…}'}", "BACKWARD", "compatibility level does not allow")
	f(409, `{"message":"Unable to read schema:\n {\n \"type\" : \"}\", \"default\" : \"s3cret\" } at /"}`, "Unable to read schema: {…} at /")
	f(422, `{"error_code":42201,"message":"Invalid schema {\\\"default\\\":\"s3cret"}`, "Invalid schema {…}", "schema.name.adjustment.mode")
	f(200, `<html>`, "did not return a schema registry response")
	f(200, `{}`, "no id")
	f(307, ``, "307")
}

func TestRefused_AdviceByErrorCode(t *testing.T) {
	f := func(schemaType string, code int, ending string) {
		t.Helper()
		c := New(Config{Type: schemaType, URLs: []string{server(t, answers(422, fmt.Sprintf(`{"error_code":%d,"message":"no"}`, code)))}})
		if _, err := c.ID(t.Context(), key); err == nil || !strings.HasSuffix(err.Error(), ending) {
			t.Errorf("%s %d: %v", schemaType, code, err)
		}
	}
	f("", 42201, "field.name.adjustment.mode=avro")
	f("PROTOBUF", 42201, ": no")
	f("", 42205, "READWRITE")
	f("", 42209, "size limit for schemas")
	f("", 42208, ": no")
}

func TestSameForm_LogicalTypes(t *testing.T) {
	f := func(ours, there string, want bool) {
		t.Helper()
		const schema = `{"type":"record","name":"a","fields":[{"name":"b","type":["null",%s]}]}`
		if sameForm(fmt.Sprintf(schema, ours), fmt.Sprintf(schema, there)) != want {
			t.Errorf("%s and %s: want %t", ours, there, want)
		}
	}
	const price = `{"type":"bytes","logicalType":"decimal","scale":2,"precision":10}`
	f(price, `{"type":"bytes","logicalType":"decimal","scale":4,"precision":10}`, false)
	f(price, `{"type":"bytes","logicalType":"decimal","precision":10}`, false)
	f(price, `{"type":"bytes","logicalType":"decimal","scale":2,"precision":12}`, true)
	f(price, `"bytes"`, true)
	f(`{"type":"long","logicalType":"timestamp-millis"}`, `{"type":"long","logicalType":"timestamp-micros"}`, false)
	f(`"long"`, `{"type":"long","logicalType":"timestamp-micros"}`, true)
}

// A schema with an encryption rule must not be used to write clear text.
func TestRules(t *testing.T) {
	f := func(cfg Config, rules string, refused bool) {
		t.Helper()
		cfg.URLs = []string{server(t, answers(200, fmt.Sprintf(`{"id":9,"schema":%q,"ruleSet":{%s}}`, schemaText, rules)))}
		if _, err := New(cfg).ID(t.Context(), key); (err != nil) != refused || (refused && !strings.Contains(err.Error(), `rule "r"`)) {
			t.Errorf("find %d, %s: %v", cfg.Find, rules, err)
		}
	}
	const (
		encrypt = `"domainRules":[{"name":"r","kind":"TRANSFORM","type":"ENCRYPT","mode":"WRITEREAD","tags":["PII"]}]`
		check   = `"domainRules":[{"name":"r","kind":"CONDITION","type":"CEL","mode":"WRITE"}]`
	)
	for _, find := range []LookupStrategy{Register, LookUp, Latest, Fixed} {
		f(Config{Find: find}, encrypt, true)
		f(Config{Find: find}, `"encodingRules":[{"name":"r","type":"ENCRYPT_PAYLOAD","mode":"WRITEREAD"}]`, true)
		f(Config{Find: find}, check, find != LookUp)
	}
	disabled := strings.Replace(encrypt, `"mode"`, `"disabled":true,"mode"`, 1)
	f(Config{}, disabled, false)
	f(Config{}, strings.Replace(check, "WRITE", "READ", 1), false)
	f(Config{}, `"enableAt":"GATEWAY",`+encrypt, false)
	f(Config{}, `"migrationRules":[{"name":"r","type":"JSONATA","mode":"UPGRADE"}]`, false)
	f(Config{DisabledRules: map[string]bool{"_ENCRYPT_": true}}, encrypt, false)
	f(Config{DisabledRules: map[string]bool{"_default_": true, "r": false}}, disabled, true)
}

// A subject that has a schema in another spelling must keep its id.
func TestOtherSpelling(t *testing.T) {
	f := func(find LookupStrategy, existing map[string]int, want int64) {
		t.Helper()
		url := server(t, func(w http.ResponseWriter, r *http.Request) {
			var body struct{ Schema string }
			if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
				t.Error(err)
			}
			switch id, ok := existing[body.Schema]; {
			case ok:
				_, _ = fmt.Fprintf(w, `{"id":%d}`, id)
			case strings.HasSuffix(r.URL.Path, "/versions") && body.Schema == "own":
				_, _ = io.WriteString(w, `{"id":3}`)
			default:
				w.WriteHeader(http.StatusNotFound)
			}
		})
		c := New(Config{URLs: []string{url}, Find: find, OtherSpelling: func(string) string { return "other" }})
		if id, err := c.ID(t.Context(), Schema{Subject: "s", Text: "own"}); id != want || (err != nil) != (want == 0) {
			t.Errorf("find %d in %v: %d, %v", find, existing, id, err)
		}
	}
	for _, find := range []LookupStrategy{Register, LookUp} {
		f(find, map[string]int{"other": 1}, 1)
		f(find, map[string]int{"other": 1, "own": 2}, 2)
	}
	f(Register, nil, 3)
	f(LookUp, nil, 0)
}

// TestRefused_Explained: what an ALTER has broken is told by cdcd, whatever the registry says.
func TestRefused_Explained(t *testing.T) {
	for api, path := range map[API]string{Confluent: "/subjects/shop.t-key/versions/latest", Apicurio: "/groups/default/artifacts/shop.t-key"} {
		there := `{"type":"record","name":"Key","fields":[]}`
		base := server(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodPost:
				answers(409, `{"message":"incompatible"}`)(w, r)
			case r.URL.Path != path:
				t.Errorf("asked for %s", r.URL.Path)
			case api == Confluent:
				answers(200, `{"id":1,"schema":"`+strings.ReplaceAll(there, `"`, `\"`)+`"}`)(w, r)
			default:
				answers(200, there)(w, r)
			}
		})
		_, err := New(Config{API: api, URLs: []string{base}}).ID(t.Context(), key)
		if err == nil || !strings.Contains(err.Error(), "incompatible; column id: it is new, NOT NULL, and has no default (READER_FIELD_MISSING_DEFAULT_VALUE); the subject's compatibility") {
			t.Error(err)
		}
	}
}

// TestAway: what may pass is tried for as long as patience lasts.
func TestAway(t *testing.T) {
	tier.Slow(t)
	f := func(want string, urls ...string) {
		t.Helper()
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			c := New(Config{Name: "key.converter", URLs: urls, Patience: 3 * time.Second})
			_, err := c.ID(t.Context(), key)
			away, ok := errors.AsType[*UnavailableError](err)
			if !ok || away.Schema != key || away.Name != "key.converter" || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %s", err, want)
			}
			if _, again := c.ID(t.Context(), Schema{Subject: "another"}); !errors.Is(again, err) { // it would be another one
				t.Errorf("the next one waits, too: %v", again)
			}
		})
	}
	hanging := server(t, func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // only then the end of the connection is seen
		<-r.Context().Done()
	})
	f("is unreachable", nobody(t))
	f("is unreachable", hanging)
	unknown := httptest.NewTLSServer(answers(200, `{"id":1}`))
	t.Cleanup(unknown.Close)
	f("certificate", unknown.URL)
	f("503 Service Unavailable: starting", server(t, answers(503, `{"message":"starting"}`)))
	f("429", server(t, answers(429, "")))
}

// A failed repair does not end the session, so its client must recover from an outage.
func TestID_RetriesAfterOutage(t *testing.T) {
	c := New(Config{URLs: []string{nobody(t)}, Patience: time.Millisecond})
	if _, err := c.ID(t.Context(), key); err == nil {
		t.Fatal("the lookup succeeded without a registry")
	}
	c.retryAt = c.retryAt.Add(-c.cfg.Patience)
	c.cfg.URLs, c.cfg.Patience = []string{server(t, answers(200, `{"id":1}`))}, time.Minute
	if id, err := c.ID(t.Context(), key); id != 1 || err != nil {
		t.Errorf("got %d, %v", id, err)
	}
}

// TestComesBack: errors for a while, and servers that stand for each other.
func TestComesBack(t *testing.T) {
	var asked atomic.Int32
	later := server(t, func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1) < 3 {
			answers(500, "")(w, r)
			return
		}
		answers(200, `{"id":1}`)(w, r)
	})
	if id, err := New(Config{URLs: []string{later}}).ID(t.Context(), key); id != 1 || err != nil {
		t.Error(id, err)
	}
	c := New(Config{URLs: []string{nobody(t), server(t, answers(200, `{"id":2}`))}})
	if id, err := c.ID(t.Context(), key); id != 2 || err != nil {
		t.Error(id, err)
	}
}

// TestCancelled: the end of a session ends the wait.
func TestCancelled(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	reason := errors.New("the session ends")
	c := New(Config{URLs: []string{server(t, func(w http.ResponseWriter, r *http.Request) {
		cancel(reason)
		answers(503, "")(w, r)
	})}, Patience: time.Hour})
	if _, err := c.ID(ctx, key); !errors.Is(err, reason) {
		t.Error(err)
	}
}

func TestParseURLs(t *testing.T) {
	urls, user, err := ParseURLs([]string{"http://me:p%40ss@one:8081/", " https://two/registry"})
	if err != nil || strings.Join(urls, " ") != "http://one:8081 https://two/registry" || user.String() != url.UserPassword("me", "p@ss").String() {
		t.Error(urls, user, err)
	}
	for _, bad := range []string{"one:8081", "ftp://one", "http://me:" + secret + "@one:x", "http://one?token=" + secret} {
		if _, _, err := ParseURLs([]string{bad}); err == nil || strings.Contains(err.Error(), secret) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	if _, _, err := ParseURLs(nil); err == nil {
		t.Error("no URL is accepted")
	}
}

func TestSubject(t *testing.T) {
	f := func(n Naming, record, want string) {
		t.Helper()
		got, err := n.Subject("t", "value", record)
		if got != want || (err != nil) != (want == "") {
			t.Error(got, err)
		}
	}
	f(ByTopic, "", "t-value")
	f(ByRecord, "a.B", "a.B")
	f(ByRecord, "", "")
	f(ByTopicAndRecord, "a.B", "t-a.B")
}
