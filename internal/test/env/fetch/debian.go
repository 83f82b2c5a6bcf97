package fetch

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// keyring holds the keys that Debian's archive is signed with.
const keyring = "/usr/share/keyrings/debian-archive-keyring.gpg"

// Debian unpacks packages from a Debian suite into dir, with all dependencies including the C
// library, and returns the version of the first package. It neither uses nor changes installed
// packages, and does not need root.
func Debian(ctx context.Context, dir, suite string, packages ...string) (string, error) {
	if err := requireCommands("apt and dpkg", "apt-get", "dpkg"); err != nil {
		return "", err
	}
	if _, err := os.Stat(keyring); err != nil {
		return "", fmt.Errorf("%w: no %s (install debian-archive-keyring)", ErrUnavailable, keyring)
	}
	mirror, err := debianMirror(os.DirFS("/etc/apt"))
	if err != nil {
		return "", err
	}
	state, err := newAptState(dir, mirror, suite)
	if err != nil {
		return "", err
	}
	if err := state.downloadPackages(ctx, packages); err != nil {
		return "", err
	}
	version, err := state.unpackPackages(ctx, dir, packages[0])
	if err != nil {
		return "", err
	}
	return version, os.RemoveAll(state.dir)
}

// aptState is a private state directory for apt.
type aptState struct{ dir string }

func newAptState(parent, mirror, suite string) (aptState, error) {
	s := aptState{dir: filepath.Join(parent, "apt")}
	for _, sub := range []string{"lists/partial", "cache/archives/partial"} {
		if err := os.MkdirAll(filepath.Join(s.dir, sub), 0o755); err != nil {
			return s, err
		}
	}
	if err := os.WriteFile(filepath.Join(s.dir, "status"), nil, 0o644); err != nil {
		return s, err
	}
	source := fmt.Sprintf("deb [signed-by=%s] %s %s main\n", keyring, mirror, suite)
	return s, os.WriteFile(filepath.Join(s.dir, "sources.list"), []byte(source), 0o644)
}

func (s aptState) downloadPackages(ctx context.Context, packages []string) error {
	if err := s.runApt(ctx, "update"); err != nil {
		return err
	}
	return s.runApt(ctx, append([]string{"-y", "-d", "install", "--no-install-recommends"}, packages...)...)
}

func (s aptState) runApt(ctx context.Context, args ...string) error {
	return runCommand(ctx, s.dir, "apt-get", append([]string{
		"-q",
		"-o", "Dir::Etc::sourcelist=" + filepath.Join(s.dir, "sources.list"),
		"-o", "Dir::Etc::sourceparts=-",
		"-o", "Dir::State::Lists=" + filepath.Join(s.dir, "lists"),
		"-o", "Dir::State::status=" + filepath.Join(s.dir, "status"),
		"-o", "Dir::Cache=" + filepath.Join(s.dir, "cache"),
		// Container images set these to save space, so that apt compresses the index and parses it twice.
		"-o", "Dir::Cache::pkgcache=pkgcache.bin",
		"-o", "Acquire::GzipIndexes=false",
		"-o", "Acquire::Languages=none",
		"-o", "Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false",
		"-o", "Acquire::Retries=3",
		// When run as root, apt would otherwise switch to an unprivileged user, which may not
		// have access to the download directory.
		"-o", "APT::Sandbox::User=root",
	}, args...)...)
}

// unpackPackages unpacks all downloaded packages into dir and returns the version of the named
// package.
func (s aptState) unpackPackages(ctx context.Context, dir, name string) (version string, err error) {
	debs, err := filepath.Glob(filepath.Join(s.dir, "cache", "archives", "*.deb"))
	if err != nil {
		return "", err
	}
	for _, deb := range debs {
		if err := runCommand(ctx, s.dir, "dpkg", "-x", deb, dir); err != nil {
			return "", err
		}
		if rest, ok := strings.CutPrefix(filepath.Base(deb), name+"_"); ok {
			version, _, _ = strings.Cut(rest, "_")
		}
	}
	if version == "" {
		return "", fmt.Errorf("apt downloaded %d packages but not %s", len(debs), name)
	}
	return url.PathUnescape(version)
}
