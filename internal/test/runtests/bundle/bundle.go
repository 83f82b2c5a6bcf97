// Package bundle links the tests of many packages into one binary. go test links a binary for each
// package, which takes longer than most unit tests run.
//
// A build overlay holds an importable copy of each package together with its test files, and a
// main test package that forwards to the copies. Each package still runs in its own process and
// directory. However, every process initializes the variables of all bundled packages.
package bundle

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// packageEnv is the environment variable that selects the package to test. Unlike a flag, it also
// reaches a process that a test starts from its own binary.
const packageEnv = "CDCD_TEST_PACKAGE"

// Binary is a test binary for several packages. The zero value contains none.
type Binary struct {
	path, test2json string
	members         map[string]member // by import path
}

// Build links the tests of the packages into a binary in dir. It omits the packages that need a
// binary of their own.
func Build(ctx context.Context, dir string, importPaths []string) (Binary, error) {
	members, err := loadMembers(ctx, dir, importPaths)
	if err != nil || len(members) == 0 {
		return Binary{}, err
	}
	b := Binary{path: filepath.Join(dir, "bundle.test"), members: map[string]member{}}
	for _, m := range members {
		b.members[m.ImportPath] = m
	}
	overlayFile, err := newOverlay(members).write(members[0].Module.Dir, dir)
	if err != nil {
		return Binary{}, err
	}
	if _, err := runGo(ctx, dir, "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlayFile, "-o", b.path, mainPackage); err != nil {
		return Binary{}, err
	}
	if b.test2json, err = runGo(ctx, dir, "tool", "-n", "test2json"); err != nil {
		return Binary{}, err
	}
	return b, nil
}

// Contains reports whether the binary has the tests of a package.
func (b Binary) Contains(importPath string) bool {
	_, ok := b.members[importPath]
	return ok
}

// Command returns a command that runs all tests of a package, with the output of go test -json.
func (b Binary) Command(ctx context.Context, importPath string, env, flags []string) *exec.Cmd {
	m := b.members[importPath]
	args := []string{
		"-t", "-p", importPath, b.path, "-test.v=test2json", "-test.paniconexit0",
		"-test.run=^(" + strings.Join(m.testNames(), "|") + ")$",
	}
	cmd := exec.CommandContext(ctx, b.test2json, append(args, flags...)...)
	cmd.Dir, cmd.Env = m.Dir, slices.Concat(env, []string{"PWD=" + m.Dir, packageEnv + "=" + importPath})
	return cmd
}

// runGo runs the go command with its temporary files in dir, and returns its output.
func runGo(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env, cmd.Stderr = append([]string{"GOGC=400", "GOTMPDIR=" + dir}, os.Environ()...), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w", args[0], err)
	}
	return strings.TrimSpace(string(out)), nil
}
