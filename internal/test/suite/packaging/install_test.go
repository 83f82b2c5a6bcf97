package packaging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
)

// makePrebuilt runs make with the binary that other tests use. The flags of make build would
// compile every package again.
func makePrebuilt(t *testing.T, args ...string) {
	t.Helper()
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	bin := filepath.Dir(binary)
	licences := filepath.Join(bin, "licences.txt")
	if _, err := os.Stat(licences); err != nil {
		write(t, licences, run(t, checkout, "go", "run", "./internal/tools/licences"))
	}
	run(t, checkout, "make", append(args, "--assume-old=build", "COMPILE=true", "BIN="+bin)...)
}

func TestInstall_PrefixAndDestdir(t *testing.T) {
	root := filepath.Join(t.TempDir(), "with space")
	makePrebuilt(t, "install", "PREFIX=/opt/cdcd", "DESTDIR="+root)
	checkFiles(t, root, "/opt/cdcd")
	run(t, root, "opt/cdcd/bin/cdcd", "version")
}

func TestTarball_SamplesDeliverAnEvent(t *testing.T) {
	dist := t.TempDir()
	makePrebuilt(t, "package", "FORMATS=tar sbom", "DIST="+dist)
	run(t, dist, "sha256sum", "--check", "SHA256SUMS")
	run(t, dist, "tar", "-xzf", only(t, dist, "*.tar.gz"), "--strip-components=1")
	checkSBOM(t, only(t, dist, "*.cdx.json"), dist)

	database, kafka := startDatabase(t), kafkatest.Fake(t)
	d := daemontest.New(t, daemontest.Config{
		Binary:      filepath.Join(dist, "bin", "cdcd"),
		Environment: []string{"CDCD_PASSWORD=choose-one"},
	})
	node := strings.NewReplacer("/var/lib/cdcd", "data", "127.0.0.1:8083", d.HTTP(),
		"127.0.0.1:7083", daemontest.Address(t), "127.0.0.1:9092", kafka.Bootstrap())
	d.Write("cdcd.yaml", node.Replace(read(t, dist, "share/doc/cdcd/examples/cdcd.yaml")))
	d.Write("connectors.d/shop.json", database.Replace(read(t, dist, "share/doc/cdcd/examples/shop.json")))
	d.Start()
	d.Ready()
	d.Until(time.Minute, "the first event", func() bool {
		records, err := kafka.Read(t.Context(), "demo.shop.orders")
		return err == nil && len(records) == 1 && strings.Contains(string(records[0].Value), firstRow)
	})
}
