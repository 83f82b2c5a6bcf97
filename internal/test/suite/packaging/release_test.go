package packaging

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
)

// ordinaryBuild and unusualBuild clone the repository $1 and write a release to $2.
const (
	ordinaryBuild = `
git clone --quiet "$1" cdcd
make -C cdcd release DIST="$2"
`
	unusualBuild = `
umask 077
git clone --quiet "$1" 'another directory'
mkdir -m 2770 tmp
{ cat "$(go env GOENV)" || true; printf '\nGOARM64=v9.0\nGOEXPERIMENT=nogreenteagc\n'; } >go.env
export GOENV="$PWD/go.env" TMPDIR="$PWD/tmp" TZ=XYZ-13:45 LC_ALL=C.UTF-8 USER=other LOGNAME=other \
  GOFLAGS='-ldflags=-s -buildvcs=false' GOOS=windows GOARCH=386 GOAMD64=v3 GOMAXPROCS=3 \
  CGO_ENABLED=1 CGO_CFLAGS=-O0 CC=false GZIP=--rsyncable TAR_OPTIONS=--blocking-factor=7 GOCACHE="$PWD/cache"
make -C 'another directory' release DIST="$2"
`
)

func TestRelease(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("compiles cdcd for four platforms: make test-all")
	}
	repository, err := filepath.Abs(checkout)
	if err != nil {
		t.Fatal(err)
	}
	dist := t.TempDir()
	runWithin(t, time.Hour, t.TempDir(), "sh", "-ec", ordinaryBuild, "sh", repository, dist)
	run(t, dist, "sha256sum", "--check", "SHA256SUMS")
	if files, _ := os.ReadDir(dist); strings.Count(read(t, dist, "SHA256SUMS"), "\n") != len(files)-1 {
		t.Errorf("SHA256SUMS does not list all of %v", files)
	}
	for platform := range strings.FieldsSeq(cmp.Or(os.Getenv("PLATFORMS"), "linux/amd64 linux/arm64 darwin/amd64 darwin/arm64")) {
		goos, goarch, _ := strings.Cut(platform, "/")
		t.Run(goos+"-"+goarch, func(t *testing.T) { checkPlatform(t, dist, goos, goarch) })
	}
	t.Run("reproducible", func(t *testing.T) {
		second := t.TempDir()
		command := append(changeUserAndHost(t), "sh", "-ec", unusualBuild, "sh", repository, second)
		runWithin(t, time.Hour, t.TempDir(), command[0], command[1:]...)
		run(t, dist, "diff", "--recursive", dist, second)
	})
}

// changeUserAndHost returns a prefix that runs a command with another user id and host name, in
// its own namespaces. The prefix is empty if the machine does not allow that.
func changeUserAndHost(t *testing.T) []string {
	t.Helper()
	prefix := []string{"unshare", "--map-user=1234", "--map-group=1234", "--keep-caps", "--uts", "sh", "-ec", `hostname other; exec "$@"`, "sh"}
	if out, err := exec.Command(prefix[0], prefix[1:]...).CombinedOutput(); err != nil {
		t.Logf("both builds have the same user id and host name: %v: %s", err, out)
		return nil
	}
	return prefix
}

func checkPlatform(t *testing.T, dist, goos, goarch string) {
	t.Helper()
	name, prefix := "cdcd-*-"+goos+"-"+goarch, t.TempDir()
	run(t, prefix, "tar", "-xzf", only(t, dist, name+".tar.gz"), "--strip-components=1")
	checkSBOM(t, only(t, dist, name+".cdx.json"), prefix)
	binary := filepath.Join(prefix, "bin", "cdcd")
	info := run(t, prefix, "go", "version", "-m", binary)
	for _, setting := range []string{"GOOS=" + goos, "GOARCH=" + goarch, "CGO_ENABLED=0", "vcs.modified=false"} {
		if !strings.Contains(info, setting) {
			t.Errorf("the binary was not built with %s", setting)
		}
	}
	if found := run(t, prefix, "find", "-name", "systemd", "-o", "-name", "sysusers.d"); (found != "") != (goos == "linux") {
		t.Errorf("the systemd directories are %q, want them only on Linux", found)
	}
	if goos != "linux" {
		return
	}
	root := t.TempDir()
	run(t, root, "dpkg-deb", "--extract", only(t, dist, "cdcd_*_"+goarch+".deb"), ".")
	checkFiles(t, root, "/usr")
	run(t, root, "cmp", "usr/bin/cdcd", binary)
	only(t, dist, "cdcd-*."+map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[goarch]+".rpm")
	if goarch == "arm64" {
		t.Run("qemu", func(t *testing.T) { checkEmulatedTail(t, binary) })
	}
}

// checkEmulatedTail reads a row with the arm64 binary, from a snapshot and from the binlog.
func checkEmulatedTail(t *testing.T, binary string) {
	t.Helper()
	qemu := fetch.Command(t, "qemu-aarch64-static")
	url := startDatabase(t).Replace("mysql://cdcd:choose-one@db.example:3306")
	for _, start := range []string{"--snapshot", "--from=earliest"} {
		out := run(t, t.TempDir(), qemu, binary, "tail", "--mysql", url, "--tables=shop.orders", "--format=json", "--max=1", start)
		if !strings.Contains(out, firstRow) {
			t.Errorf("cdcd tail %s did not print the row:\n%s", start, out)
		}
	}
}

func TestRelease_RejectsUnknownNamesBeforeCompiling(t *testing.T) {
	for setting, want := range map[string]string{
		"PLATFORMS=linux/amd64 macos": "unknown platform macos",
		"FORMATS=tar zip":             "unknown package format zip",
	} {
		out, err := exec.Command("make", "-C", checkout, "release", "COMPILE=false", setting).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("make release %s: %v, want the error %q:\n%s", setting, err, want, out)
		}
	}
}
