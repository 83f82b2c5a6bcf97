package connecttest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/testenv/daemontest"
	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/kafkatest"
	"cdcd/internal/testenv/machine"
	"cdcd/internal/testenv/registrytest"
)

// Config is how a worker is run.
type Config struct {
	// Version of Debezium; "" is Written.
	Version string
	// Scripting adds Debezium's Filter and ContentBasedRouter, with Groovy.
	Scripting bool
	// Avro adds Apicurio's AvroConverter and ExtJsonConverter.
	Avro bool
	// Tracing puts OpenTelemetry on the class path, without which ActivateTracingSpan ends
	// the task. It hands no spans on.
	Tracing bool
	// JVM are Java's flags, in place of those that keep it small and let it start
	// quickly.
	JVM []string
}

// Worker is a Kafka Connect worker that runs until the test ends.
type Worker struct {
	t         testing.TB
	config    Config
	classPath string
	dir       *machine.Dir
	port      *machine.Port
	process   *machine.Process // the last one, which may have ended
}

// Start starts a worker that writes to a Kafka, with the converters and settings
// that the golden records were captured with. It shares its connectors with no other
// worker. A machine without Java or Maven skips the test.
func Start(t testing.TB, kafka *kafkatest.Cluster, config Config) *Worker {
	t.Helper()
	config.Version = cmp.Or(config.Version, Written)
	if len(config.JVM) == 0 {
		config.JVM = []string{"-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}
	}
	w := &Worker{t: t, config: config}
	t.Cleanup(w.close)
	err := w.prepare(t.Context(), kafka)
	if errors.Is(err, fetch.ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.Resume()
	return w
}

// prepare makes the worker's folder and reserves its port.
func (w *Worker) prepare(ctx context.Context, kafka *kafkatest.Cluster) (err error) {
	jars, err := kafkatest.Jars(ctx)
	if err != nil {
		return err
	}
	w.classPath = filepath.Join(jars, "*")
	if w.config.Tracing {
		e, err := telemetry().Get(ctx)
		if err != nil {
			return err
		}
		w.classPath += ":" + filepath.Join(e.Dir, "*")
	}
	if w.dir, err = machine.TempDir(); err != nil {
		return err
	}
	if err := w.link(ctx, jars); err != nil {
		return err
	}
	if w.port, err = machine.ReservePort(); err != nil {
		return err
	}
	return os.WriteFile(w.propertiesFile(), []byte(w.properties(kafka)), 0o644)
}

// Resume starts the worker again after Stop, with the connectors that it had, and
// returns when it answers.
func (w *Worker) Resume() {
	w.t.Helper()
	log, err := os.OpenFile(w.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		w.t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	cmd := exec.CommandContext(context.WithoutCancel(w.t.Context()), "java", slices.Concat(w.config.JVM, []string{
		"-Dlog4j2.level=INFO", "-cp", w.classPath, "org.apache.kafka.connect.cli.ConnectDistributed", w.propertiesFile(),
	})...)
	cmd.Stdout, cmd.Stderr = log, log
	if w.process, err = machine.Start(cmd); err != nil {
		w.t.Fatal(err)
	}
	w.until("the worker answers", 4*time.Minute, func() bool { return w.get("/connectors", nil) == nil })
}

// Stop shuts the worker down in order.
func (w *Worker) Stop() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.t.Context()), time.Minute)
	defer cancel()
	if err := w.process.Stop(ctx); err != nil {
		w.t.Fatal(err)
	}
}

// link makes the folder that has a folder for each plugin. Kafka is where its jars are.
func (w *Worker) link(ctx context.Context, kafka string) error {
	if err := os.Mkdir(w.plugins(), 0o755); err != nil {
		return err
	}
	if w.config.Avro {
		clients, err := registrytest.Clients(ctx)
		if err != nil {
			return err
		}
		if err := linkConverters(filepath.Join(w.plugins(), "avro"), clients, kafka); err != nil {
			return err
		}
	}
	items := map[string]fetch.Item{}
	for _, p := range plugins(w.config.Version) {
		items[p.database] = p.item()
	}
	if w.config.Scripting {
		items[scriptingPlugin] = scripting()
	}
	for name, item := range items {
		e, err := item.Get(ctx)
		if err != nil {
			return err
		}
		if err := linkJars(filepath.Join(w.plugins(), name), e.Dir, kafka); err != nil {
			return err
		}
	}
	// Java looks for Groovy where the connector is, and then on the class path.
	engine, err := filepath.Glob(filepath.Join(w.plugins(), scriptingPlugin, "groovy-*.jar"))
	w.classPath = strings.Join(append([]string{w.classPath}, engine...), ":")
	return err
}

