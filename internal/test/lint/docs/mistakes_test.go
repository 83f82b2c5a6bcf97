package docs

import (
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

func TestChecks_FindMistakes(t *testing.T) {
	t.Parallel()
	page := func(source, want string) {
		t.Helper()
		if err := (checker{t}).page("README.md", source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want an error with %q", source, err, want)
		}
	}
	block := func(language, text, want string) {
		t.Helper()
		page("```"+language+"\n"+text+"\n```\n", want)
	}
	page("[a](docs/gone.md)", "no file")
	page("text\n\n[a](#gone)", "README.md:3: README.md has no heading")
	page("| a |\n|---|\n\n| b |", "not in a table")
	page("| a |\n|---|\n| `cdcd gone` |", "README.md:3: cdcd")
	page("`cdcd cluster gone`", "unknown subcommand")
	page("`cdcd status [--gone]`", "unknown flag")
	page("`sink/gone`", "has no sink/gone")
	page("`gone.go`", "has no gone.go")
	page("`TestGone`", "no test")
	page("`PUT /connectors`", "has no PUT")
	page("`snapshot.mode=gone`", "want")
	page("1. step\n\n   ```sh\n   make gone\n   ```", "no target")

	block("cobol", "STOP RUN.", "nothing checks")
	block("", "cdcd run", "name its language")
	block("text", `{"a": 1}`, "name its language")
	block("sh", "gone", "nothing checks")
	block("sh", "echo 'a", "quote")
	block("sh", "openssl rand -gone", "exit status")
	block("sh", "cdcd connectors stop", "CONNECTOR is missing")
	block("sh", "cdcd run --config a b", "extra argument")
	block("sh", "cdcd offsets reset shop", "--to is missing")
	block("sh", "cdcd tail --mysql mysql://a@db.example:3306 --tables a.b --transform Gone", "did not connect")
	block("sh", "make test NEVER_READ=1", "reads NEVER_READ")
	block("sh", "go test ./sink/kafka -run TestGone", "no test")
	block("sh", "go test ./gone", "has no gone")
	block("sh", "docker compose exec gone sh", "no such service")
	block("sh", "curl 'localhost:8083/connectors?gone=1'", "no parameter")
	block("sh", "curl localhost:8083/connectors -d @a", "Content-Type")
	block("sh", "cat > a.json <<'EOF'\n{\"name\": \"a\", \"config\": {}}\nEOF", "cdcd check")
	block("json", `{"a": }`, "invalid JSON")
	block("json", `"table.inclued.list": "a.b"`, "table.inclued.list")
	block("json", `{"type": "execute-snapshot", "data": {"data-collections": 1}}`, "data-collections")
	block("jsonl", "{}\n{", "invalid JSON")
	block("yaml", "config: {snapshot.mode: gone}", "snapshot.mode")
	block("yaml", "http: {gone: 1}", "unknown field")
	block("yaml", "kafka: {bootstrap.servers: kafka.example:9092, acks: 0}", "kafka.acks")
	block("yaml", "groups: [cdcd_gone]", "no metric")
	block("sql", "GRANT SELECT TO", "near")
	block("go", "a := (", "expected")
	block("proto", "message A {", "syntax error")
	block("xml", "<a>", "syntax error")
	block("properties", "a b", "name=value")
	block("properties", "snapshot.mode=gone", "cdcd check")
	if !daemontest.Everything() { // the rest needs tools that may be missing
		return
	}
	block("sh", "kafka-console-consumer.sh --gone", "no option")
	block("sh", "jq -r gone", "compile error")
	block("java", "int a = ;", "illegal start")
	block("python", "def a(:", "SyntaxError")
	block("ruby", "a = (", "syntax error")
	block("php", "a = ;", "syntax error")
	block("yaml", "groups: [{name: a, rules: [{alert: A, expr: 'up >'}]}]", "parse error")
	block("sql", "CREATE TABLE a WITH ('connector' = )", "ParseException")
}
