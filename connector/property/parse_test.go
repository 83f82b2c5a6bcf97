package property

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// minimal is what every connector must have.
func minimal(more ...string) map[string]string {
	m := map[string]string{
		"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "h", "database.user": "u",
		"database.server.id": "7", "snapshot.mode": "no_data", "include.schema.changes": "false",
	}
	for i := 0; i < len(more); i += 2 {
		m[more[i]] = more[i+1]
	}
	return m
}

func TestParse_Accepts(t *testing.T) {
	f := func(more ...string) {
		t.Helper()
		if _, warnings, err := Parse(minimal(more...)); err != nil || len(warnings) > 0 {
			t.Errorf("%q: warnings %v, error %v", more, warnings, err)
		}
	}
	f()
	f("snapshot.mode", "SCHEMA_ONLY")
	f("database.port", " +3307 ")
	f("include.query", "True ")
	f("database.include.list", "")
	f("transforms", " ")
	f("schema.history.internal.kafka.topic", "t", "schema.history.internal.producer.sasl.jaas.config", "x")
	f("converters", "b", "b.type", "x", "b.whatever", "y")
	f("transforms.left.over", "y")
	f("producer.override.acks", "-1")
	f("skipped.operations", "c, u,d,t,r")
	f("skipped.operations", " none ")
	f("unavailable.value.placeholder", "hex:00") // means something to PostgreSQL's connector only
}

func TestParse_Refuses(t *testing.T) {
	f := func(want string, more ...string) {
		t.Helper()
		_, _, err := Parse(minimal(more...))
		if err == nil || err.Error() != want {
			t.Errorf("%q:\n got %v\nwant %s", more, err, want)
		}
	}
	f(`database.port: "x": not a 32-bit integer`, "database.port", "x")
	f(`database.port: "0": must be an integer from 1 to 65535`, "database.port", "0")
	f(`database.server.id: "4294967296": must be an integer from 1 to 4294967295`, "database.server.id", "4294967296")
	f(`include.query: "yes": want one of true, false`, "include.query", "yes")
	f(`tasks.max: "2": must be 1`, "tasks.max", "2")
	f(`topic.prefix: is required`, "topic.prefix", "")
	f(`topic.prefix: "a b": only letters, digits, '_', '.' and '-' are allowed`, "topic.prefix", "a b")
	f(`snapshot.mode: "custom": this mode requires a Java class, which cdcd cannot run; choose another mode, or reproduce the class's behaviour with configuration_based`, "snapshot.mode", "custom")
	f(`time.precision.mode: "adaptive": want one of adaptive_time_microseconds, connect, isostring, microseconds, nanoseconds, structured`, "time.precision.mode", "adaptive")
	f(`transaction.metadata.factory: "com.example.Factory" is not supported: cdcd writes only the default transaction metadata; remove the property`, "transaction.metadata.factory", "com.example.Factory")
	f(`column.mask.with.x.chars: is not supported: ignoring this property, as Debezium does, would publish values unmasked`, "column.mask.with.x.chars", "a.b.c")
	f(`column.mask.hash.********: is not supported: ignoring this property, as Debezium does, would publish values unmasked`, "column.mask.hash.SHA-256.with.sal.CzQMA0cB5K", "a.b.c")
	f(`column.mask.hash.SHA-256.with.salt.********: the value is not valid`, "column.mask.hash.SHA-256.with.salt.CzQMA0cB5K", "a.(b")
	f(`column.truncate.to.4: is not supported: ignoring this property, as Debezium does, would publish values untruncated`, "column.truncate.to.4", "a.b.c")
	f(`skipped.operations: "x": must be none, or a list of the operations c (insert), u (update), d (delete) and t (truncate)`, "skipped.operations", "x")
	f(`skipped.operations: "None": must be none, or a list of the operations c (insert), u (update), d (delete) and t (truncate)`, "skipped.operations", "None")
	f(`skipped.operations: "none,t": must be none, or a list of the operations c (insert), u (update), d (delete) and t (truncate)`, "skipped.operations", "none,t")
	f(`skipped.operations: "c,,t": must be none, or a list of the operations c (insert), u (update), d (delete) and t (truncate)`, "skipped.operations", "c,,t")
	f(`table.inclued.list: unknown property; did you mean table.include.list? Ignoring it, as Debezium does, would publish the data that it should filter out`, "table.inclued.list", "a")
	f(`column.exclude.lists: unknown property; did you mean column.exclude.list? Ignoring it, as Debezium does, would publish the data that it should filter out`, "column.exclude.lists", "a", "table.include.list", "b")
	f(`table.include.list: must not be set together with table.exclude.list`, "table.include.list", "a", "table.exclude.list", "b")
	f(`table.include.list: regular expression "(b": missing closing )`, "table.include.list", "a,(b")
	f(`value.converter: "com.example.Converter" is not supported: `+"cdcd does not run custom Java classes; use a built-in converter for JSON, Avro, Protobuf, strings or bytes (see formats.md)", "value.converter", "com.example.Converter")
	f(`database.password: ${env:CDCD_NOT_SET}: environment variable CDCD_NOT_SET is not set`, "database.password", "${env:CDCD_NOT_SET}")
	f(`database.password: ${…}: unknown provider; want env, file, directory, vault, secrets, configmaps, secretsmanager, secretManager, ssm or exec`, "database.password", "${other:a:b}")
	f(`database.hostname: want a host name or an address, or several separated by commas`, "database.hostname", "http://u:secret@h")
	f(`producer.override.sasl.login.class: is not supported: `+noSecurityOption, "producer.override.sasl.login.class", "secret")
}

