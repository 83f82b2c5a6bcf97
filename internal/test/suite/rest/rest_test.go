package rest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// address is where the daemon answers HTTP.
var address = regexp.MustCompile(`http: \{listen: "(.+?)"`)

// atOnce is how many scenarios are played beside each other.
const atOnce = 6

// bench are the servers that all scenarios share.
type bench struct {
	mysql *mysqltest.Server
	kafka *kafkatest.Cluster
	d     *daemontest.Daemon
	rules rules
	names names
	rows  atomic.Int64 // ids of rows
}

// TestScenarios sends what clients of Kafka Connect send, and has cdcd answer as Kafka
// Connect does. What a scenario has made of connectors delivers a row in the end.
func TestScenarios(t *testing.T) {
	t.Parallel()
	b := &bench{mysql: mysqltest.Shared(t, mysqltest.MySQL97), kafka: kafkatest.Start(t, kafkatest.Config{})}
	load(t, filepath.Join(folder, "normalise.json"), &b.rules)
	b.rows.Store(100)
	b.d = daemontest.New(t, daemontest.Config{Kafka: b.kafka.Bootstrap(), Cluster: map[string]string{"timing": "wan"}}) // the machine is short of CPU
	b.d.Write("connectors.d/README", "connectors come over HTTP")
	b.d.Start()
	b.d.Ready()
	closed, err := machine.ReservePort() // which refuses connections
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = closed.Release() })
	b.names = names{
		"worker": address.FindStringSubmatch(b.d.Read("cdcd.yaml"))[1], "kafka": b.kafka.Bootstrap(), "mysql_host": b.mysql.Host, "mysql_port": fmt.Sprint(b.mysql.Port),
		"mysql_password": "rest-secret", "closed_port": fmt.Sprint(closed.Number), "run": "r1",
	}
	setup, err := os.ReadFile(filepath.Join(folder, "setup.sql"))
	if err != nil {
		t.Fatal(err)
	}
	var all errgroup.Group
	all.SetLimit(atOnce) // they mostly wait, so that what -parallel says would be too few
	for i, s := range scenarios(t) {
		all.Go(func() error {
			t.Run(s.Name, func(t *testing.T) {
				p := &player{bench: b, t: t, scenario: s, names: maps.Clone(b.names), made: map[string]map[string]any{}}
				p.names["mysql_user"], p.names[database] = fmt.Sprintf("rest_%d", i), fmt.Sprintf("%s_%d", database, i)
				b.mysql.Exec(t, p.names.expand(string(setup)))
				p.play()
			})
			return nil
		})
	}
	all.Go(func() error {
		t.Run("moved", b.moved)
		return nil
	})
	_ = all.Wait() // each has told its own test
}

// player plays one scenario.
type player struct {
	*bench
	scenario

	t      *testing.T
	names  names
	bodies []any                     // as compared
	made   map[string]map[string]any // the last configuration that cdcd took of each connector
}

func (p *player) play() {
	for i, s := range p.Steps {
		for _, statement := range s.SQL {
			p.mysql.Exec(p.t, p.names.expand(statement))
		}
		p.step(i, s)
	}
	for _, name := range p.Connectors {
		if config := p.made[name]; config != nil {
			p.delivers(name, config)
		}
	}
}

func (p *player) step(i int, s step) {
	got, raw := p.ask(s)
	p.note(s, got, raw)
	p.bodies = append(p.bodies, nil)
	if s.Setup {
		return
	}
	for name, pointer := range s.Save {
		p.names[name] = fmt.Sprint(at(raw, pointer))
	}
	want := s.Response
	if s.Differs {
		if got.Status != want.Status {
			p.t.Errorf("step %d, %s %s: %d, not cdcd's own %d: %v", i, s.Request.Method, s.Request.Path, got.Status, want.Status, raw)
		}
		return
	}
	if want.SameAs != nil {
		want.Body, want.SameAs = p.Steps[*want.SameAs].Response.Body, nil
	}
	want.Body, want.Text = p.names.expanded(want.Body), ""
	for name, value := range want.Headers {
		want.Headers[name] = p.names.expand(value)
	}
	wasError := want.Status == http.StatusInternalServerError
	want = own(want)
	if wasError && got.Status == want.Status && at(got.Body, "/message") != "" {
		got.Body = want.Body
	}
	got = own(got)
	if (want.Status == http.StatusBadRequest && want.Body == nil) || strings.HasPrefix(want.Headers["Content-Type"], "text/html") {
		want.Headers, got.Headers, want.Body, got.Body = nil, nil, nil, nil // the web server's own page
	}
	got.Body, want.Body = shared(got.Body, want.Body)
	if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" {
		p.t.Errorf("step %d, %s %s (-Kafka Connect +cdcd):\n%s", i, s.Request.Method, s.Request.Path, d)
	}
}

