package configfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"cdcd/connector/configfile"
)

// The same connector in every form.
const (
	named = `{
  "name": "shop",
  "config": {
    "connector.class": "MySql",
    "database.hostname": "db",
    "database.port": 3307,
    "include.query": true,
    "table.include.list": "shop\\.größe,shop.b",
    "skipped.operations": null
  }
}
`
	alone = `{
  "connector.class": "MySql",
  "database.hostname": "db",
  "database.port": 3307,
  "include.query": true,
  "table.include.list": "shop\\.größe,shop.b"
}
`
	java = `# of Connect's standalone mode
name=shop
connector.class = MySql
database.hostname: db
database.port 3307
include.query=true
table.include.list=shop\\.gr\u00f6\u00dfe,\
    shop.b
`
	strimzi = `apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnector
metadata:
  name: shop
  labels:
    strimzi.io/cluster: connect
spec:
  class: MySql
  config:
    database.hostname: db
    database.port: 3307
    include.query: true   # comment
    table.include.list: shop\.größe,shop.b
`
	inYAML = `name: shop
config:
  connector.class: MySql
  database.hostname: db
  database.port: 3307
  include.query: true
  table.include.list: >-
    shop\.größe,shop.b
`
)

// file writes a file and reads it.
func file(t *testing.T, name, text string) []configfile.Connector {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return configfile.Reader{All: true}.File(path)
}

// isShop tells whether a file holds the connector that all forms have.
func isShop(t *testing.T, what string, found []configfile.Connector) {
	t.Helper()
	if len(found) != 1 || found[0].Err != nil || found[0].Name != "shop" {
		t.Errorf("%s: %+v", what, found)
		return
	}
	for name, want := range map[string]string{
		"connector.class": "MySql", "database.hostname": "db", "database.port": "3307", "include.query": "true", "table.include.list": `shop\.größe,shop.b`,
	} {
		if got := found[0].Config[name]; got != want {
			t.Errorf("%s: %s is %q, want %q", what, name, got, want)
		}
	}
	if _, there := found[0].Config["skipped.operations"]; there {
		t.Errorf("%s: a null is set", what)
	}
}

func forms() map[string]string {
	return map[string]string{"any.json": named, "shop.json": alone, "any.properties": java, "any.yaml": strimzi, "any.yml": inYAML}
}

