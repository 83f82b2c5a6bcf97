package verifytest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
)

func TestMarks_TopicOfTwoConnectors(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{version: mysqltest.MariaDB1011})
	f.createTables("rounded", "truncated", "own")
	name := f.addConnector("a", nil)
	other := f.addConnector("b", map[string]string{
		"table.exclude.list": f.db + ".own", "transforms": "r", "transforms.r.type": "org.apache.kafka.connect.transforms.RegexRouter",
		"transforms.r.regex": `.*\.(rounded|truncated)`, "transforms.r.replacement": f.topic(name, "$1"),
	})
	f.start()
	for _, connector := range f.names {
		f.Until(time.Minute, connector+" lists its topics", func() bool {
			_, body := f.Get("/connectors/" + connector + "/topics")
			return strings.Contains(body, f.topic(name, "rounded")) && strings.Contains(body, f.topic(name, "truncated"))
		})
	}
	f.exec("ALTER TABLE rounded MODIFY price DECIMAL(5,1)", "TRUNCATE truncated", "TRUNCATE own")
	f.AwaitMarks(other, "rounded values", "truncated removed")
	f.AwaitMarks(name, "rounded values", "truncated removed", "own removed")

	r := recovery{fixture: f, name: name}
	wantFixes := func(connector string, fixes map[string]string) {
		t.Helper()
		_, summary := r.run([]string{"cdcd", "status"})
		for _, out := range []string{r.mustRun("cdcd marks list " + connector), summary} {
			for label, fix := range fixes {
				if !strings.Contains(out, label+" cdcd "+fix+" "+connector) {
					t.Fatalf("the output lacks %q with %q: %s", label, fix, out)
				}
			}
		}
	}
	wantFixes(other, map[string]string{name + "/topics/reset). Use a snapshot:": "snapshot"})
	wantFixes(name, map[string]string{
		"Repair it:": "verify", "Use a snapshot:": "snapshot", "dismiss the mark:": "marks dismiss",
	})

	refusal := "connector " + other + " also writes to topic " + f.topic(name, "truncated")
	for _, flags := range [][]string{nil, {"--repair", "--yes"}} {
		c := f.command(append(flags, name, f.db+".truncated", "--marked")...).wait().wantCode(1)
		c.wantOutput("cannot repair every key", "remains: "+refusal, "cdcd marks dismiss")
		if strings.Contains(c.output(), "--repair") {
			t.Errorf("the output advises a repair: %s", c.output())
		}
		if strings.Contains(c.output(), "will reread") || strings.Contains(c.output(), "rejected the request") {
			t.Errorf("the command started a repair that the mark refuses: %s", c.output())
		}
	}

	r.mustRun("cdcd connectors pause " + other)
	if code, body := f.Do(http.MethodPut, "/connectors/"+other+"/topics/reset"); code >= http.StatusBadRequest {
		t.Fatal(body)
	}
	for _, m := range f.AwaitMarks(name, "rounded values", "truncated removed", "own removed").Marks {
		if !strings.HasSuffix(m.Fix, "--marked --repair") {
			t.Errorf("after the reset: %+v", m)
		}
	}
	f.verify(name, f.db+".truncated", "--marked", "--repair", "--yes").want(0)
}
