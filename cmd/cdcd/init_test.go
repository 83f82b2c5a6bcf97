package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/setup"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

const initPassword = "hunter2"

// runInit runs cdcd init, and requires an error that contains wantErr, unless that is empty.
func runInit(t *testing.T, wantErr string, args ...string) (r setup.Result) {
	t.Helper()
	var out strings.Builder
	root := rootCommand()
	root.SetArgs(append([]string{"init", "--json"}, args...))
	root.SetIn(strings.NewReader(""))
	root.SetOut(&out)
	got := ""
	if err := root.ExecuteContext(t.Context()); err != nil {
		got = err.Error()
	}
	if (got == "") != (wantErr == "") || !strings.Contains(got, wantErr) || strings.Contains(got+out.String(), initPassword) {
		t.Fatalf("got error %q, want %q\n%s", got, wantErr, out.String())
	}
	if err := json.Unmarshal([]byte(out.String()), &r); err != nil && out.Len() > 0 {
		t.Fatal(err)
	}
	return r
}

func TestInit_NamesMissingFlag(t *testing.T) {
	runInit(t, "--mysql is required")
	runInit(t, "--kafka is required", "--mysql=mysql://db", "--dir", t.TempDir())
	runInit(t, "--image is required", "--mysql=mysql://db", "--kafka=k", "--helm")
	runInit(t, "--registry must look like", "--mysql=mysql://db", "--kafka=k", "--registry=http://u:1/"+initPassword+"@r")
	runInit(t, "would write a secret", "--mysql=mysql://db", "--kafka=k", "--set=database.ssl.keystore.password="+initPassword)
	runInit(t, "--image must look like", "--mysql=mysql://db", "--kafka=k", "--helm", "--image=r:5000/cdcd@sha256:00")
	runInit(t, "use column.exclude.list", "--mysql=mysql://db", "--kafka=k", "--set=column.blacklist=shop.t.ssn")
	runInit(t, "has a reference", "--mysql=mysql://db", "--kafka=k", "--hide=ssn", "--set=column.include.list=${env:COLUMNS}")
	runInit(t, "name must start", "../shop", "--mysql=mysql://db", "--kafka=k")
}

func TestInit_Files(t *testing.T) {
	server, kafka := mysqltest.Start(t, mysqltest.MariaDB1011), kafkatest.Fake(t)
	server.Exec(t, "CREATE DATABASE shop", "CREATE DATABASE shop_test", "CREATE TABLE shop.orders (id INT PRIMARY KEY)", "CREATE TABLE shop.log (n INT)",
		"CREATE TABLE shop_test.`日本` (id INT PRIMARY KEY)", "CREATE TABLE shop_test.`中国` (id INT PRIMARY KEY, `名前` INT, `住所` INT)", "CREATE USER cdcd IDENTIFIED BY '"+initPassword+"'")
	dir := t.TempDir()
	in := func(dir string, args ...string) []string {
		return append(args, "--mysql=mysql://cdcd:"+initPassword+"@"+server.Addr(), "--kafka", kafka.Bootstrap(), "--dir", dir)
	}
	server.Exec(t, "GRANT SELECT ON shop.orders TO cdcd", "GRANT SELECT ON `shop\\_%`.* TO cdcd") // the printed fixes must add shop.log
	for _, f := range runInit(t, "no file was written", in(dir)...).Findings {
		if strings.HasPrefix(f.Fix, "GRANT") {
			server.Exec(t, f.Fix)
		}
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		t.Fatalf("a failed run left %v", entries)
	}
	if found := fmt.Sprint(runInit(t, "no file was written", in(dir, "--tables=*.orders,shop.misspelt")...).Findings); !strings.Contains(found, "may match databases") {
		t.Errorf("got %s, want a warning about hidden databases", found)
	}

	r := runInit(t, "", in(dir, "--tables=shop.*", "--set=cdcd.repair.mode=", "--set=decimal.handling.mode=precise")...)
	if got := strings.Join(r.Topics, " "); got != "cdc.shop.log cdc.shop.orders" || r.Bytes == 0 || !strings.HasSuffix(r.Findings[len(r.Findings)-1].Text, ": shop.log") {
		t.Errorf("got %+v, want two topics, their size, and a warning about shop.log", r)
	}
	wantGenerated(t, r, "connector.class", "io.debezium.connector.mariadb.MariaDbConnector", "database.password", initPassword, "table.include.list", `shop\..*`,
		"cdcd.repair.mode", "", "cdcd.verify.interval.ms", "", "decimal.handling.mode", "precise")
	for _, path := range r.Files[:2] {
		if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
			t.Errorf("%s is not private: %v", path, err)
		}
	}
	runInit(t, "already defines connector shop", in(dir)...)
	runInit(t, "different kafka.bootstrap.servers", append(in(dir, "other"), "--kafka=k")...)

	// A second connector joins a node that reads only JSON.
	config, _ := os.ReadFile(setup.ConfigPath(dir))
	if err := os.WriteFile(setup.ConfigPath(dir), []byte(strings.Replace(string(config), "formats: all", "formats: json", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != initPassword {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = w.Write([]byte("{}"))
	}))
	defer registry.Close()
	r = runInit(t, "", in(dir, "no", "--tables=shop_test", "--registry=http://u:"+initPassword+"@"+registry.Listener.Addr().String())...)
	wantGenerated(t, r, "value.converter", "io.confluent.connect.avro.AvroConverter", "field.name.adjustment.mode", "avro_unicode", "key.converter.basic.auth.user.info", "u:"+initPassword,
		"cdcd.verify.interval.ms", "604800000")
	if filepath.Base(r.Files[2]) != "no.json" || r.Topics[0] == r.Topics[1] {
		t.Errorf("got %+v, want a JSON file and distinct topics", r)
	}

	helm := in(t.TempDir(), "no", "--helm", "--image=registry.example:5000/cdcd:1.10")
	text, _ := os.ReadFile(runInit(t, "", helm...).Files[1])
	var values struct {
		Image      map[string]any
		Connectors map[string]map[string]any
	}
	if err := yaml.Unmarshal(text, &values); err != nil || values.Image["tag"] != "1.10" || values.Connectors["no"]["database.password"] != "${env:MYSQL_PASSWORD}" {
		t.Errorf("%v\n%s", err, text)
	}
	runInit(t, "already exists", helm...)

	kafka.CreateTopic(t, "cdc.shop.orders", 6, nil)
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "cdc.shop.orders"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if found := fmt.Sprint(runInit(t, "no file was written", in(t.TempDir(), "--tables=shop")...).Findings); !strings.Contains(found, "already have records") {
		t.Errorf("got %s, want an error about the used topic", found)
	}
}

// wantGenerated reads the connector's file as the daemon does, and compares pairs of a name and a resolved value.
func wantGenerated(t *testing.T, r setup.Result, pairs ...string) {
	t.Helper()
	path := r.Files[len(r.Files)-1]
	c := configfile.Reader{All: filepath.Ext(path) != ".json"}.File(path)[0]
	if text, _ := os.ReadFile(path); c.Err != nil || c.Name != r.Connector || strings.Contains(string(text), initPassword) {
		t.Fatalf("%v\n%s", c.Err, text)
	}
	for i := 0; i+1 < len(pairs); i += 2 {
		if got, err := property.Resolve(c.Config[pairs[i]]); got != pairs[i+1] {
			t.Errorf("%s = %q, %v; want %q", pairs[i], got, err, pairs[i+1])
		}
	}
}
