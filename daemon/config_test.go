package daemon

import (
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/sink/printer/json"
)

const (
	savedDaemon = "# größe\nnode: {id: n1, data: ./data}\nhttp: {listen: '127.0.0.1:0'}\n" +
		"cluster: {name: größe, listen: '127.0.0.1:0', timing: wan}\nkafka:\n  bootstrap.servers: a:1,b:2\nconnectors: .\n"
	savedConnector = "{\n  \"name\": \"shop\",\n  \"config\": {\n    \"connector.class\": \"MySql\", \"topic.prefix\": \"p\", \"database.hostname\": \"db\", \"database.user\": \"u\",\n" +
		"    \"database.server.id\": \"7\", \"table.include.list\": \"shop.größe\"\n  }\n}\n"
)

// TestLoadSettings_AsSaved: files as editors and shells save them are read alike, or the
// error names the cause.
func TestLoadSettings_AsSaved(t *testing.T) {
	wide := func(s string) string {
		out, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(s)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	legacy := func(s string) string {
		out, err := charmap.Windows1252.NewEncoder().String(s)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	with := func(old, now string) func(string) string {
		return func(s string) string { return strings.ReplaceAll(s, old, now) }
	}
	for _, c := range []struct {
		name                 string
		daemon, connector    func(string) string
		wrongDaemon, refusal string
	}{
		{name: "as it is"},
		{name: "byte-order mark", daemon: with("# gr", "\ufeff# gr"), connector: with("{\n  \"name", "\ufeff{\n  \"name")},
		{name: "UTF-16", daemon: wide, connector: wide},
		{name: "CRLF", daemon: with("\n", "\r\n"), connector: with("\n", "\r\n")},
		{name: "letter case", daemon: with("wan", "WAN")},
		{name: "list of brokers", daemon: with("a:1,b:2", "[a:1, 'b:2']")},
		{name: "list of brokers in lines", daemon: with("a:1,b:2", "\n    - a:1\n    - b:2")},
		{name: "comment in a code page", daemon: with("# größe", legacy("# größe"))},
		{name: "name in a code page", daemon: legacy, wrongDaemon: "line 4 is not in UTF-8"},
		{name: "connector in a code page", connector: legacy, refusal: "line 5 is not in UTF-8"},
		{name: "mapping of brokers", daemon: with("a:1,b:2", "{a: 1}"), wrongDaemon: "[6:22] want a string"},
		{name: "non-breaking space", daemon: with("kafka:\n", "kafka:\u00a0\n"), wrongDaemon: "line 5 has a non-breaking space"},
		{name: "mapping with a tag", daemon: with("a:1,b:2", "!x {a: 1}"), wrongDaemon: "[6:"},
		{name: "list for a text", daemon: with("id: n1", "id: [n1]"), wrongDaemon: "[2:12] want a string"},
		{name: "blank around a name", connector: with("\"db\"", "\" db\\u00a0\"")},
		{name: "comment", connector: with("  \"config", "  // hidden\n  \"config"), refusal: "line 3, column 3: JSON does not allow comments"},
		{name: "comma at the end", connector: with("shop.größe\"", "shop.größe\","), refusal: "line 6, column 3: JSON does not allow a trailing comma"},
		{name: "quotation marks", connector: with("\"shop\"", "“shop”"), refusal: "line 2, column 11: “ is not a JSON quotation mark"},
		{name: "cut", connector: with("\n  }\n}\n", ""), refusal: "unexpected end of file"},
		{name: "number for a name", connector: with("\"shop\"", "5"), refusal: "name: want a string, not number"},
		{name: "list", connector: func(s string) string { return "[" + s + "]" }, refusal: "want an object, not array"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := folder{t: t, path: t.TempDir()}
			for name, saved := range map[string]struct {
				text string
				as   func(string) string
			}{"cdcd.yaml": {savedDaemon, c.daemon}, "shop.json": {savedConnector, c.connector}} {
				if saved.as != nil {
					saved.text = saved.as(saved.text)
				}
				f.write(name, saved.text)
			}
			s, err := LoadSettings(filepath.Join(f.path, "cdcd.yaml"), zap.NewNop())
			if c.wrongDaemon != "" {
				if err == nil || !strings.Contains(err.Error(), c.wrongDaemon) {
					t.Errorf("error %v, want %s", err, c.wrongDaemon)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if d := s.Config; d.Cluster.Name != "größe" || d.ClusterConfig().Timing != cluster.WAN() || strings.Join(s.Kafka.Brokers, " ") != "a:1 b:2" {
				t.Errorf("cdcd.yaml is read as %+v", d)
			}
			if c.refusal != "" {
				if err := s.rejected.joinErrors(); err == nil || !strings.Contains(err.Error(), c.refusal) || strings.Contains(err.Error(), "hidden") {
					t.Errorf("refused with %v, want %s", err, c.refusal)
				}
				return
			}
			if err := s.rejected.joinErrors(); err != nil || len(s.files) != 1 || s.files[0].Name != "shop" || s.files[0].Config["table.include.list"] != "shop.größe" {
				t.Errorf("shop.json is read as %+v, %v", s.files, err)
			}
			if cfg, err := ParseConnector(zap.NewNop(), config.Worker{}, "shop", s.files[0].Config); cfg.Host != "db" || err != nil {
				t.Errorf("host %q, %v", cfg.Host, err)
			}
		})
	}
}

// TestLoadSettings_SaysWhatDoesNotCount: no file, and no property, is passed over in silence.
func TestLoadSettings_SaysWhatDoesNotCount(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	f.write("cdcd.yaml", savedDaemon)
	f.write("SHOP.JSON", strings.Replace(savedConnector, "\"database.user\"", "\"topic.prefix\": \"p\", \"database.user\"", 1))
	f.write("old.properties", "name=old\n")
	f.write(".hidden", "")
	core, logs := observer.New(zap.WarnLevel)
	s, err := LoadSettings(filepath.Join(f.path, "cdcd.yaml"), zap.New(core))
	if err != nil || len(s.files) != 1 {
		t.Errorf("%v, files %v", err, s.files)
	}
	var said []string
	for _, e := range logs.All() {
		for _, list := range []string{"files", "properties"} {
			if names, ok := e.ContextMap()[list].([]any); ok {
				for _, n := range names {
					said = append(said, n.(string))
				}
			}
		}
	}
	if got := strings.Join(said, " "); got != "old.properties topic.prefix" {
		t.Errorf("said %q", got)
	}
}

// TestLoadSettings_Worker: converters are set once for all connectors that name none, with
// values as people write them in YAML.
func TestLoadSettings_Worker(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	f.write("shop.json", savedConnector)
	load := func(worker string) (Settings, error) {
		f.write("cdcd.yaml", savedDaemon+"worker:\n"+worker)
		return LoadSettings(filepath.Join(f.path, "cdcd.yaml"), zap.NewNop())
	}
	s, err := load("  value.converter: org.apache.kafka.connect.json.JsonConverter\n  value.converter.schemas.enable: false\n")
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := ParseConnector(zap.NewNop(), s.worker(), "shop", s.files[0].Config)
	if err != nil || cfg.Format.ValuePrinter != (json.Converter{}) || cfg.Format.KeyPrinter != (json.Converter{Schemas: true}) {
		t.Errorf("values %+v, keys %+v, %v", cfg.Format.ValuePrinter, cfg.Format.KeyPrinter, err)
	}
	if _, err := load("  value.converter: com.example.Own\n"); err == nil || !strings.Contains(err.Error(), "worker:\nvalue.converter: ") {
		t.Errorf("a converter that is not there: %v", err)
	}
}

// TestLoadSettings_Formats: the folder alone has the meaning that it had, and the warning
// names the setting that reads the rest.
func TestLoadSettings_Formats(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	f.write("shop.json", savedConnector)
	f.write("old.properties", "name=old\nconnector.class=MySql\ntopic.prefix=q\ndatabase.hostname=db\ndatabase.user=u\ndatabase.server.id=8\n")
	load := func(connectors string) (names, said string, err error) {
		f.write("cdcd.yaml", strings.Replace(savedDaemon, "connectors: .", "connectors: "+connectors, 1))
		core, logs := observer.New(zap.WarnLevel)
		s, err := LoadSettings(filepath.Join(f.path, "cdcd.yaml"), zap.New(core))
		for _, file := range s.files {
			names += file.Name + " "
		}
		for _, e := range logs.All() {
			said += e.Message
		}
		return names, said, err
	}
	for connectors, want := range map[string]string{".": "shop ", "{directory: .}": "shop ", "{directory: ., formats: all}": "old shop "} {
		names, said, err := load(connectors)
		if names != want || err != nil || strings.Contains(said, "formats: all") == strings.Contains(want, "old") {
			t.Errorf("%s: %s, %v; said %s", connectors, names, err, said)
		}
	}
	for connectors, want := range map[string]string{"{directory: ., formats: yaml}": `connectors.formats: must be json or all`, "{formats: all}": "connectors is required", "[a]": "sequence was used where mapping is expected"} {
		if _, _, err := load(connectors); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", connectors, err)
		}
	}
}