// ask repeats a request until the response meets the step's conditions, or the timeout expires.
func (p *player) ask(s step) (r response, raw any) {
	if !wait.Within(wait.Timeout, func() bool {
		r, raw = p.send(s)
		holds := true
		for pointer, want := range s.Until {
			got := any(float64(r.Status))
			if pointer != "status" {
				got = at(raw, pointer)
			}
			holds = holds && meets(got, p.names.expanded(want))
		}
		return holds
	}) {
		p.t.Errorf("%s %s: not %v after %s", s.Request.Method, s.Request.Path, s.Until, wait.Timeout)
	}
	return r, raw
}

func meets(got, want any) bool {
	if has, ok := want.(map[string]any); ok {
		list, _ := got.([]any)
		return slices.ContainsFunc(list, func(v any) bool { return v == has["has"] })
	}
	return cmp.Equal(got, want)
}

// send returns an answer as it is compared, and its body as it came.
func (p *player) send(s step) (r response, raw any) {
	target := "http://" + p.names["worker"] + p.names.expand(s.Request.Path)
	if s.Request.Query != nil {
		target += "?" + p.names.expand(*s.Request.Query)
	}
	var body io.Reader = http.NoBody
	if s.Request.Body != nil {
		body = strings.NewReader(p.names.expand(*s.Request.Body))
	}
	req, err := http.NewRequestWithContext(p.t.Context(), s.Request.Method, target, body)
	if err != nil {
		p.t.Fatal(err)
	}
	req.Header.Set("User-Agent", "")
	for name, value := range s.Request.Headers {
		req.Header.Set(name, value)
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	r = response{Status: resp.StatusCode}
	for _, name := range p.rules.Headers {
		if value := resp.Header.Get(name); value != "" {
			if r.Headers == nil {
				r.Headers = map[string]string{}
			}
			r.Headers[name] = value
		}
	}
	if len(text) == 0 || json.Unmarshal(text, &r.Body) != nil {
		return r, nil
	}
	raw = r.Body
	var again any
	if err := json.NewDecoder(bytes.NewReader(text)).Decode(&again); err != nil {
		p.t.Fatal(err)
	}
	r.Body = p.rules.normalise(p.alone(s, again))
	if s.View != "" {
		r.Body = p.rules.Views[s.View].of(r.Body)
	}
	return r, raw
}

// alone leaves out the connectors of other scenarios, which run beside this one.
func (p *player) alone(s step, body any) any {
	if strings.Trim(s.Request.Path, "/") != "connectors" || s.Request.Method != http.MethodGet || at(body, "/error_code") != nil {
		return body
	}
	switch body := body.(type) {
	case []any:
		return slices.DeleteFunc(body, func(v any) bool { return !slices.Contains(p.Connectors, fmt.Sprint(v)) })
	case map[string]any:
		return kept(body, p.Connectors)
	}
	return body
}

// note remembers the configuration of a connector that was made or changed.
func (p *player) note(s step, got response, raw any) {
	config, _ := at(raw, "/config").(map[string]any)
	if s.Request.Method == http.MethodGet || config == nil || got.Status/100 != 2 {
		return
	}
	p.made[fmt.Sprint(at(raw, "/name"))] = config
}

// delivers makes sure that a connector runs, and that a new row arrives on its topic. It
// deletes the connector then.
func (p *player) delivers(name string, config map[string]any) {
	const orders = database + ".orders"
	config["name"], config["table.include.list"], config["database.include.list"] = name, orders, database
	table := p.names.expand(orders)
	path := "/connectors/" + url.PathEscape(name)
	do := func(method, path string, body any, code ...int) {
		p.t.Helper()
		var s step
		s.Request.Method, s.Request.Path = method, path
		if body != nil {
			text := compact(body)
			s.Request.Body, s.Request.Headers = &text, map[string]string{"Content-Type": "application/json"}
		}
		if r, raw := p.send(s); !slices.Contains(code, r.Status) {
			p.t.Errorf("%s %s: %d %v", method, path, r.Status, raw)
		}
	}
	do(http.MethodPut, path+"/config", config, 200, 201)
	do(http.MethodPut, path+"/resume", nil, 202)
	id := p.rows.Add(1)
	topic := fmt.Sprint(config["topic.prefix"]) + "." + table
	var runs step
	runs.Request.Method, runs.Request.Path = http.MethodGet, path+"/status"
	runs.Until = map[string]any{"/tasks/0/state": "RUNNING"}
	p.ask(runs)
	p.mysql.Exec(p.t, fmt.Sprintf("INSERT INTO %s VALUES (%d, 'last of %s')", table, id, name))
	tail := p.kafka.Tail(topic)
	daemontest.Until(p.t, 30*time.Second, fmt.Sprintf("row %d of %s is in %s", id, name, topic), p.d.Done(), func() bool {
		records, _ := tail.Next(p.t.Context()) // the topic comes with its first record
		return slices.ContainsFunc(records, func(r kafkatest.Record) bool { return bytes.Contains(r.Value, []byte("last of "+name)) })
	})
	do(http.MethodDelete, path, nil, 204)
}
