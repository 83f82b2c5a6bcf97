// Command jslint runs eslint on all JavaScript, and type-checks the script of the status page.
// Run it in the repository's root. It needs npm; package browsertest pins the tools.
package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"cdcd/internal/test/env/browsertest"
)

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "jslint:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	modules, err := browsertest.FetchModules(ctx)
	if err != nil {
		return err
	}
	for _, args := range [][]string{
		{"eslint", "--config", "internal/tools/jslint/eslint.config.cjs", "--max-warnings", "0", "."},
		{"tsc", "--project", "internal/tools/jslint"},
	} {
		cmd := exec.CommandContext(ctx, filepath.Join(modules, ".bin", args[0]), args[1:]...)
		cmd.Env = append(os.Environ(), "NODE_PATH="+modules)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
	}
	return nil
}