// TestFile_EveryFormAsSaved: one connector, whatever it is written in and whatever saved it.
func TestFile_EveryFormAsSaved(t *testing.T) {
	wide := func(e unicode.Endianness, mark unicode.BOMPolicy) func(string) string {
		return func(s string) string {
			out, err := unicode.UTF16(e, mark).NewEncoder().String(s)
			if err != nil {
				t.Fatal(err)
			}
			return out
		}
	}
	crlf := func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") }
	for saved, as := range map[string]func(string) string{
		"as it is":           func(s string) string { return s },
		"byte-order mark":    func(s string) string { return "\ufeff" + s },
		"CRLF":               crlf,
		"UTF-16":             wide(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE, CRLF":     func(s string) string { return wide(unicode.BigEndian, unicode.UseBOM)(crlf(s)) },
		"no end of the line": func(s string) string { return strings.TrimRight(s, "\n") },
		"empty lines":        func(s string) string { return "\n\n" + s + "\n\n" },
	} {
		for name, text := range forms() {
			isShop(t, name+", "+saved, file(t, name, as(text)))
		}
	}
}

// TestFile_KnowsFormsByTheirText: a name may say nothing.
func TestFile_KnowsFormsByTheirText(t *testing.T) {
	for name, text := range forms() {
		isShop(t, name, file(t, strings.TrimSuffix(name, filepath.Ext(name))+".txt", strings.Replace(text, `"connector.class"`, `"name": "shop", "connector.class"`, 1)))
	}
}

func TestFile_RelaxedJSON(t *testing.T) {
	text := strings.NewReplacer(
		"{\n  \"name", "{ // the shop's, \"quoted\"\n  /* several,\n } lines */\n  # and more\n  \"name", "null\n", "null,\n", "  }\n}", "  },\n}", "\"db\"", `"db" /**/`,
	).Replace(named)
	isShop(t, "comments and commas", file(t, "a.json", text))
	found := file(t, "a.json", `{"name": "a", "config": {"connector.class": "x", "password": "http://a#b,}/*\",]"}}`)
	if len(found) != 1 || found[0].Config["password"] != `http://a#b,}/*",]` {
		t.Errorf("a text was changed: %+v", found)
	}
}

// TestFile_Several: every connector of a file, by its own fate.
func TestFile_Several(t *testing.T) {
	f := func(name, text, want string) {
		t.Helper()
		var got []string
		for _, c := range file(t, name, text) {
			got = append(got, fmt.Sprintf("%s:%v:%s", c.Name, c.Err == nil, c.Config["database.hostname"]))
		}
		if s := strings.Join(got, " "); s != want {
			t.Errorf("%s: got %s, want %s", text, s, want)
		}
	}
	const a, b = `{"name":"a","config":{"database.hostname":"x"}}`, `{"name":"b","config":{"database.hostname":"y"}}`
	f("a.json", "["+a+","+b+",]", "a:true:x b:true:y")
	f("a.json", `[`+a+`,{"name":"c","config":{"database.hostname":["y"]}},7]`, "a:true:x c:false: :false:")
	f("a.json", `{"a":{"info":`+a+`},"b":{"info":`+b+`,"status":{}}}`, "a:true:x b:true:y") // GET /connectors?expand=info
	f("a.yaml", "%YAML 1.2\n---\n# none\n---\n"+a+"\n---\nkind: ConfigMap\napiVersion: v1\n---\n"+b+"\n...\n", "a:true:x b:true:y")
	f("a.yaml", "kind: KafkaConnect\napiVersion: kafka.strimzi.io/v1beta2\nspec: {config: {group.id: g}}\n---\n"+a, "a:true:x")
	f("a.yaml", "kind: List\napiVersion: v1\nitems:\n- kind: kafkaConnector\n  apiVersion: v1\n  metadata: {name: a}\n  spec: {class: x, config: {database.hostname: x}}\n", "a:true:x")
	f("a.yaml", "x: &all {connector.class: c, database.hostname: x}\n---\na: 1\n", "")
	f("a.yaml", "- &one {name: a, config: &all {connector.class: c, database.hostname: x}}\n- name: b\n  config:\n    <<: *all\n    database.hostname: y\n- name: c\n  config: *all\n", "a:true:x b:true:y c:true:x")
}

// TestFile_Repeated: the last one counts, and that is not kept secret.
func TestFile_Repeated(t *testing.T) {
	for _, text := range []string{`{"name":"a","config":{"connector.class":"c","b":"1","b":"2"}}`, `[{"connector.class":"c","name":"a","b":"1","b":"2"}]`} {
		found := file(t, "a.json", text)
		if len(found) != 1 || found[0].Config["b"] != "2" || strings.Join(found[0].Repeated, " ") != "b" {
			t.Errorf("%s: %+v", text, found)
		}
	}
}

// TestFile_TextsOfYAMLStayAsWritten: a password of digits is none that was calculated.
func TestFile_TextsOfYAMLStayAsWritten(t *testing.T) {
	found := file(t, "a.yaml", "name: a\nconfig:\n  a: 007\n  b: 1.10\n  c: 12345678901234567890123\n  d: 0x1F\n  e: yes\n  f: True\n  g: ~\n  h: 'it''s'\n  i: 2024-01-01\n  j: !!str 5\n")
	if got := fmt.Sprint(found[0].Config); got != "map[a:007 b:1.10 c:12345678901234567890123 d:0x1F e:yes f:true h:it's i:2024-01-01 j:5]" {
		t.Error(got)
	}
}

// TestFile_JavasProperties: as java.util.Properties reads them.
func TestFile_JavasProperties(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		found := file(t, "a.properties", "connector.class=c\n"+text)
		if len(found) != 1 || found[0].Err != nil || found[0].Config["k"] != want {
			t.Errorf("%q: %+v, want %q", text, found, want)
		}
	}
	f("k=v", "v")
	f("  k  =  v  ", "v  ")
	f("k:v", "v")
	f("k v=w", "v=w")
	f("k = = v", "= v")
	f("k=a\\\n   b\\\r\n\tc", "abc")
	f("k=a\\\\\nx=b", `a\`)
	f("k=a\\", "a")
	f("! k=b\n# k=c\\\nk=d", "d")
	f(`k=\t\n\q\=\u00e9\ud83d\ude00`, "\t\nq=é😀")
	f(`\k=v`, "v")
	f("k=caf\xe9", "café")
	f("k=café", "café")
	f("k=1\nk=2", "2")
	f("k", "")
	if found := file(t, "a.properties", "connector.class=c\nk=1\nk=2\n"); strings.Join(found[0].Repeated, " ") != "k" {
		t.Errorf("%+v", found)
	}
}

// TestFile_SaysWhatIsWrong, without what may be secret.
func TestFile_SaysWhatIsWrong(t *testing.T) {
	f := func(name, text, connector, want string) {
		t.Helper()
		found := file(t, name, text)
		if len(found) != 1 || found[0].Err == nil || found[0].Name != connector || !strings.Contains(found[0].Err.Error(), want) || strings.Contains(found[0].Err.Error(), "s3cret") {
			t.Errorf("%s: %+v, want %s", text, found, want)
		}
	}
	f("a.json", `{"password": "s3cret" "b": 1}`, "", "line 1, column 23: ")
	f("a.json", `{"name": "a"}`, "a", "no connector found: want {")
	f("a.json", `{"config": {"password": "s3cret"}}`, "", `has "config" but no "name"`)
	f("a.json", "```json\n{}\n```\n", "", "line 1, column 1: unexpected `, probably from a Markdown code fence")
	f("a.yaml", "name: a\nconfig:\n\tb: s3cret\n", "", "line 3 is indented with a tab")
	f("a.properties", "name=a\nconnector.class=\"c\"\npassword=\"s3cret\"\n", "", "quotation marks")
	f("a.json", `{"name": "a", "config": "s3cret"}`, "a", "config: want an object, not string")
	f("a.json", `{"name": "a", "config": {"b": {"c": "s3cret"}}}`, "a", "b: want a string, a number, true or false")
	f("a.json", `{"name": "a\n", "config": {}}`, "", "control characters")
	f("a.json", `{"name": "a", "config": {}} {"name": "b", "config": {}}`, "", "put multiple connectors in an array")
	f("a.json", "{\"name\": \"a\", \"config\": {\"b\": \"gr\xf6\xdfe\"}}", "a", "line 1 is not in UTF-8")
	f("a.json", "", "", "unexpected end of file")
	f("a.yaml", "name: a\nconfig:\n  password: s3cret: x\n", "", "not YAML: [3:")
	f("a.yaml", "name: a\nconfig:\n\u00a0 b: c: d\n", "", "line 3 has a non-breaking space")
	f("a.yaml", "---\n# none\n---\nname: a\nconfig: b: c\n", "", "not YAML: [5:")
	f("a.yaml", "name: a\nconfig: *b\n", "", "line 2: undefined alias; quote a value")
	f("a.yaml", "kind: KafkaConnector\napiVersion: x\nmetadata: {name: a}\nspec: {class: c, state: paused}\n", "a", "paused or stopped")
	f("a.yaml", "kind: KafkaConnector\napiVersion: x\nmetadata: {name: a}\n", "a", "needs metadata.name and spec")
	f("a.yaml", strings.Replace(strimzi, "KafkaConnector", "KafkaConector", 1), "shop", `unexpected kind "KafkaConector"`)
	f("a.yaml", "name: a\nconfig:\n  table.include.list: [b, s3cret]\n", "a", "table.include.list: want a comma-separated string")
	f("a.json", `{"name": "a", "config": {"table.include.list": ["s3cret"]}}`, "a", "table.include.list: want a comma-separated string")
	f("a.properties", "connector.class=c\npassword=s3cret\\u12\n", "", `line 2: \u requires four hexadecimal digits`)
	f("a.properties", "connector.class=c\npassword=s3cret\x80\n", "", "line 2 is not in UTF-8")
	f("a.properties", "debezium.source.connector.class=c\n", "", "debezium.sink.type: is required")
	if found := (configfile.Reader{All: true}).File("/not/there"); len(found) != 1 || !os.IsNotExist(found[0].Err) {
		t.Errorf("%+v", found)
	}
}

// TestReader_Folder: what was passed over by earlier releases stays so until all forms are
// asked for.
func TestReader_Folder(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"cdcd.yaml": "node: {id: n1}\n", "a.JSON": strings.Replace(named, "shop", "a", 1), "b.json": strings.Replace(named, "shop", "a", 1), "c.json": alone,
		"d.properties": java, "e.yaml": strings.Replace(strimzi, "name: shop", "name: e", 1), "secrets.properties": "password=x\n", "README": "", ".hidden.yaml": inYAML,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "more"), 0o700); err != nil {
		t.Fatal(err)
	}
	f := func(all bool, want, passedOver string) {
		t.Helper()
		folder, err := configfile.Reader{All: all}.Folder(dir, filepath.Join(dir, "cdcd.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, c := range folder.Connectors {
			got = append(got, fmt.Sprintf("%s %s %v", filepath.Base(c.Path), c.Name, c.Err == nil))
		}
		if s := strings.Join(got, ", "); s != want {
			t.Errorf("all %v: %s", all, s)
		}
		if s := strings.Join(folder.PassedOver, " "); s != passedOver {
			t.Errorf("all %v: passed over %s", all, s)
		}
	}
	f(false, "a.JSON a true, b.json a false, c.json  false", "README d.properties e.yaml secrets.properties")
	f(true, "a.JSON a true, b.json a false, c.json c true, d.properties shop true, e.yaml e true", "README secrets.properties")
	if _, err := (configfile.Reader{}).Folder(filepath.Join(dir, "none"), ""); err == nil {
		t.Error("there is no such folder")
	}
}

func FuzzFile(f *testing.F) {
	for _, text := range forms() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{"a.json", "a.yaml", "a.properties"} {
			for _, c := range file(t, name, text) {
				if (c.Name == "" || c.Config == nil) == (c.Err == nil) && c.Err == nil {
					t.Errorf("%s: %+v", name, c)
				}
			}
		}
	})
}