// linkConverters makes the folder of Apicurio's converters, whose jar does not name them.
func linkConverters(folder, from, kafka string) error {
	if err := linkJars(folder, from, kafka); err != nil {
		return err
	}
	return nameClasses(filepath.Join(folder, "services.jar"), "storage.Converter",
		"io.apicurio.registry.utils.converter.AvroConverter\nio.apicurio.registry.utils.converter.ExtJsonConverter\n")
}

// linkJars makes the folder of a plugin. Kafka's JsonConverter is there, too, with its
// Jackson: with another one Debezium's CloudEventsConverter does not load.
func linkJars(folder, from, kafka string) error {
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err
	}
	for _, pattern := range []string{
		filepath.Join(from, "*.jar"), filepath.Join(kafka, "connect-json-*.jar"), filepath.Join(kafka, "jackson-*.jar"),
	} {
		jars, err := filepath.Glob(pattern)
		if err != nil {
			return err
		}
		for _, jar := range jars {
			if err := os.Symlink(jar, filepath.Join(folder, filepath.Base(jar))); err != nil && !errors.Is(err, fs.ErrExist) {
				return err
			}
		}
	}
	return nil
}

func (w *Worker) plugins() string { return filepath.Join(w.dir.Path, "plugins") }

func (w *Worker) propertiesFile() string { return filepath.Join(w.dir.Path, "connect.properties") }

func (w *Worker) logFile() string { return filepath.Join(w.dir.Path, "log") }

// properties are the worker's. Its own topics have one replica.
func (w *Worker) properties(kafka *kafkatest.Cluster) string {
	group := fmt.Sprintf("connect-%d", w.port.Number)
	return kafkatest.Format(map[string]string{
		"bootstrap.servers":                 kafka.Bootstrap(),
		"group.id":                          group,
		"listeners":                         "http://" + w.port.Addr(),
		"plugin.path":                       w.plugins(),
		"plugin.discovery":                  "service_load",
		"key.converter":                     "org.apache.kafka.connect.json.JsonConverter",
		"value.converter":                   "org.apache.kafka.connect.json.JsonConverter",
		"offset.storage.topic":              group + "-offsets",
		"offset.storage.replication.factor": "1",
		"offset.storage.partitions":         "1",
		"config.storage.topic":              group + "-configs",
		"config.storage.replication.factor": "1",
		"status.storage.topic":              group + "-status",
		"status.storage.replication.factor": "1",
		"status.storage.partitions":         "1",
		"offset.flush.interval.ms":          "1000",
		"scheduled.rebalance.max.delay.ms":  "0",
		"exactly.once.source.support":       "disabled",
	})
}

// PID is the worker's process id.
func (w *Worker) PID() int { return w.process.PID() }

// Done is closed when the worker has ended.
func (w *Worker) Done() <-chan struct{} { return w.process.Done() }

// close ends a worker that may be half made.
func (w *Worker) close() {
	if w.process != nil {
		w.process.Kill()
	}
	if w.t.Failed() && w.dir != nil {
		w.t.Logf("log of Kafka Connect:\n%s", w.log())
	}
	if w.port != nil {
		_ = w.port.Release()
	}
	if w.dir != nil {
		_ = w.dir.Remove()
	}
}

// log is the end of what the worker printed.
func (w *Worker) log() string {
	text, _ := os.ReadFile(w.logFile())
	return string(text[max(0, len(text)-8<<10):])
}

// until polls a condition while the worker lives.
func (w *Worker) until(what string, limit time.Duration, cond func() bool) {
	w.t.Helper()
	daemontest.Until(w.t, limit, what, w.process.Done(), cond)
}
