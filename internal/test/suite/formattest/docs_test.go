package formattest

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"cdcd/internal/test/env/pythontest"
)

// documented: the connector, the row and the reader that docs/reference/formats.md has for Avro work,
// with other servers than those of docker-compose.yml.
func (r *rig) documented(t *testing.T) {
	t.Helper()
	python := pythontest.Interpreter(t)
	page, compose := file(t, "docs/reference/formats.md"), file(t, "docker-compose.yml")
	reader := regexp.MustCompile("(?s)```python\n(.*?)```").FindStringSubmatch(page)
	insert := regexp.MustCompile(`mysql -uroot -proot shop -e "(.*)"`).FindStringSubmatch(page)
	if reader == nil || insert == nil {
		t.Fatal("docs/reference/formats.md has no reader, or no row")
	}
	var c struct {
		Name   string
		Config map[string]string
	}
	if err := json.Unmarshal([]byte(file(t, "deploy/avro.d/shop-avro.json")), &c); err != nil {
		t.Fatal(err)
	}
	props, here := c.Config, r.connector("", "")
	for _, name := range []string{"database.hostname", "database.port"} {
		props[name] = here[name]
	}
	const registry = "http://registry:8081"
	mentions(t, compose, "  registry:\n", "  mysql:\n", "  kafka:\n", "SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8081", "${CONNECTORS:-./deploy/connectors.d}")
	for name, value := range props {
		props[name] = strings.Replace(value, registry, r.registry.URL(), 1)
	}
	r.mysql.Exec(t, file(t, "deploy/mysql/init.sql"))
	r.start(t, map[string]map[string]string{c.Name: props})
	r.mysql.Exec(t, "USE shop; "+insert[1])
	topic := regexp.MustCompile(`--topic (\S+) --from-beginning\n`).FindStringSubmatch(page)[1]
	script := strings.NewReplacer(registry, r.registry.URL(), "kafka.example:9092", r.kafka.Bootstrap(), "cdc.shop.orders", topic).Replace(reader[1])

	cmd := exec.CommandContext(t.Context(), python, "-u", "-c", script)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	_ = cmd.Process.Kill()
	_ = cmd.Wait() // it was killed
	if err != nil {
		t.Fatal(err)
	}
	mentions(t, line, "{'id': 1}", "'customer': 'Ada'", "'amount': Decimal('12.50')")
}

// file is one of the repository.
func file(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../../../" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
