package pulsarsuite

import (
	_ "embed"
	"encoding/json"
	"path/filepath"
	"sync"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/javatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pulsartest"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// The subtests share a broker and a JVM, which take seconds to start.
func TestPulsar(t *testing.T) {
	s := &suite{broker: pulsartest.Start(t, pulsartest.Config{})}
	jars, err := pulsartest.Fetch(t.Context())
	must(t, err)
	s.jvm = javatest.Start(t, filepath.Join(jars.Dir, "*"))
	tests := map[string]func(*testing.T){
		"Golden": s.testGolden, "Routing": s.testRouting,
		"Features": func(t *testing.T) { t.Helper(); s.testFeatures(t, mysqltest.MySQL97) },
	}
	if daemontest.Everything() {
		tests["Marks"] = s.testMarks
		tests["MariaDB"] = func(t *testing.T) { t.Helper(); s.testFeatures(t, mysqltest.MariaDB1011) }
	}
	var running sync.WaitGroup // the subtests mostly wait, so -parallel should not limit them
	for name, test := range tests {
		running.Go(func() { t.Run(name, test) })
	}
	running.Wait()
}

type suite struct {
	broker *pulsartest.Broker
	mu     sync.Mutex // guards jvm
	jvm    *javatest.JVM
}

//go:embed testdata/client.groovy
var clientScript string

const messageID = "cdcd.message.id"

// message is a message as the Java client returns it.
type message struct {
	Key        string
	Value      []byte // nil for a null value
	Properties map[string]string
	Partition  int

	Compression             string // set by read
	Chunks                  int    // set by read
	Consumer, JavaPartition int    // set by receive
}

// callJava calls a method of client.groovy.
func (s *suite) callJava(t *testing.T, method string, args ...string) (messages []message) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	text, err := s.jvm.Evaluate(clientScript, append([]string{s.broker.ServiceURL, method}, args...)...)
	if err != nil {
		t.Fatalf("Java client: %s %s: %v", method, args, err)
	}
	must(t, json.Unmarshal([]byte(text), &messages))
	return messages
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
