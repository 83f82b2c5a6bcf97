package released

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"cdcd/internal/test/env/fetch"
)

// Release is the major and minor version of a release.
type Release string

// The releases that the current code must stay compatible with.
const (
	V01  Release = "0.1"
	V02  Release = "0.2"
	V03  Release = "0.3"
	V04  Release = "0.4"
	Last         = V04
)

// All returns the releases, oldest first.
func All() []Release { return []Release{V01, V02, V03, V04} }

func (r Release) commitHash() string {
	switch r {
	case V01:
		return "9cad730cda391aefccfa48367767625655d8157d"
	case V02:
		return "2dced347bacec364c03b68886323a4774f6180bc"
	case V03:
		return "79ba42c1b9cd08dfb5d6815be3b9aafc6259504e"
	case V04:
		return "48ab3fdd0081e52d51bedbf6d57f1519474ab8fb"
	}
	panic("unknown release " + string(r))
}

// Program returns the path of the release's binary. The error wraps [fetch.ErrUnavailable]
// if the git history of the checkout does not contain the release.
func (r Release) Program(ctx context.Context) (string, error) {
	return r.cachedFile(ctx, "", "cdcd", "go", "build", "-buildvcs=false", "-o", "{}", "./cmd/cdcd")
}

// Apidiff returns the command line that runs the apidiff tool. The caller appends the tool's
// arguments.
func Apidiff() []string {
	return []string{"go", "run", "golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f"}
}

// API returns the path of a file that lists the release's exported API, in apidiff's format.
// The error wraps [fetch.ErrUnavailable] if the git history does not contain the release.
func (r Release) API(ctx context.Context) (string, error) {
	return r.cachedFile(ctx, "-api", "names", append(Apidiff(), "-m", "-w", "{}", "cdcd")...)
}

// PackageAPI returns the path of a file that lists one package's exported API, in apidiff's
// format.
func (r Release) PackageAPI(ctx context.Context, path string) (string, error) {
	return r.cachedFile(ctx, "-api-"+strings.ReplaceAll(path, "/", "-"), "names", append(Apidiff(), "-w", "{}", path)...)
}

// cachedFile returns the path of a cached file. If the file is missing, cachedFile creates it
// by running the command in the release's source tree. In the command, {} stands for the output
// path. The suffix is appended to the name of the cache directory.
func (r Release) cachedFile(ctx context.Context, suffix, file string, command ...string) (string, error) {
	got, err := fetch.Item{
		Name: "cdcd-" + string(r) + suffix, Recipe: strings.Join(append(command, r.commitHash(), runtime.Version()), " "),
		Make: func(ctx context.Context, dir string) (string, error) {
			return r.commitHash()[:12], r.build(ctx, dir, filepath.Join(dir, file), command)
		},
	}.Get(ctx)
	return filepath.Join(got.Dir, file), err
}

func (r Release) build(ctx context.Context, dir, path string, command []string) error {
	source, archive := filepath.Join(dir, "source"), filepath.Join(dir, "source.tar")
	if err := os.Mkdir(source, 0o755); err != nil {
		return err
	}
	if err := r.extractSource(ctx, archive, source); err != nil {
		return fmt.Errorf("%w: the git history of release %s: %w", fetch.ErrUnavailable, r, err)
	}
	args := strings.Split(strings.ReplaceAll(strings.Join(command, "\n"), "{}", path), "\n")
	if err := runCommand(ctx, source, args...); err != nil {
		return fmt.Errorf("build %s of release %s: %w", filepath.Base(path), r, err)
	}
	return errors.Join(os.RemoveAll(source), os.Remove(archive))
}

// extractSource extracts the release's files from git into a directory, by way of a tar
// archive.
func (r Release) extractSource(ctx context.Context, archive, source string) error {
	top, err := exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		return err
	}
	if err := runCommand(ctx, strings.TrimSpace(string(top)), "git", "archive", "--output", archive, r.commitHash()); err != nil {
		return err
	}
	return runCommand(ctx, source, "tar", "-xf", archive)
}

func runCommand(ctx context.Context, dir string, args ...string) error {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", args[0], err, out)
	}
	return nil
}
