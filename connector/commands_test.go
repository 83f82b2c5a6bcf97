package connector

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/signal"
	"cdcd/internal/problem"
	"cdcd/sink/target"
)

// TestSuggestedCommands_SurviveShell checks that a shell passes each name as one unchanged argument.
func TestSuggestedCommands_SurviveShell(t *testing.T) {
	const connector, table, group = "my shop's", "m.price$usd$(echo x)", "bin log.000001:4"
	for command, names := range map[string][]string{
		problem.SetSchema(table, group).For(connector): {connector, table, group},
		target.ResetCommand(connector, "now"):          {connector},
		signal.SnapshotCommand(connector, table):       {connector, `{"data-collections":["` + table + `"]}`},
	} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", `cdcd() { printf '%s\n' "$@"; }; `+command).Output()
		for _, name := range names {
			if !slices.Contains(strings.Split(string(out), "\n"), name) {
				t.Errorf("%s: the argument %q is missing from %q (%v)", command, name, out, err)
			}
		}
	}
}
