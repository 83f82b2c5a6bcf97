package packaging

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/lint/docs"
)

func TestReadme_FirstEvent(t *testing.T) {
	script := block(t, "README.md", "your-first-event", "sh")
	if commands, err := docs.Commands(script); len(commands) != 2 {
		t.Fatalf("the first event takes %d commands, want 2: %v", len(commands), err)
	}
	daemontest.SkipUnlessEverything(t)
	program, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	kafka := kafkatest.Start(t, kafkatest.Config{})
	script = strings.NewReplacer("kafka.example:9092", kafka.Bootstrap(), "cdcd init", program+" init", "cdcd run", "exec "+program+" run").Replace(startDatabase(t).Replace(script))
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Stderr = t.TempDir(), t.Output()
	process, err := machine.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	defer process.Kill()
	wait.Until(t, "the first event", func() bool {
		records, _ := kafka.Read(t.Context(), "cdc.shop.orders") // the topic may not exist yet
		return len(records) > 0 && strings.Contains(string(records[0].Value), firstRow)
	})
}

// whileRunning checks the service's user, and who can read its files.
const whileRunning = `
test -z "$(command -v go)"
test "$(stat -c %U /var/lib/cdcd/raft.db)" = cdcd
test "$(stat -c %U:%G:%a /etc/cdcd /var/lib/cdcd | xargs)" = 'root:cdcd:750 cdcd:cdcd:700'
cdcd status # finds /etc/cdcd/cdcd.yaml
systemctl stop cdcd
`

// lifecycle takes the commands that upgrade and remove a package, and checks what they keep.
// The installation must have generated a token, and the upgrade must not add one.
const lifecycle = `
grep -Eq '^  token: "[0-9a-f]{48}"' /etc/cdcd/cdcd.yaml
test "$(stat -c %%U:%%G:%%a /etc/cdcd/cdcd.yaml)" = root:cdcd:640
sed -i /token:/d /etc/cdcd/cdcd.yaml
cp /etc/cdcd/cdcd.yaml edited.yaml
%s
cmp /etc/cdcd/cdcd.yaml edited.yaml
test -L /etc/systemd/system/multi-user.target.wants/cdcd.service
%s
test ! -L /etc/systemd/system/multi-user.target.wants/cdcd.service
test ! -e /usr/bin/cdcd
test -s /var/lib/cdcd/raft.db
test -s /etc/cdcd/connectors.d/shop.yaml
`

func TestPackages_FirstEventOnBareDebian(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("installs Debian in a chroot: make test-all")
	}
	debian, dist := bareDebian(t), t.TempDir()
	run(t, checkout, "make", "package", "BIN="+t.TempDir(), "DIST="+dist)
	firstEvent := block(t, "docs/guides/install.md", "start-the-service", "sh") + "until kcat -C -b kafka.example:9092 -t cdc.shop.orders -c 1; do sleep 1; done"
	const apt = "apt-get update; apt-get install -y --no-install-recommends kcat "
	// Debian's rpm database is empty, so it cannot know that useradd is installed.
	const rpm = "rpm() { command rpm --nodeps \"$@\"; }\n"
	// Unlike systemd, the daemonless systemctl does not search /usr/local.
	const linkUnit = "ln -s /usr/local/lib/systemd/system/cdcd.service /etc/systemd/system\n"

	for _, p := range []struct{ format, prefix, install, upgrade, remove string }{
		{"deb", "/usr", apt + "\n" + block(t, "docs/guides/install.md", "deb", "sh"), "dpkg -i cdcd_*.deb", "dpkg --purge cdcd"},
		{"rpm", "/usr", apt + "rpm\n" + rpm + block(t, "docs/guides/install.md", "rpm", "sh"), rpm + "rpm -U --force cdcd-*.rpm", "rpm -e cdcd"},
		{"tar.gz", "/usr/local", apt + "systemd-standalone-sysusers\n" + block(t, "docs/guides/install.md", "tarball", "sh") + linkUnit, "", ""},
	} {
		t.Run(p.format, func(t *testing.T) {
			root := filepath.Join(t.TempDir(), "debian")
			run(t, dist, "cp", "-a", debian, root)
			run(t, dist, "cp", "/etc/hosts", "/etc/resolv.conf", filepath.Join(root, "etc")) // for apt
			run(t, dist, "cp", only(t, dist, "*."+p.format), filepath.Join(root, "root"))
			chroot(t, root, p.install)
			checkFiles(t, root, p.prefix)

			// The chroot shares this machine's network, where the default ports may be taken.
			chroot(t, root, fmt.Sprintf("sed -i 's/127.0.0.1:8083/%s/; s/127.0.0.1:7083/%s/' /etc/cdcd/cdcd.yaml",
				daemontest.Address(t), daemontest.Address(t)))
			kafka := kafkatest.Start(t, kafkatest.Config{Own: true})
			script := strings.ReplaceAll(startDatabase(t).Replace(firstEvent), "kafka.example:9092", kafka.Bootstrap())
			if strings.Contains(script, ".example") {
				t.Fatalf("the guide has a sample address that this test does not replace:\n%s", script)
			}
			out := chroot(t, root, script+whileRunning)
			t.Log(out)
			if !strings.Contains(out, firstRow) {
				t.Error("the commands did not print the first event")
			}
			if p.remove != "" {
				chroot(t, root, fmt.Sprintf(lifecycle, p.upgrade, p.remove))
			}
		})
	}
}

// bareDebian returns the cached root directory of a minimal Debian 12.
func bareDebian(t *testing.T) string {
	t.Helper()
	entry, err := fetch.Item{
		Name: "debian-12", Recipe: "bookworm systemctl",
		Make: func(ctx context.Context, dir string) (string, error) {
			return "Debian 12", fetch.Debootstrap(ctx, dir, "bookworm", "systemctl")
		},
	}.Get(t.Context())
	fetch.Require(t, err)
	return entry.Dir
}

// chroot runs a script in a root directory. The script has its own PID namespace, so every
// process that it starts ends with it.
func chroot(t *testing.T, root, script string) string {
	t.Helper()
	return run(t, root, "timeout", "--signal=KILL", "3m",
		"unshare", "--pid", "--kill-child", "--mount", "chroot", root,
		"env", "-i", "HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive",
		"bash", "-exc", "mount -t proc proc /proc; cd\n"+script)
}
