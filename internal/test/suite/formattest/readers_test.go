package formattest

import (
	"bufio"
	"bytes"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/pythontest"
	"cdcd/internal/test/env/registrytest"
)

// lines reads a JSON document a line.
func lines(t *testing.T, out []byte) (all []change) {
	t.Helper()
	s := bufio.NewScanner(bytes.NewReader(out))
	s.Buffer(nil, 16<<20)
	for s.Scan() {
		var c change
		if err := c.read(s.Bytes()); err != nil {
			t.Fatalf("%v: %.300s", err, s.Text())
		}
		all = append(all, c)
	}
	return all
}

// python reads topics with confluent-kafka and its AvroDeserializer.
func (r *rig) python(t *testing.T, topics ...string) []change {
	t.Helper()
	args := append([]string{"testdata/read.py", r.kafka.Bootstrap(), r.registry.URL()}, topics...)
	return lines(t, run(t, exec.CommandContext(t.Context(), pythontest.Interpreter(t), args...)))
}

// java reads topics with Kafka's console consumer and Apicurio's AvroKafkaDeserializer. The
// consumer has that read the word null in place of a tombstone, and passes over what it cannot.
func (r *rig) java(t *testing.T, records int, topics ...string) (all []change) {
	t.Helper()
	clients, err := registrytest.Clients(t.Context())
	fetch.Require(t, err)
	kafka, err := kafkatest.Jars(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	args := []string{
		"-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dlog4j2.level=OFF",
		"-cp", filepath.Join(kafka, "*") + ":" + filepath.Join(clients, "*"),
		"org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", r.kafka.Bootstrap(), "--from-beginning",
		"--include", strings.Join(topics, "|"), "--isolation-level", "read_committed", "--max-messages", fmt.Sprint(records), "--timeout-ms", "60000", "--skip-message-on-error",
		"--formatter-property", "print.key=true", "--formatter-property", "key.separator=\x01",
	}
	for _, side := range []string{"key", "value"} {
		for name, value := range map[string]string{
			"": "io.apicurio.registry.serde.avro.AvroKafkaDeserializer", ".apicurio.registry.url": r.registry.Native(),
			".apicurio.registry.as-confluent": "true", ".apicurio.registry.use-id": "contentId",
		} {
			args = append(args, "--formatter-property", side+".deserializer"+name+"="+value)
		}
	}
	out := run(t, exec.CommandContext(t.Context(), "java", args...))
	for line := range bytes.Lines(out) {
		parts := bytes.Split(bytes.TrimSpace(line), []byte("\x01")) // the keys of tombstones come first
		if n := len(parts); n > 1 && len(parts[n-1]) > 0 {
			all = append(all, lines(t, fmt.Appendf(nil, `{"Key":%s,"Value":%s}`, parts[n-2], parts[n-1]))...)
		}
	}
	return all
}

// run returns what a command prints.
func run(t *testing.T, cmd *exec.Cmd) []byte {
	t.Helper()
	var errs bytes.Buffer
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd.Path, err, errs.Bytes()[max(0, errs.Len()-3000):])
	}
	return out
}
