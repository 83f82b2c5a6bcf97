package daemon

import (
	"path/filepath"
	"testing"

	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// TestUnresolved_IsReported checks which failures make the leader try another node.
func TestUnresolved_IsReported(t *testing.T) {
	t.Parallel()
	d, _, _ := startNode(t, singleYAML(t, t.TempDir()), nil)
	want := map[string]bool{"variable": true, "file": true, "sink": true, "invalid": false}
	for name, props := range map[string]property.Map{
		"variable": {"database.password": "${env:CDCD_TEST_UNSET}"},
		"file":     {"database.password": "${file:" + filepath.Join(t.TempDir(), "missing") + "}"},
		"sink":     {sinkTypeProperty: pulsarType},
		"invalid":  {"database.port": "0"},
	} {
		config, err := sealConfig(d.runner.key, name, shopWith(props))
		if err == nil {
			err = d.node.Apply(t.Context(), offsets.PutConnector{Connector: name, Config: config})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	// Reports is not safe for concurrent use, so the test has a runner of its own.
	r := &runner{starter: d.runner.starter, loads: map[string]*loadAverage{}}
	for name, unresolved := range want {
		var report cluster.Report
		await(t, name+" has failed", func() bool { report = r.Reports()[name]; return report.Phase == "failed" })
		if report.Unresolved != unresolved {
			t.Errorf("%s: %+v", name, report)
		}
	}
}
