package main

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"cdcd/internal/contract/impact"
	"cdcd/internal/contract/offline"
	"cdcd/schema"
)

const (
	checkedTable    = "CREATE TABLE orders (id INT PRIMARY KEY, total INT NOT NULL, card TEXT);\n"
	checkedContract = "topic: orders.v1\ntable: shop.orders\nkey: [id]\nfields:\n- {name: id, type: int32}\n- {name: total, type: int32}\n"
)

// serveCheckedCluster serves the connector shop, and the connector crm of another server.
func serveCheckedCluster(t *testing.T) string {
	t.Helper()
	responses := map[string]any{"/connectors": []string{"shop", "crm"}}
	for name, contracts := range map[string]string{"shop": checkedContract, "crm": ""} {
		tracker := schema.New()
		if _, err := tracker.Apply(schema.DDL{Database: name, Statement: checkedTable}); err != nil {
			t.Fatal(err)
		}
		c := offline.Connector{Name: name, Config: defaultConnector().Config, Tables: tracker.Versions(), Published: []string{contracts}}
		c.Config["cdcd.contracts"] = contracts
		responses[connectorPath(name, "definitions")] = c
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _ = printJSON(w, responses[r.URL.Path]) }))
	t.Cleanup(server.Close)
	return server.URL
}

