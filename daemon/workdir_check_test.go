package daemon

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/schema"
)

func TestWorkDir_KeyOverridesEnvironment(t *testing.T) {
	for _, test := range []struct{ key, variable, want string }{{"", "", "/data/verify"}, {"", "/env", "/env"}, {"/key", "/env", "/key"}} {
		t.Setenv("CDCD_VERIFY_DIRECTORY", test.variable)
		var c Config
		c.Node.Data, c.Verify.Directory = "/data", test.key
		if got, _ := c.workDir(); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

func TestExamineWorkDir_LeavesNothing(t *testing.T) {
	var c Config
	parent := t.TempDir()
	c.Node.Data = filepath.Join(parent, "data")
	for _, f := range c.examineWorkDir(tableSize{}).Found {
		if !strings.Contains(f.Text, "tmpfs") {
			t.Errorf("missing directory: %+v", f)
		}
	}
	if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
		t.Fatalf("the check left %v: %v", left, err)
	}
	if err := os.WriteFile(c.Node.Data, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if found := c.examineWorkDir(tableSize{}).Found; len(found) != 1 || !found[0].Fatal || !strings.Contains(found[0].Text, "not a directory") {
		t.Errorf("a file in place of the parent: %+v", found)
	}
}

func TestExamineWorkDir_RootChecksOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can change a directory's owner")
	}
	var c Config
	parent := t.TempDir()
	c.Node.Data, c.Verify.Directory = t.TempDir(), filepath.Join(parent, "verify")
	if err := errors.Join(os.Chown(c.Node.Data, 65532, 65532), os.Chmod(parent, 0o755)); err != nil {
		t.Fatal(err)
	}
	findFix := func() (fix string) {
		for _, f := range c.examineWorkDir(tableSize{}).Found {
			fix += f.Fix
		}
		return fix
	}
	fix := findFix()
	if out, err := exec.Command("sh", "-c", fix).CombinedOutput(); fix == "" || err != nil || findFix() != "" {
		t.Errorf("the fix %q does not make the directory writable: %v, %s", fix, err, out)
	}
}

func TestReviewWorkSpace(t *testing.T) {
	for _, test := range []struct {
		free, rows int64
		inMemory   bool
		want       string
	}{
		{free: 316e6, rows: 1e6},
		{free: 256e6, want: "true /w has 256 MB free"},
		{free: 315e6, rows: 1e6, want: "false verifying table shop.orders needs about 60 MB, but only 59 MB"},
		{free: 1e12, rows: 16_666_667, want: "false verifying table shop.orders needs about 1001 MB, but verify.megabytes is 1000"},
		{free: 1e12, inMemory: true, want: "false /w is on a tmpfs"},
	} {
		var got string
		for _, f := range reviewWorkSpace("/w", test.free, 1e9, test.inMemory, tableSize{schema.ID{Database: "shop", Name: "orders"}, test.rows}) {
			got += fmt.Sprintf("%t %s", f.Fatal, f.Text)
		}
		if !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
