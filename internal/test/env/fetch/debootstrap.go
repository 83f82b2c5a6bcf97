package fetch

import (
	"context"
	"fmt"
	"os"
	"strings"
)

// Debootstrap installs a minimal system of a Debian release into dir, plus the given packages.
// It needs root and at least one package.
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
	// Use separate mount and PID namespaces, so that an interrupted run leaves no mounts or
	// processes behind.
	return runCommand(ctx, dir, "unshare", "--mount", "--pid", "--kill-child", "debootstrap", "--variant=minbase",
		"--include="+strings.Join(packages, ","), suite, dir, mirror)
}
