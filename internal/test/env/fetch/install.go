package fetch

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
)

// Install installs packages on the machine, for programs that cannot run from the cache. Without
// root or apt-get it does nothing, and the later downloads report the missing prerequisites.
func Install(ctx context.Context, packages ...string) error {
	if len(packages) > 0 && os.Getuid() == 0 && requireCommands("", "apt-get") == nil {
		return aptInstall(ctx, nil, packages)
	}
	return nil
}

// InstallJava installs Java and Maven if either is missing. Unlike [Install], it uses sudo if
// necessary, because make test must work on a fresh machine. sudo may ask for a password.
func InstallJava(ctx context.Context) error {
	if requireCommands("", "java", "mvn") == nil {
		return nil
	}
	return installWithSudo(ctx, "default-jre-headless", "maven")
}

// InstallCommands is like [InstallJava], for commands that have the names of their packages. It
// fails if one is still missing.
func InstallCommands(ctx context.Context, names ...string) error {
	if requireCommands("", names...) == nil {
		return nil
	}
	if err := installWithSudo(ctx, names...); err != nil {
		return err
	}
	return requireCommands(strings.Join(names, " "), names...)
}

func installWithSudo(ctx context.Context, packages ...string) error {
	if os.Getuid() != 0 && requireCommands("", "sudo", "apt-get") == nil {
		return aptInstall(ctx, []string{"sudo"}, packages)
	}
	return Install(ctx, packages...)
}

// aptInstall runs apt-get, with prefix before each command.
func aptInstall(ctx context.Context, prefix, packages []string) error {
	Announce("%s", strings.Join(slices.Concat(prefix, []string{"apt-get", "install"}, packages), " "))
	apt := slices.Concat(prefix, []string{"env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-q"})
	for _, args := range [][]string{{"update"}, append([]string{"-y", "install", "--no-install-recommends"}, packages...)} {
		command := slices.Concat(apt, args)
		if err := runCommand(ctx, "", command[0], command[1:]...); err != nil {
			return fmt.Errorf("install %s: %w", strings.Join(packages, ", "), err)
		}
	}
	return nil
}
