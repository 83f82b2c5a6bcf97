package formattest

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// terminal: what formats write can be read on a terminal, also where a consumer needs a
// schema registry.
func (r *rig) terminal(t *testing.T) {
	t.Helper()
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	db := r.mysql.Database(t)
	r.mysql.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, d DECIMAL(5,2), a VARCHAR(9))", "INSERT INTO "+db+".t VALUES (7, 1.50, 'ä')")
	for format, want := range map[string]string{
		"avro": `"key":{"id":7},"value":{"before":null,"after":{"id":7,"d":1.50,"a":"ä"}`,
		"avro connect.meta.data=false --registry " + r.registry.URL(): `"after":{"id":7,"d":1.50,"a":"ä"}`,
		"string":                   `"key":"Struct{id=7}"`,
		"json schemas.enable=true": `"key":{"schema":{"type":"struct"`,
		"cloudevents":              `"specversion":"1.0"`,
	} {
		format, registry, _ := strings.Cut(format, " --registry ")
		args := []string{
			"tail", "--mysql", fmt.Sprintf("mysql://%s:%s@%s:%d", r.mysql.User, r.mysql.Password, r.mysql.Host, r.mysql.Port),
			"--tables", db + ".t", "--snapshot", "--max", "1", "--format", format,
		}
		if registry != "" {
			args = append(args, "--registry", registry)
		}
		mentions(t, string(run(t, exec.CommandContext(t.Context(), binary, args...))), want)
	}
}