func TestParse_ListsAllProblems(t *testing.T) {
	_, _, err := Parse(map[string]string{"database.port": "x", "header.converter": "a", "include.query": "maybe"})
	for _, name := range []string{
		"connector.class: is required", "database.hostname: is required", "database.user: is required",
		"database.server.id: is required", "topic.prefix: is required",
		"database.port: ", "header.converter: ", "include.query: ",
	} {
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%q is not in:\n%v", name, err)
		}
	}
}

func TestParse_Warns(t *testing.T) {
	f := func(want string, more ...string) {
		t.Helper()
		_, warnings, err := Parse(minimal(more...))
		if err != nil || len(warnings) != 1 || warnings[0].String() != want {
			t.Errorf("%q:\n got %v, %v\nwant %s", more, warnings, err, want)
		}
	}
	f("table.includ.list: unknown property, which has no effect; did you mean table.include.list?", "table.includ.list", "a", "table.include.list", "b")
	f("snapshot.mod: unknown property, which has no effect; did you mean snapshot.mode?", "snapshot.mod", "a")
	f("database.user: has leading or trailing whitespace, which is treated as part of the value", "database.user", "u ")
	f("something.else: unknown property, which has no effect", "something.else", "a")
	f("database.hostnmae: has no effect: unknown to cdcd and Debezium, and cdcd has no JDBC driver; did you mean database.hostname?", "database.hostnmae", "a")
	f("driver.useSSL: has no effect: cdcd has no JDBC driver", "driver.useSSL", "a")
	f(`errors.tolerance: "all" has no effect: cdcd skips rejected rows only if cdcd.dead.letter.topic is set; otherwise it stops and reports the position and table`, "errors.tolerance", "all")
	f("database.blacklist: is the old name of database.exclude.list and has no effect", "database.blacklist", "a", "database.exclude.list", "a")
	f("include.query: the published SQL statements contain all their values, including those hidden by column.exclude.list, column.mask.hash.MD5.with.salt.********, column.truncate.to.5.chars; set include.query=false to keep them out of the topics",
		"include.query", "true", "column.exclude.list", "a.b.c", "column.mask.hash.MD5.with.salt.x", "a.b.d", "column.truncate.to.5.chars", "a.b.e")
	f("database.history: is the old name of schema.history.internal and has no effect", "database.history", "x")
}

