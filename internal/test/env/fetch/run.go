package fetch

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// runCommand runs a command in dir. An error includes the end of its output.
func runCommand(ctx context.Context, dir, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, outputTail(out))
	}
	return nil
}

// outputTail returns the last 2000 bytes.
func outputTail(b []byte) []byte { return b[max(0, len(b)-2000):] }
