package fetch

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
)

// GoProgram compiles a program, given as package@version, into dir.
func GoProgram(ctx context.Context, dir, program string) error {
	return runCommand(ctx, "", "env", "GOBIN="+dir, "go", "install", "-ldflags=-s -w", program)
}

// GoModule downloads module@version without its dependencies, and returns its read-only directory.
func GoModule(ctx context.Context, module string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", module)
	cmd.Dir = os.TempDir() // outside this module, whose go.sum must not change
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go mod download %s: %w\n%s", module, err, out)
	}
	var result struct{ Dir string }
	err = json.Unmarshal(out, &result)
	return result.Dir, err
}