// TestParse_HidesSecrets: whatever is wrong, neither a password nor what a
// reference stands for is printed.
func TestParse_HidesSecrets(t *testing.T) {
	const hidden = "s3cret"
	t.Setenv("CDCD_SECRET", hidden)
	for name := range maps.Keys(newIndex().exact) {
		v, warnings, err := Parse(minimal(name, "${env:CDCD_SECRET}", "un.known", hidden))
		text := fmt.Sprint(warnings, err, v) + fmt.Sprintf("%+v %#v %q %s", v, v, v, v)
		if strings.Contains(text, hidden) {
			t.Errorf("%s: %s", name, text)
		}
	}
	_, warnings, err := Parse(minimal("producer.override.sasl.jaas.config", hidden, "database.ssl.keystore.password", hidden))
	if text := fmt.Sprint(warnings, err); strings.Contains(text, hidden) {
		t.Error(text)
	}
}

func TestValues(t *testing.T) {
	v, _, err := Parse(minimal(
		"database.port", " 3307", "connect.timeout.ms", "1500", "include.query", "TRUE", "converters", " a, b ,,",
		"decimal.handling.mode", "STRING", "table.include.list", "a.b", "database.password", " p ",
		"topic.creation.default.cleanup.policy", "compact"))
	if err != nil {
		t.Fatal(err)
	}
	f := func(got, want any) {
		t.Helper()
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	f(v.Int("database.port"), 3307)
	f(v.Int("max.queue.size"), 8192)
	f(v.Duration("connect.timeout.ms"), 1500*time.Millisecond)
	f(v.Bool("include.query"), true)
	f(v.Bool("tombstones.on.delete"), true)
	f(v.List("converters"), []string{"a", "b"})
	f(v.Choice("decimal.handling.mode"), "string")
	f(v.Choice("binary.handling.mode"), "bytes")
	f(v.Matcher("table.include.list").Match("A.B"), true)
	f(v.Matcher("table.exclude.list") == nil, true)
	f(v.Secret("database.password").Reveal(), " p ")
	f(v.Set("database.port"), true)
	f(v.Set("name"), false)
	f(v.Text("topic.delimiter"), ".")
	f(v.Under("topic.creation.default."), map[string]string{"cleanup.policy": "compact"})
}

func TestResolve(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "db.properties")
	if err := os.WriteFile(file, []byte("# comment\nuser = me\npassword=a=b:c\\\\d\nother: x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "pw"), []byte("from file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CDCD_X", "y")
	f := func(value, want, problem string) {
		t.Helper()
		got, hidden, err := References{}.resolve(value, readText)
		if problem != "" {
			if err == nil || !strings.Contains(err.Error(), problem) {
				t.Errorf("%s: error %v, want %s", value, err, problem)
			}
			return
		}
		if err != nil || got != want || hidden != (got != value) {
			t.Errorf("%s: got %q %v, %v", value, got, hidden, err)
		}
	}
	for name, text := range map[string]string{"marked": "\ufeffa = b\r\n", "wide": "\xff\xfea\x00=\x00b\x00\r\x00\n\x00"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		f("${file:"+dir+"/"+name+":a}", "b", "")
	}
	f("${file:"+dir+"/marked}", "a = b", "")
	f("${file:"+dir+"/wide}", "a=b", "")
	if key, err := ResolveKey("${file:" + dir + "/marked}"); key != "\ufeffa = b" || err != nil {
		t.Errorf("a key of %q, %v", key, err)
	}
	f("plain", "plain", "")
	f("$1.${routedByValue}", "$1.${routedByValue}", "")
	f("a${env:CDCD_X}b${env:CDCD_X}", "ayby", "")
	f("${file:"+dir+"/pw}", "from file", "")
	f("${file:"+file+":password}", `a=b:c\d`, "")
	f("${file:"+file+":user}", "me", "")
	f("${file:"+file+":other}", "x", "")
	f("${directory:"+dir+":pw}", "from file", "")
	f("${file:"+file+":none}", "", "has no key none")
	f("${file:"+dir+"/none}", "", "no such file")
	f("${directory:"+dir+":../pw}", "", "want ${directory:/path:name}")
	f("${env:CDCD_NOT_SET}", "", "variable CDCD_NOT_SET is not set")
}
