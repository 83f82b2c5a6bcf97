package daemon

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"cdcd/internal/archive"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
)

func TestExamineArchive_DirectoryMustBeShared(t *testing.T) {
	_, s, _ := startNode(t, singleYAML(t, t.TempDir()), nil)
	s.Config.Cluster.Peers = map[string]string{"n1": s.Config.Cluster.Listen, "down": daemontest.Address(t)}
	dir := t.TempDir()
	examine := func(nodeDir string) (report string, fatal bool) {
		t.Setenv("ARCHIVE", nodeDir)
		r := s.examineArchive(t.Context(), &archive.Config{Store: objectstore.Config{URL: "file://" + dir}, UnresolvedURL: "file://${env:ARCHIVE}", Prefix: "a/"})
		for _, f := range r.Found {
			fatal = fatal || f.Fatal
		}
		return fmt.Sprint(r), fatal
	}
	wait.Until(t, "the node responds", func() bool { report, _ := examine(dir); return !strings.Contains(report, "verify that node n1") })
	if report, fatal := examine(dir); fatal || !strings.Contains(report, "node n1 shares") || !strings.Contains(report, "cannot verify that node down") {
		t.Errorf("shared directory: %s", report)
	}
	for _, other := range []string{t.TempDir(), "/missing/hunter2"} {
		if report, fatal := examine(other); !fatal || !strings.Contains(report, "node n1 does not share") || strings.Contains(report, other) {
			t.Errorf("%s: %s", other, report)
		}
	}
	// A file in place of the segments' directory also stops root from writing.
	if err := os.WriteFile(dir+"/a", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if report, fatal := examine(dir); !fatal || !strings.Contains(report, "node n1 cannot write") {
		t.Errorf("unwritable directory: %s", report)
	}
	if err := os.Remove(dir + "/a"); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the check left %v: %v", left, err)
	}
}
