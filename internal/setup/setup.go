package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/base/redact"
	"cdcd/schema"
	"cdcd/sink/kafka"
)

// Request describes the connector to create.
type Request struct {
	Name     string            // the connector's name and topic prefix; optional
	Login    map[string]string // the database.* and driver.* properties, without the password
	Password string            // a literal or a reference
	Tables   string            // the value of --tables; empty for all
	Kafka    map[string]string // the client properties; optional if Dir has a cdcd.yaml
	Registry string            // the URL of a schema registry; optional
	Set      map[string]string // properties that replace the choices; an empty value removes one
	Dir      string
	Image    string // if set, Run writes the values of the Helm chart
}

// Finding is a problem with the database, Kafka or the registry.
type Finding struct {
	Level string `json:"level"` // "warning" or "error"
	Part  string `json:"part"`
	Text  string `json:"text"`
	Fix   string `json:"fix,omitempty"`
}

// Result describes what [Run] found and wrote. The rows and bytes are the server's estimates.
type Result struct {
	Connector string    `json:"connector"`
	Server    string    `json:"server"`
	Brokers   int       `json:"brokers"`
	Topics    []string  `json:"topics"` // one for each table
	Rows      int64     `json:"snapshot_rows"`
	Bytes     int64     `json:"snapshot_bytes"`
	Findings  []Finding `json:"findings"`
	Files     []string  `json:"files"`
	Next      []string  `json:"next"` // the commands that start the connector
}

func (r *Result) add(part string, f event.Finding) {
	level := "warning"
	if f.Fatal {
		level = "error"
	}
	r.Findings = append(r.Findings, Finding{level, part, f.Text, f.Fix})
}

const (
	kafkaTimeout = 15 * time.Second
	checkTimeout = 10 * time.Minute // loading 10,000 tables needs as many round trips
)

var (
	validName = regexp.MustCompile(`^[A-Za-z0-9][\w-]{0,62}$`)
	reference = regexp.MustCompile(`^\$\{\w+:[^}]*\}$`)
)

// Run writes all files, or none. If a check fails, it returns both the result and an error.
func Run(ctx context.Context, req Request) (*Result, error) {
	if req.Name != "" && !validName.MatchString(req.Name) {
		return nil, errors.New("the connector's name must start with a letter or digit, and have at most 63 letters, digits, _ and -")
	}
	for name, flag := range map[string]string{"database.password": "--mysql", "database.ssl.mode": "--mysql", "table.include.list": "--tables"} {
		if _, ok := req.Set[name]; ok {
			return nil, fmt.Errorf("--set cannot change %s; use %s", name, flag)
		}
	}
	if names := property.HasLiteralSecrets(req.Set); len(names) > 0 {
		return nil, fmt.Errorf("--set %s would write a secret into the connector's file; use a reference such as ${file:/path}", names[0])
	}
	p, err := inspect(ctx, req)
	if err != nil {
		return nil, err
	}
	files, next, err := p.render(ctx)
	if err != nil {
		return nil, err
	}
	if err := refuseExisting(files); err != nil {
		return nil, err
	}
	r := &Result{Connector: p.name, Server: p.db.describe(), Brokers: p.kafka.Brokers, Topics: p.topics, Findings: []Finding{}, Files: []string{}, Next: []string{}}
	if err := p.check(ctx, r); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Level == "error" }) {
		return r, errors.New("no file was written; fix the errors, and run the command again")
	}
	if r.Files, err = writeFiles(files, p.node.existing); err != nil {
		return nil, err
	}
	r.Next = next
	return r, nil
}

// plan holds everything on which the files depend.
type plan struct {
	req      Request
	name     string
	node     node
	settings daemon.Settings
	password string // resolved
	registry registry
	db       database
	topics   []string // one for each table
	kafka    kafka.Survey
}

