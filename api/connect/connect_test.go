package connect

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// memory is a worker whose connectors run as soon as they are to.
type memory struct {
	Worker // nil: nothing else is asked

	all    map[string]Settings
	target map[string]offsets.Target
	moved  []connector.Target
	parsed int
	// between is called once, before a configuration is stored.
	between func()
}

func newMemory() *memory {
	return &memory{all: map[string]Settings{}, target: map[string]offsets.Target{}}
}

func (m *memory) States(context.Context) (map[string]Connector, error) {
	all := map[string]Connector{}
	for name := range m.all {
		all[name] = Connector{Target: m.target[name], Node: "n1", Phase: connector.Running}
	}
	return all, nil
}

func (m *memory) Settings(_ context.Context, names ...string) (map[string]Settings, error) {
	all := map[string]Settings{}
	for name, s := range m.all {
		if len(names) == 0 || slices.Contains(names, name) {
			all[name] = s
		}
	}
	return all, nil
}

func (m *memory) Configure(_ context.Context, name string, config property.Map, over uint64, t offsets.Target) error {
	if between := m.between; between != nil {
		m.between = nil
		between()
	}
	if m.all[name].Revision != over {
		return offsets.ErrChanged
	}
	if over == 0 {
		m.target[name] = t
	}
	m.all[name] = Settings{Config: config, Revision: over + 1}
	return nil
}

func (m *memory) Parse(name string, props property.Map) (config.Config, error) {
	m.parsed++
	cfg, _, err := config.Parse(name, props)
	return cfg, err
}

func (m *memory) Reach(context.Context, config.Config) error { return nil }

func (m *memory) Move(_ context.Context, _ string, to connector.Target) error {
	m.moved = append(m.moved, to)
	return nil
}

