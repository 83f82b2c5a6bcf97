package scenario

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/audit/oracle"
)

var settings = Settings{mysqltest.MySQL97, "-11:30", "FULL", oracle.Init, 3, true}

func TestParse_ReadsWhatIsSaved(t *testing.T) {
	want := Scenario{settings, oracle.Stop, [][]Step{nil, {Kill.With(), SQL.With("#;\nALTER TABLE t ADD\n\tround\n\nINT"), Expire.With("t", 2)}}}
	got, err := Parse("# a comment\n" + want.String())
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestParse_RejectsMistakes(t *testing.T) {
	header := Scenario{Settings: settings}.String()
	for _, text := range []string{"round", "settings format=init", header + "kill", header + "round\nDROP TABLE t"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}
