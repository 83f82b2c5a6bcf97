package migrate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
)

func TestConnectorFile_KeepsValuesWithoutSecrets(t *testing.T) {
	t.Setenv("PART", "middle")
	const name = "../a b:c}"
	dir, props := filepath.Join(t.TempDir(), "new"), property.Map{
		"connector.class": "MySql", "topic.prefix": "p", hostname: "db", "database.user": "u", "database.server.id": "1",
		"database.password": " hunter2\"\\é${env:PART}hunter2 \n", "own.pin": "hunter2", "driver.password": "",
		"column.mask.hash.SHA-256.with.salt.hunter2":        "a.b.c",
		"schema.history.internal.producer.sasl.jaas.config": `M required password="hunter2";`,
		valueConverter: "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": "http://u:hunter2@127.0.0.1:1",
	}
	f, err := newConnectorFile(dir, name, props)
	for _, step := range []func() error{f.checkConflicts, f.write, f.checkConflicts, f.write} {
		if err == nil {
			err = step()
		}
	}
	if err != nil || strings.Contains(f.text, "hunter2") {
		t.Fatal(err, f.text)
	}
	read, err := configfile.Reader{Watch: true}.Folder(dir, "")
	if err != nil || len(read.Connectors) != 1 || read.Connectors[0].Name != name || len(read.PassedOver) > 0 {
		t.Fatalf("%+v, %v", read, err)
	}
	written := read.Connectors[0].Config
	if _, _, err := (config.Worker{}).ParseConfig(name, written); err != nil {
		t.Error(err)
	}
	resolve := func(m property.Map) map[string]bool {
		lines := map[string]bool{}
		for name, value := range m {
			line, _ := property.Resolve(name + "=" + value)
			lines[line] = true
		}
		return lines
	}
	if diff := cmp.Diff(resolve(props), resolve(written)); diff != "" {
		t.Error(diff)
	}
	if info, err := os.Stat(filepath.Join(f.secretDir, "database.password")); err != nil || info.Mode().Perm() != 0o600 {
		t.Error(info, err)
	}
	if err := (toDebezium{new(Migration).newMove(name)}).checkSupported(written); !strings.Contains(err.Error(), "salt") {
		t.Errorf("a move back would change the hashes: %v", err)
	}

	var report string
	back := (&Migration{ToDebezium: true, Report: func(_ string, _ Kind, text string) { report += text }}).newMove(name)
	back.source.config, back.prefix, back.connectRelease, back.debezium = written, "p", release{4}, release{3, 6}
	if err := back.convertConfig(t.Context()); err != nil || strings.Contains(report, "hunter2") {
		t.Fatal(err, report)
	}
	for name, want := range props {
		if got := back.config[name]; got != want {
			t.Errorf("after the move back, %s is %q, want %q", name, got, want)
		}
	}
}

func TestConnectorFile_OverwritesNothing(t *testing.T) {
	const old = `{"name": "shop", "config": {"connector.class": "MySql"}}`
	for _, existing := range []string{"shop.json", "other.yaml", "shop.secrets/database.password"} {
		dir := t.TempDir()
		f, err := newConnectorFile(dir, "shop", property.Map{"database.password": "p"})
		path := filepath.Join(dir, existing)
		if err != nil || os.Mkdir(f.secretDir, 0o700) != nil || os.WriteFile(path, []byte(old), 0o600) != nil {
			t.Fatal("cannot prepare", path, err)
		}
		if err := f.checkConflicts(); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: got %v", existing, err)
		}
		_ = f.write() // the file may appear after the check
		if text, _ := os.ReadFile(path); string(text) != old {
			t.Errorf("%s was overwritten", existing)
		}
	}
}