// sends returns the answer to a request; who is trusted may change things.
func (m *memory) sends(t testing.TB, trusted bool, line, body string) (code int, text string) {
	t.Helper()
	guard, err := access.New(access.Rules{Token: "known"}, false, func(w http.ResponseWriter, _ *http.Request, why *access.Refusal) { Refuse(w, why) })
	if err != nil {
		t.Fatal(err)
	}
	routes := &Router{}
	Register(routes, Config{
		Worker: m, Loggers: &Loggers{}, Logger: zap.NewNop(), Access: guard,
	})
	method, path, _ := strings.Cut(line, " ")
	r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	if trusted {
		r.Header.Set("Authorization", "Bearer known")
	}
	w := httptest.NewRecorder()
	routes.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

const shop = `{"connector.class":"MySqlConnector","database.hostname":"db","database.user":"u","database.server.id":"7","topic.prefix":"shop","database.password":"s3cret"}`

// TestPasswords_ForWhoMaySetThem: others see that there is one, and who sends back what he
// saw changes nothing.
func TestPasswords_ForWhoMaySetThem(t *testing.T) {
	m := newMemory()
	if code, text := m.sends(t, true, "PUT /connectors/shop/config", shop); code != 201 || !strings.Contains(text, "s3cret") {
		t.Fatalf("%d %s", code, text)
	}
	for _, path := range []string{"/connectors/shop", "/connectors/shop/config", "/connectors/shop/tasks", "/connectors?expand=info"} {
		_, all := m.sends(t, true, "GET "+path, "")
		_, some := m.sends(t, false, "GET "+path, "")
		if !strings.Contains(all, "s3cret") || strings.Contains(some, "s3cret") || !strings.Contains(some, `"database.password":"********"`) {
			t.Errorf("%s: %s, and to others %s", path, all, some)
		}
	}
	_, shown := m.sends(t, false, "GET /connectors/shop/config", "")
	for _, line := range []string{"PUT /connectors/shop/config", "PATCH /connectors/shop/config"} {
		if code, text := m.sends(t, true, line, shown); code != 200 || m.all["shop"].Config["database.password"] != "s3cret" {
			t.Errorf("%s: %d %s", line, code, text)
		}
	}
	if code, _ := m.sends(t, false, "PUT /connectors/shop/config", shown); code != 401 {
		t.Errorf("a change by others: %d", code)
	}
}

// TestPatch_AfterAnother: of two changes at a time none is lost.
func TestPatch_AfterAnother(t *testing.T) {
	m := newMemory()
	m.sends(t, true, "PUT /connectors/shop/config", shop)
	m.between = func() { m.sends(t, true, "PATCH /connectors/shop/config", `{"first":"1"}`) }
	m.sends(t, true, "PATCH /connectors/shop/config", `{"second":"2"}`)
	if config := m.all["shop"].Config; config["first"] != "1" || config["second"] != "2" {
		t.Errorf("%v", config)
	}
}

// TestOffsets_OfDebezium reads what Kafka Connect answers of a connector.
func TestOffsets_OfDebezium(t *testing.T) {
	m := newMemory()
	m.sends(t, true, "PUT /connectors/shop/config", shop)
	m.target["shop"] = offsets.Stopped
	f := func(offset string, want connector.Target) {
		t.Helper()
		m.moved = nil
		code, text := m.sends(t, true, "PATCH /connectors/shop/offsets", `{"offsets":[{"partition":{"server":"shop"},"offset":`+offset+`}]}`)
		if (want == "" && (code != 400 || len(m.moved) > 0)) || (want != "" && (code != 200 || !slices.Equal(m.moved, []connector.Target{want}))) {
			t.Errorf("%s: %d %s, moved to %v", offset, code, text, m.moved)
		}
	}
	f(`{"ts_sec":1797630026,"file":"binlog.000001","pos":30428014,"gtids":"7514f6dc-fb28-11f1-93df-02fc00000001:1-8445","row":1,"server_id":1,"event":3}`, "7514f6dc-fb28-11f1-93df-02fc00000001:1-8445")
	f(`{"ts_sec":1797629870,"file":"parbin.000001","pos":208792,"server_id":1383}`, "parbin.000001:208792")
	f(`{"ts_sec":1,"file":"binlog.000001","pos":4,"gtids":"a:1","snapshot":"INITIAL"}`, connector.ToNow)
	f(`{"file":"binlog.000001","pos":4,"gtids":"a:1","incremental_snapshot_collections":"[{}]"}`, "")
	f(`null`, connector.ToNow)
	f(`{}`, "")
	f(`"s3cret"`, "")
}

// FuzzBodies: whatever is sent, the fault is the client's, and no secret of his comes back.
func FuzzBodies(f *testing.F) {
	lines := []string{
		"POST /connectors", "PUT /connectors/shop/config", "PATCH /connectors/shop/config", "PATCH /connectors/shop/offsets",
		"PUT /connector-plugins/MySqlConnector/config/validate", "PUT /admin/loggers/root",
	}
	for i := range lines {
		for _, body := range []string{
			``, `null`, `[]`, `"s3cret"`, `{"name":"s3cret`, `{"database.password":["s3cret"]}`, `{"config":{"database.password":"s3cret"}}`,
			`{"name":"x","config":{"database.password":{"a":"s3cret"}}}`, `{"database.password":"s3cret","connector.class":"none"}`,
			`{"offsets":[{"offset":{"file":"s3cret","pos":"s3cret"}}]}`, "\xff\xfe{\x00}\x00", shop,
		} {
			f.Add(i, body)
		}
	}
	f.Fuzz(func(t *testing.T, i int, body string) {
		m := newMemory()
		m.all["shop"], m.target["shop"] = Settings{Config: property.Map{"topic.prefix": "shop"}, Revision: 1}, offsets.Stopped
		line := lines[uint(i)%uint(len(lines))]
		code, text := m.sends(t, true, line, body)
		if code >= 500 || (code >= 400 && strings.Contains(text, "s3cret")) {
			t.Errorf("%s %s: %d %s", line, body, code, text)
		}
	})
}

func TestRouter_TellsPathsApart(t *testing.T) {
	m := newMemory()
	m.all["a/b"] = Settings{Config: property.Map{}, Revision: 1}
	f := func(line string, want int) {
		t.Helper()
		if code, text := m.sends(t, true, line, ""); code != want {
			t.Errorf("%s: %d %s", line, code, text)
		}
	}
	f("GET /connectors/a%2Fb", 200)
	f("GET /connectors/a/b", 404)
	f("GET /connectors/a%2Fb/status/", 200)
	f("GET /connectors//status", 400)
	f("GET /connectors/%2E%2E/status", 400)
	f("HEAD /connectors", 200)
	f("OPTIONS /connectors", 200)
	f("PUT /connectors", 405)
	f("PUT /nothing", 404)
}

// TestPlugins_HaveDefinitions: each class that is listed can be asked for.
func TestPlugins_HaveDefinitions(t *testing.T) {
	m := newMemory()
	for _, p := range property.Plugins() {
		code, text := m.sends(t, false, "GET /connector-plugins/"+p.Class+"/config", "")
		if code != 200 || strings.Count(text, `"display_name"`) != len(p.Describe()) {
			t.Errorf("%s: %d %s", p.Class, code, text)
		}
	}
}
