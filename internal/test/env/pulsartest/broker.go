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
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/wait"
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

// Config configures a broker. With Private, Benchmark or Settings, CDCD_TEST_PULSAR is ignored.
type Config struct {
	Private    bool     // the test kills the broker
	Benchmark  bool     // start slower and run faster: full JIT compilation and more memory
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
	fetch.Require(t, err)
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Errorf("close Pulsar: %v", err)
		}
	})
	return b
}

// Open starts a broker, which the caller must close. ctx does not limit its lifetime.
func Open(ctx context.Context, config Config) (*Broker, error) {
	if urls := os.Getenv("CDCD_TEST_PULSAR"); urls != "" && !config.Private && !config.Benchmark && len(config.Settings) == 0 {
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
	jvm := machine.QuickJVM("-Xmx1g", "-XX:MaxDirectMemorySize=512m")
	if b.config.Benchmark {
		jvm = []string{"-Xmx2g", "-XX:MaxDirectMemorySize=2g"}
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), "java", append(jvm, "-Dlog4j2.level=WARN",
		"--add-opens=java.base/java.nio=ALL-UNNAMED", "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
		"--add-opens=java.base/sun.net=ALL-UNNAMED",
		"-cp", filepath.Join(b.jars, "*"), "org.apache.pulsar.PulsarStandaloneStarter",
		"--no-functions-worker", "--no-stream-storage", "--config", "standalone.conf",
		"--advertised-address", "127.0.0.1")...)
	cmd.Dir = b.dir.Path
	log := filepath.Join(b.dir.Path, "log")
	var err error
	if b.process, err = machine.StartLogged(cmd, log); errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("%w: %w", fetch.ErrUnavailable, err)
	} else if err != nil {
		return err
	}
	if err := b.awaitReady(ctx); err != nil {
		return fmt.Errorf("start Pulsar: %w\n%s", err, machine.LogTail(log))
	}
	return nil
}

// awaitReady waits for the default namespace, which the broker creates after it opens its ports.
func (b *Broker) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var exitErr error
	err := wait.Retry(ctx, func() error {
		select {
		case <-b.process.Done():
			exitErr = errors.New("the broker exited")
			return nil
		default:
			_, err := b.request(ctx, http.MethodGet, "namespaces/public/default", "")
			return err
		}
	})
	return errors.Join(exitErr, err)
}

// PID returns the process id of a private broker.
func (b *Broker) PID() int { return b.process.PID() }

// Freeze suspends a private broker. Its connections stay open.
func (b *Broker) Freeze() error { return syscall.Kill(b.PID(), syscall.SIGSTOP) }

// Thaw resumes a frozen broker.
func (b *Broker) Thaw() error { return syscall.Kill(b.PID(), syscall.SIGCONT) }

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
