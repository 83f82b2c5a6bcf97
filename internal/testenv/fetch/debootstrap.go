package fetch

import (
	"context"
	"fmt"
	"os"
	"strings"
)

// Debootstrap installs a minimal Debian system of a suite into dir, with at least one more
// package. It needs root.
func Debootstrap(ctx context.Context, dir, suite string, packages ...string) error {
	if err := requireCommands("debootstrap and util-linux", "debootstrap", "unshare"); err != nil {
		return err
	}
	if err := runCommand(ctx, dir, "unshare", "--mount", "true"); err != nil {
		return fmt.Errorf("%w: debootstrap needs root: %w", ErrUnavailable, err)
	}
	mirror, err := debianMirror(os.DirFS("/etc/apt"))
	if err != nil {
		return err
	}
	// With its own namespaces, an interrupted run leaves no mount and no process.
	return runCommand(ctx, dir, "unshare", "--mount", "--pid", "--kill-child", "debootstrap", "--variant=minbase",
		"--include="+strings.Join(packages, ","), suite, dir, mirror)
}
