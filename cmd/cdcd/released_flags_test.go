package main

import (
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// The suite of releases compares only the flags that the help shows. This test covers the others.
func TestReleasedFlags_HiddenKeepTheirMeaning(t *testing.T) {
	files, _ := filepath.Glob("../../testdata/released/*/docs/flags.txt")
	flagLine, hidden := regexp.MustCompile(`(?m)^cdcd (.*?) ?--(\S+)(?: (\w+))?(?: \(default "?(.*?)"?\))?$`), 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range flagLine.FindAllStringSubmatch(string(text), -1) {
			cmd, _, _ := rootCommand().Find(strings.Fields(m[1]))
			f := cmd.Flag(m[2])
			if f == nil || !f.Hidden {
				continue
			}
			hidden++
			if kind := strings.NewReplacer("format", "form", "stringSlice", "strings").Replace(f.Value.Type()); kind != cmp.Or(m[3], "bool") || strings.Trim(f.DefValue, "[]") != m[4] {
				t.Errorf("%s: has type %s and default %q", m[0], kind, f.DefValue)
			}
			checkHiddenFlag(t, cmd, m[1], f.Name)
		}
	}
	if hidden == 0 {
		t.Error("found no hidden flag")
	}
}

func checkHiddenFlag(t *testing.T, cmd *cobra.Command, line, flag string) {
	t.Helper()
	sets := func(value, other, want string) {
		t.Helper()
		if err := cmd.ParseFlags([]string{"--" + flag, value}); err != nil || cmd.Flag(other).Value.String() != want {
			t.Errorf("cdcd %s --%s %s must set --%s to %s: %v", line, flag, value, other, want, err)
		}
	}
	switch {
	case flag == "output":
		sets("json", "json", "true")
		sets("text", "json", "false")
	case flag == "connector" && strings.HasPrefix(line, "contract "):
		sets("a", "connector-file", "[a]")
		sets("b", "connector-file", "[a,b]")
	case flag == "connector", flag == "only":
		config, _ := configured(t)
		rest := map[string]string{"offsets reset": "--to now", "schema set": "--table d.t --from b.1:4 --file " + config, "contract init": "d.t"}[line]
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/connectors" {
				w.WriteHeader(http.StatusTeapot)
			}
			_, _ = io.WriteString(w, `["other", "shop"]`)
		}))
		defer node.Close()
		if _, err := commands(t, config, line+" --"+flag+" shop --node "+node.URL+" "+rest); err == nil || !strings.Contains(err.Error(), node.URL+"/connectors/shop/") {
			t.Errorf("cdcd %s --%s must select the connector: %v", line, flag, err)
		}
	default:
		t.Errorf("cdcd %s --%s is hidden; add a check of its meaning", line, flag)
	}
}

// In release 0.3, this --config has no default, so ./cdcd.yaml must not affect a connector file.
func TestReleasedFlags_ContractSchemaConfig(t *testing.T) {
	path, _ := configured(t)
	node, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"cdcd.yaml":    string(node) + "worker: {value.converter: io.confluent.connect.avro.AvroConverter, value.converter.schema.registry.url: 'http://127.0.0.1:1'}\n",
		"c.yaml":       "{topic: t.v1, table: d.t, key: [id], fields: [{name: id, type: int64}]}\n",
		"c.properties": "name=c\ntopic.prefix=p\ncdcd.contract.files=c.yaml\nconnector.class=" + connectorClasses["mysql"],
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for flags, wantAvro := range map[string]bool{"": false, "--config cdcd.yaml": true} {
		var out strings.Builder
		err := run(t.Context(), strings.Fields("contract schema --connector c.properties "+flags), &out, io.Discard)
		if err != nil || strings.HasPrefix(out.String(), `{"type":"record"`) != wantAvro {
			t.Errorf("%q: %v\n%s", flags, err, &out)
		}
	}
}
