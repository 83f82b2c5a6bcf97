package bench

import (
	"encoding/gob"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/debeziumtest"
	"cdcd/internal/test/env/machine"
)

// newCdcd returns a contestant with a new process, connector and topic for each run.
func (r *pulsarRig) newCdcd(t *testing.T, c cdcd, b batching) pulsarContestant {
	t.Helper()
	return func() func() measures {
		j := r.newJob(t)
		j.pulsar = r.sinkProperties(b)
		// Debezium Server encodes headers as JSON.
		j.props = map[string]string{"header.converter": "org.apache.kafka.connect.json.JsonConverter", "header.converter.schemas.enable": "false"}
		run := c.prepare(t, r.rig, j)
		return func() measures {
			m := r.drainBacklog(t, run, j)
			if r.messages == "" {
				r.saveMessages(t, j)
			}
			return m
		}
	}
}

// saveMessages writes the input of the program produce. It interleaves the partitions, as cdcd does.
func (r *pulsarRig) saveMessages(t *testing.T, j job) {
	t.Helper()
	byPartition := map[string][]pulsar.ProducerMessage{}
	r.broker.Scan(t, r.topic(j), func(m pulsar.Message) {
		byPartition[m.Topic()] = append(byPartition[m.Topic()], pulsar.ProducerMessage{Key: m.Key(), Payload: m.Payload(), Properties: m.Properties()})
	})
	var messages []pulsar.ProducerMessage
	for i := range r.backlog.txns * r.backlog.rows {
		for _, partition := range byPartition {
			if i < len(partition) {
				messages = append(messages, partition[i])
			}
		}
	}
	r.messages = filepath.Join(t.TempDir(), "messages")
	file, err := os.Create(r.messages)
	if err == nil {
		err = errors.Join(gob.NewEncoder(file).Encode(messages), file.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// newProducer returns the program in the directory produce. cdcd must run before it.
func (r *pulsarRig) newProducer(t *testing.T, b batching) pulsarContestant {
	t.Helper()
	binary := buildProgram(t, "produce")
	return func() func() measures {
		j := r.newJob(t)
		return func() measures {
			p := newProcess(t, binary, "-url", r.broker.ServiceURL, "-topic", r.topic(j), "-messages", r.messages, "-batching", string(b))
			p.start()
			daemontest.Until(t, runTimeout, "the messages are loaded", p.Done(), func() bool { return strings.Contains(p.log.String(), "ready") })
			m := r.drainBacklog(t, &suspended{Process: p.Process, t: t}, j)
			p.Kill()
			delete(m, "MB") // mostly the input
			return m
		}
	}
}

// newDebeziumServer returns a contestant that keeps its process, connections and topic.
func (r *pulsarRig) newDebeziumServer(t *testing.T, b batching, tune bool) pulsarContestant {
	t.Helper()
	j := r.newJob(t)
	source, sink := r.properties(j), r.sinkProperties(b)
	source["connect.keep.alive"], sink["client.keepAliveIntervalSeconds"] = "false", "3600"
	if tune {
		maps.Copy(source, tuning())
		sink["producer.batchingMaxPublishDelayMicros"] = "10000" // the default of the Go client
	}
	text := []byte(debeziumtest.FileStorage + "debezium.sink.type=pulsar\ndebezium.format.schemas.enable=false\n")
	for prefix, props := range map[string]map[string]string{"source": daemontest.WithoutKafka(source), "sink.pulsar": sink} {
		for name, value := range props {
			text = fmt.Appendf(text, "debezium.%s.%s=%s\n", prefix, name, value)
		}
	}
	run := &suspended{Process: debeziumtest.Start(t, debeziumtest.Config{Properties: string(text), JVM: []string{"-Xmx2G"}}).Process, t: t}
	run.stop()
	return func() func() measures {
		return func() measures { return r.drainBacklog(t, run, j) }
	}
}

// suspended is a runner whose process has finished its startup, and waits for SIGCONT.
type suspended struct {
	*machine.Process

	t      *testing.T
	before time.Duration // CPU time at the start
}

func (s *suspended) start() {
	s.before = cpu(s.t, s.PID())
	s.signal(syscall.SIGCONT)
}

func (s *suspended) stop()               { s.signal(syscall.SIGSTOP) }
func (s *suspended) used() time.Duration { return cpu(s.t, s.PID()) - s.before }

func (s *suspended) signal(signal syscall.Signal) {
	s.t.Helper()
	if err := syscall.Kill(s.PID(), signal); err != nil {
		s.t.Fatal(err)
	}
}