func inspect(ctx context.Context, req Request) (_ *plan, err error) {
	p := &plan{req: req, password: req.Password}
	if p.registry, err = parseRegistry(req.Registry); err != nil {
		return nil, err
	}
	if p.node, err = loadNode(req); err != nil {
		return nil, err
	}
	if p.settings, err = daemon.NewSettings(p.node.Config, nil, zap.NewNop()); err != nil {
		return nil, err
	}
	if reference.MatchString(req.Password) {
		if p.password, err = p.node.ConnectorWorker().References.Resolve(req.Password); err != nil {
			return nil, fmt.Errorf("--mysql: %w", err)
		}
	}
	if p.db, err = p.inspectDatabase(ctx); err != nil {
		return nil, err
	}
	p.name = cmp.Or(req.Name, p.db.suggestName())
	if path := p.node.findConnector(p.name); path != "" {
		return nil, fmt.Errorf("%s already defines connector %s; pass another name as in \"cdcd init NAME\", or another --dir", path, p.name)
	}
	cfg, err := p.parseChoices() // the names of the topics do not depend on the survey
	if err != nil {
		return nil, err
	}
	if p.topics, err = listTopics(cfg.Format, p.db.tables); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	if p.kafka, err = kafka.SurveyCluster(ctx, p.settings.Kafka, p.topics); err != nil {
		return nil, fmt.Errorf("cannot connect to Kafka: %w; check --kafka, and pass TLS and SASL settings with --kafka-config", err)
	}
	return p, nil
}

// parseConnector parses properties, and adds the password, which may resemble a reference.
func (p *plan) parseConnector(props map[string]string) (config.Config, error) {
	if props = maps.Clone(props); p.password != "" {
		props["database.password"] = "set"
	}
	cfg, _, err := p.node.ConnectorWorker().ParseConfig(cmp.Or(p.name, "init"), props)
	cfg.Password = redact.NewSecret(p.password)
	return cfg, err
}

func (p *plan) parseChoices() (config.Config, error) {
	return p.parseConnector(toProperties(p.chooseSettings(secrets{registry: p.registry.login})))
}

// check adds the snapshot's size and the findings to r.
func (p *plan) check(ctx context.Context, r *Result) error {
	cfg, err := p.parseChoices()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	for _, part := range p.settings.Examine(ctx, cfg) {
		for _, f := range part.Found {
			// A running connector can lack the privileges for a snapshot, but a new one cannot.
			f.Fatal = f.Fatal || strings.HasPrefix(f.Fix, "GRANT RELOAD")
			if p.req.Image == "" || part.Part != "work directory" {
				r.add(part.Part, f)
			}
		}
	}
	if cfg.Archive == nil && p.node.isCluster() {
		r.add("archive", event.Finding{Text: "the binlog archive is off, because a cluster needs a shared store; see docs/guides/archive.md"})
	}
	p.checkKafka(r)
	p.checkTables(cfg, r)
	return ctx.Err()
}

func (p *plan) checkKafka(r *Result) {
	if len(p.kafka.Used) > 0 {
		r.add("kafka", event.Finding{
			Fatal: true, Text: "these topics already have records, which the connector could replace: " + message.List(p.kafka.Used, 10),
			Fix: `choose another topic prefix, as in "cdcd init NAME"`,
		})
	}
	if n := p.kafka.Brokers; n == 2 || n < p.kafka.Replication {
		r.add("kafka", event.Finding{Text: fmt.Sprintf("the running brokers allow a replication factor of only %d; if one is down, raise that and min.insync.replicas before the first start", n)})
	}
	for _, name := range slices.Sorted(maps.Keys(p.req.Kafka)) {
		if p.req.Image != "" && (strings.HasSuffix(name, ".location") || localReference.MatchString(p.req.Kafka[name])) {
			r.add("kafka", event.Finding{Text: name + " refers to this machine; provide the same file or variable with the chart's extraVolumeMounts or env"})
		}
	}
}

func (p *plan) checkTables(cfg config.Config, r *Result) {
	var keyless []string
	var ids []schema.ID
	for _, t := range p.db.tables {
		r.Rows, r.Bytes = r.Rows+t.rows, r.Bytes+t.bytes
		if ids = append(ids, t.ID); len(t.Key) == 0 {
			keyless = append(keyless, t.ID.String())
		}
	}
	if unmatched := cfg.Filter.Idle(ids); len(unmatched) > 0 || len(ids) == 0 {
		r.add("server", event.Finding{Fatal: true, Text: fmt.Sprintf("%s cannot read any table that matches %s; check --tables and the SELECT privilege", p.db.Account, cmp.Or(message.List(unmatched, 10), "*"))})
	}
	if len(keyless) > 0 {
		r.add("server", event.Finding{
			Text: "the topics of tables without a key expire, and cannot be compacted, verified or repaired: " + message.List(keyless, 10),
			Fix:  "add a primary key before the first start",
		})
	}
}
