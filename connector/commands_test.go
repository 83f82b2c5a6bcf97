package connector

import (
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/signal"
	"cdcd/sink/target"
)

// TestSuggestedCommands_SurviveShell checks that a shell passes each name as one unchanged argument.
func TestSuggestedCommands_SurviveShell(t *testing.T) {
	const connector, table, group = "my shop's", "m.price$usd$(echo x)", "bin log.000001:4"
	for command, names := range map[string][]string{
		schemaSetCommand(connector, table, group): {connector, table, group},
		target.ResetCommand(connector, "now"):     {connector},
		signal.SnapshotCommand(connector, table):  {connector, `{"data-collections":["` + table + `"]}`},
	} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+command).Output()
		for _, name := range names {
			if !slices.Contains(strings.Split(string(out), "\n"), name) {
				t.Errorf("%s: the argument %q is missing from %q (%v)", command, name, out, err)
			}
		}
	}
}

func TestAdviceError_AddsStopAndResume(t *testing.T) {
	for advice, want := range map[string]bool{"cdcd offsets reset NAME --to now": true, "cdcd schema set NAME --table d.t": true, "cdcd verify NAME --repair": false} {
		got := adviceError{errors.New(advice), "my shop"}.Error()
		if strings.Contains(got, "cdcd connectors stop 'my shop'") != want || strings.Contains(got, "cdcd connectors resume 'my shop'") != want {
			t.Errorf("%s: got %s", advice, got)
		}
	}
}

func TestCompleteCommands_OrdersOnlyManualSteps(t *testing.T) {
	const order = "cdcd connectors stop shop, the offsets reset, cdcd connectors resume shop, the repair"
	if got := completeCommands(ErrOtherServer.Error(), "shop"); !strings.HasSuffix(got, order) {
		t.Errorf("manual recovery: got %s", got)
	}
	if got := completeCommands(ErrOtherServer.Error()+". "+startsOverNotice, "shop"); strings.Contains(got, "connectors stop") {
		t.Errorf("automatic recovery: got %s", got)
	}
}
