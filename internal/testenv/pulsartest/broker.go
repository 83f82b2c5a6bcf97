package pulsartest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"
)

const startTimeout = 3 * time.Minute

// baseSettings configure both the broker and its bookie.
const baseSettings = `clusterName=standalone
bindAddress=127.0.0.1
advertisedAddress=127.0.0.1
listeningInterface=lo
allowLoopback=true
managedLedgerDefaultEnsembleSize=1
managedLedgerDefaultWriteQuorum=1
managedLedgerDefaultAckQuorum=1
loadBalancerEnabled=false
nettyMaxFrameSizeBytes=5253120
brokerDeleteInactiveTopicsEnabled=false
`

// Config configures a broker. With Private or Settings, CDCD_TEST_PULSAR is ignored.
type Config struct {
	Private    bool     // the test kills the broker
	Settings   []string // additional lines of standalone.conf
	AdminToken string   // a superuser's token, if Settings enable authentication
}

// Broker is a running broker with its bookie and metadata store.
type Broker struct {
	ServiceURL, AdminURL string

	config       Config
	jars         string
	dir          *machine.Dir
	service, web *machine.Port
	process      *machine.Process
}

// Start starts a broker and stops it when the test ends. It skips the test if Java is missing.
func Start(t testing.TB, config Config) *Broker {
	t.Helper()
	b, err := Open(t.Context(), config)
	if errors.Is(err, fetch.ErrUnavailable) {
		t.Skipf("cannot run Pulsar: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Errorf("close Pulsar: %v", err)
		}
	})
	return b
}

// Open starts a broker, which the caller must close. ctx does not limit its lifetime.
func Open(ctx context.Context, config Config) (*Broker, error) {
	if urls := os.Getenv("CDCD_TEST_PULSAR"); urls != "" && !config.Private && len(config.Settings) == 0 {
		service, admin, ok := strings.Cut(urls, ",")
		if !ok {
			return nil, errors.New("CDCD_TEST_PULSAR: want pulsar://HOST:PORT,http://HOST:PORT")
		}
		return &Broker{ServiceURL: service, AdminURL: admin, config: config}, nil
	}
	jars, err := Fetch(ctx)
	if err != nil {
		return nil, err
	}
	b := &Broker{config: config, jars: jars.Dir}
	if err = b.configure(); err == nil {
		err = b.Restart(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	fetch.Announce("pulsartest: %s on this machine at %s", jars.Got, b.service.Addr())
	return b, nil
}

// configure reserves the directory and the ports, and writes standalone.conf.
func (b *Broker) configure() (err error) {
	if b.dir, err = machine.DataDir(); err != nil {
		return err
	}
	for _, port := range []**machine.Port{&b.service, &b.web} {
		if *port, err = machine.ReservePort(); err != nil {
			return err
		}
	}
	b.ServiceURL, b.AdminURL = "pulsar://"+b.service.Addr(), "http://"+b.web.Addr()
	text := fmt.Appendf(nil, "%sbrokerServicePort=%d\nwebServicePort=%d\n%s\n",
		baseSettings, b.service.Number, b.web.Number, strings.Join(b.config.Settings, "\n"))
	return os.WriteFile(filepath.Join(b.dir.Path, "standalone.conf"), text, 0o644)
}

// Restart starts a killed broker with the same ports and data, and waits until it is ready.
func (b *Broker) Restart(ctx context.Context) error {
	log, err := os.OpenFile(filepath.Join(b.dir.Path, "log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	cmd := exec.CommandContext(context.WithoutCancel(ctx), "java",
		"-Xmx1g", "-XX:MaxDirectMemorySize=512m", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=WARN",
		"--add-opens=java.base/java.nio=ALL-UNNAMED", "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
		"--add-opens=java.base/sun.net=ALL-UNNAMED",
		"-cp", filepath.Join(b.jars, "*"), "org.apache.pulsar.PulsarStandaloneStarter",
		"--no-functions-worker", "--no-stream-storage", "--config", "standalone.conf",
		"--advertised-address", "127.0.0.1")
	cmd.Dir, cmd.Stdout, cmd.Stderr = b.dir.Path, log, log
	if b.process, err = machine.Start(cmd); errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("%w: %w", fetch.ErrUnavailable, err)
	} else if err != nil {
		return err
	}
	if err := b.awaitReady(ctx); err != nil {
		text, _ := os.ReadFile(log.Name())
		return fmt.Errorf("start Pulsar: %w\n%s", err, text[max(0, len(text)-3000):])
	}
	return nil
}

// awaitReady waits for the default namespace, which the broker creates after it opens its ports.
func (b *Broker) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		_, err := b.request(ctx, http.MethodGet, "namespaces/public/default", "")
		if err == nil {
			return nil
		}
		select {
		case <-b.process.Done():
			return errors.New("the broker exited")
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Kill kills a private broker and keeps its data.
func (b *Broker) Kill() { b.process.Kill() }

// Close kills the broker and removes its data, unless CDCD_TEST_PULSAR selected it.
func (b *Broker) Close() (err error) {
	if b.process != nil {
		b.Kill()
	}
	for _, port := range []*machine.Port{b.service, b.web} {
		if port != nil {
			err = errors.Join(err, port.Release())
		}
	}
	if b.dir != nil {
		err = errors.Join(err, b.dir.Remove())
	}
	return err
}