func TestContract_InputsAndExitCodes(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("m", 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"m/V1__a.sql": checkedTable,
		"m/V2__b.sql": "\n  ALTER TABLE ${flyway:defaultSchema}.orders RENAME COLUMN total TO amount;",
		"V3__c.sql":   "CALL alter_orders();",
		"V1.1__u.sql": "CREATE DATABASE other; USE other;" + checkedTable,
		"V1.2__d.sql": "ALTER TABLE orders DROP total;",
		"empty.sql":   "",
		"typo.sql":    "ALTR TABLE orders DROP total;",
		"quote.sql":   "ALTER TABLE `orders",
		"v1.yaml":     checkedContract,
		"both.yaml":   "# edited\n---\n" + strings.Replace(checkedContract, "total,", "total, from: [amount, total],", 1),
		"wide.yaml":   strings.ReplaceAll(checkedContract, "int32", "int64"),
		"v2.yaml":     strings.Replace(checkedContract, "v1", "v2", 1),
		"bad.yaml":    checkedContract + "colour: red\n",
		"decimal.sql": "CREATE TABLE t (id DECIMAL(5,2) PRIMARY KEY);",
		"plain.json":  `{"name": "plain", "config": {"connector.class": "MySql", "topic.prefix": "p", "decimal.handling.mode": "string"}}`,
		"exact.json":  `{"name": "exact", "config": {"connector.class": "MySql", "topic.prefix": "p", "decimal.handling.mode": "string", "cdcd.exact.values": "true"}}`,
		"period.sql": `CREATE TABLE orders (id INT PRIMARY KEY, total INT NOT NULL, s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END,
			PERIOD FOR SYSTEM_TIME(s, e)) WITH SYSTEM VERSIONING;`,
		"shop.json": `{"name": "shop", "config": {"connector.class": "MySql", "topic.prefix": "p", "database.password": "${file:/missing}",
			"column.exclude.list": "shop.orders.card", "cdcd.contract.files": "wide.yaml"}}`,
	} {
		folder{t: t, path: "."}.write(name, text)
	}
	node := "--node " + serveCheckedCluster(t)
	flags := strings.NewReplacer("DUMP", "--schema m/V1__a.sql --database shop", "NODE", "--database shop "+node, "URL", node)
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"check m --after 1 DUMP --contract v1.yaml", 1, "m/V2__b.sql:2:3: error: "},
		{"check m --after 1 --database shop --contract v1.yaml --json", 1, `"line": 2`},
		{"check m --after 1 DUMP --contract both.yaml", 0, "checked 1 statement, 1 table, 1 connector"},
		{"check m --after 0 --database shop --contract both.yaml", 0, "checked 2 statements, 1 table"},
		{"check m --after 1 DUMP --connector shop.json --contract both.yaml", 1, "topic: p.shop.orders"},
		{"check m --after 1 NODE --output github", 1, "::error file=m/V2__b.sql,line=2,col=3,"},
		{"check m --after 1 NODE --contract both.yaml", 0, "1 connector"},
		{"check m --after 1 NODE --contract both.yaml --contract v2.yaml --only shop", 1, "topic: orders.v2"},
		{"check NODE --contract wide.yaml", 1, "wide.yaml:5:"},
		{"check NODE --connector shop.json", 1, "wide.yaml:5:"},
		{"check V1.1__u.sql V1.2__d.sql DUMP --contract v1.yaml", 1, "V1.2__d.sql:1:1: error: contract-column-missing"},
		{"check typo.sql DUMP --contract v1.yaml", 1, "typo.sql:1:1: error"},
		{"check NODE --contract v2.yaml", 2, "select one with --only"},
		{"check NODE --only shpo", 2, "unknown connector"},
		{"check NODE --database shpo", 2, "tracks database"},
		{"check DUMP", 2, "nothing to check"},
		{"check m --after 1 DUMP --database shpo --contract v1.yaml", 2, "nothing to check"},
		{"check m/V1__a.sql --contract v1.yaml --config missing.yaml", 2, "require --schema"},
		{"check quote.sql DUMP --contract v1.yaml --output github", 2, "::error file=quote.sql,line=1,col=13,"},
		{"check DUMP --contract bad.yaml --output github", 2, "::error file=bad.yaml,line=7,col=1,"},
		{"check m V3__c.sql --after 3 --database shop --contract both.yaml", 2, "V3__c.sql:1:1: cannot build"},
		{"check m --schema empty.sql --database shop --contract both.yaml", 2, "no statements"},
		{"check --schema period.sql --flavor mariadb --database shop --contract v1.yaml", 0, "0 errors"},
		{"check --unknown", 2, "unknown flag"},
		{"init shop.orders --schema m/V1__a.sql", 0, "topic: shop.orders.v1"},
		{"init shop.`orders` --schema m/V1__a.sql", 0, "topic: shop.orders.v1"},
		{"check NODE --connector-file shop.json", 1, "wide.yaml:5:"},
		{"check NODE --connector-file shop.json --connector shop.json", 2, "also defines"},
		{"init shop shop.orders URL", 0, "shop.orders\nkey:"},
		{"init shpo shop.orders URL", 1, "unknown connector shpo"},
		{"init plain shop.t --schema decimal.sql --connector-file plain.json", 0, "\ndecimals: string"},
		{"init shop.t --schema decimal.sql --connector plain.json --only plain", 0, "shop.t\nkey:"},
		{"init plain shop.t --schema decimal.sql --connector-file plain.json --decimal-strings=false", 0, "shop.t\nkey:"},
		{"init shop.t --schema decimal.sql --decimal-strings", 0, "\ndecimals: string"},
		{"init shop.t --schema decimal.sql", 0, "pass --decimal-strings"},
		{"init shop.t --schema decimal.sql --connector-file exact.json", 0, "\ndecimals: string"},
		{"schema v1.yaml --format json-schema", 0, "note: this schema is for Confluent's"},
		{"schema --connector-file shop.json --key", 0, "sets no key.converter"},
		{"schema shop orders.v1 URL", 0, `"payload"`},
		{"schema shop orders.v2 URL", 2, "must be one of: orders.v1"},
		{"schema crm orders.v1 URL", 2, "no contract found"},
		{"schema URL", 2, "found 2 connectors"},
		{"schema shop", 1, "add its topic"},
		{"init shop.order --schema m/V1__a.sql", 1, "not found"},
	} {
		var out strings.Builder
		code := 0
		if err := run(t.Context(), strings.Fields("contract "+flags.Replace(c.line)), &out, &out); err != nil {
			code = exitCode(err)
			out.WriteString(err.Error())
		}
		if code != c.code || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", c.line, code, c.code, c.want, &out)
		}
	}

	var out strings.Builder
	if err := run(t.Context(), strings.Fields("contract init shop.orders --schema m/V1__a.sql --connector shop.json"), &out, &out); err != nil || strings.Contains(out.String(), "name: card") {
		t.Errorf("the excluded column is not omitted: %v\n%s", err, &out)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if run(ctx, strings.Fields(flags.Replace("contract check NODE")), io.Discard, io.Discard) == nil {
		t.Error("an interrupted check passed")
	}
}

func TestFormatAnnotation_Escapes(t *testing.T) {
	t.Setenv("GITHUB_WORKSPACE", "/repo")
	got := formatAnnotation(impact.Finding{File: "/repo/a,b:%\n.sql", Line: 1, Column: 2, Severity: impact.Note, Code: "c", Message: "5%\n::error", Fix: "a, b"})
	if want := "::notice file=a%2Cb%3A%25%0A.sql,line=1,col=2,title=c::5%25 ::error%0Afix: a, b\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
