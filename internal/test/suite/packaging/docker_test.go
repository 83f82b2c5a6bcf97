package packaging

import (
	"slices"
	"strings"
	"testing"
)

// .dockerignore lists what the image is built from, so a new top-level package needs a line.
func TestDockerignore_AllowsEveryLinkedPackage(t *testing.T) {
	lines := strings.Split(read(t, checkout, ".dockerignore"), "\n")
	for name := range strings.FieldsSeq(run(t, checkout, "go", "list", "-deps", "./cmd/cdcd")) {
		path, ours := strings.CutPrefix(name, "cdcd/")
		if top, _, _ := strings.Cut(path, "/"); ours && !slices.Contains(lines, "!"+top) {
			t.Errorf("docker build would miss %s: add the line !%s to .dockerignore", name, top)
		}
	}
}
