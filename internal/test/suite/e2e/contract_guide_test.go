package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/lint/docs"
)

// newGuideShell returns a function that runs a script in the daemon's directory, checks its exit
// code and returns its output. The MySQL clients log in to server.
func newGuideShell(t *testing.T, d *daemontest.Daemon, server *mysqltest.Server) func(code int, script string) string {
	t.Helper()
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	functions := fmt.Sprintf("cdcd() { %q \"$@\"; }\n", binary)
	for _, client := range []string{"mysql", "mysqldump"} {
		functions += fmt.Sprintf("%s() { MYSQL_PWD=%q '%s' \"$@\"; }\n", client, server.Password, strings.Join(server.ClientCommand(t, client), "' '"))
	}
	return func(code int, script string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, "sh", "-ec", functions+script)
		cmd.Dir, cmd.WaitDelay = d.Dir, time.Second
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != code {
			t.Fatalf("%s\n%s\ngot %v, want exit code %d", script, out, err, code)
		}
		return string(out)
	}
}

// TestContractGuide runs every block of docs/guides/contracts.md.
func TestContractGuide(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../../docs/guides/contracts.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := map[string]string{} // scripts by section, and other blocks by language
	for _, b := range docs.Parse(page).Blocks {
		if b.Language == "sh" {
			blocks[b.Section] += b.Text
		} else {
			blocks[b.Language] += b.Text
		}
	}
	publish, check := blocks["publish-a-table"], blocks["check-migrations-in-ci"]
	if commands, err := docs.Commands(publish + check); err != nil || len(commands) > 10 || len(blocks) != 8 {
		t.Fatalf("%d commands up to the check, and %d kinds of blocks: %v", len(commands), len(blocks), err)
	}

	server, kafka := mysqltest.Start(t, mysqltest.MySQL97), kafkatest.Start(t, kafkatest.Config{})
	d := daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap()})
	d.Write("cdcd.yaml", strings.Replace(d.Read("cdcd.yaml"), "./connectors.d", "{directory: connectors.d, formats: all, watch: true}", 1))
	sh := newGuideShell(t, d, server)
	url := fmt.Sprintf("mysql://%s:%s@%s", server.User, server.Password, server.Addr())
	sh(0, "mysql <<'EOF'\n"+blocks["sql"]+"EOF\ncdcd init --mysql "+url+"/shop")
	d.Start()
	d.Ready()
	await := func(topic, data string) {
		t.Helper()
		tail := kafka.Tail(topic)
		d.Until(20*time.Second, data+" is published to "+topic, func() bool {
			records, _ := tail.Next(t.Context()) // the topic may not exist yet
			return slices.ContainsFunc(records, func(r kafkatest.Record) bool { return strings.Contains(string(r.Value), data) })
		})
	}

	await("cdc.shop.orders", `"op":"r"`)
	sh(0, publish)
	if got := sh(0, "grep -v '^#' contracts/orders.v1.yaml"); got != blocks["yaml"] {
		t.Errorf("got the contract:\n%swant:\n%s", got, blocks["yaml"])
	}
	_, sample, _ := strings.Cut(strings.TrimSpace(blocks["json"]), `"data"`)
	await("shop.orders.v1", `"data"`+sample)
	schema := jsonschema.NewCompiler().MustCompile(filepath.Join(d.Dir, "orders.schema.json"))
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(kafka.Consume(t, "shop.orders.v1")[0].Value))
	if err := errors.Join(err, schema.Validate(value)); err != nil {
		t.Error(err)
	}
	const again = "cdcd contract check migrations --database shop"
	fromServer := " --connector connectors.d --mysql " + url
	check = strings.Replace(check, "> schema.sql", "> schema.sql 2> /dev/null", 1) // mysqldump warns about GTIDs
	for _, script := range []string{check, again, again + fromServer} {
		if got := sh(1, script); !strings.HasPrefix(got, blocks["text"]) {
			t.Errorf("%s\ngot:\n%swant:\n%s", script, got, blocks["text"])
		}
	}
	server.Exec(t, "CREATE VIEW shop.recent AS SELECT id FROM shop.orders")
	sh(0, "echo 'DELETE FROM recent' | cdcd contract check - --database shop"+fromServer)

	sh(0, blocks["rename-a-column"])
	server.Exec(t, "INSERT INTO shop.orders (id, item, total) VALUES (2, 'teapot', 5)")
	await("shop.orders.v1", `{"id":2,"item":"teapot","amount":"5.00"`)

	sh(0, blocks["publish-a-new-version"])
	await("shop.orders.v2", `{"id":1,"item":"teapot","total":"19.90"`)
	server.Exec(t, "INSERT INTO shop.orders (id, item, total) VALUES (3, 'teapot', 5)")
	await("shop.orders.v1", `{"id":3,"item":"teapot","amount":`)
	await("shop.orders.v2", `{"id":3,"item":"teapot","total":`)
}
