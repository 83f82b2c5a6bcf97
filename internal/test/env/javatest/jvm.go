package javatest

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// callTimeout bounds one request, including the start of the JVM on a busy machine.
const callTimeout = 2 * time.Minute

// JVM is a Java process that runs until the test ends. It serves one goroutine at a time.
type JVM struct {
	t         testing.TB
	requests  *os.File
	responses *os.File
	decoder   *json.Decoder
	log       string
}

// Start starts a JVM in UTC and Locale.US, and adds jars to its class path. It skips the test
// if Java or Maven is missing.
func Start(t testing.TB, jars ...string) *JVM {
	t.Helper()
	classPath, err := Fetch(t.Context())
	if errors.Is(err, fetch.ErrUnavailable) {
		t.Skip(err)
	}
	j := &JVM{t: t, log: filepath.Join(t.TempDir(), "jvm.log")}
	j.failOnError(err)
	stdin, requests, err := os.Pipe()
	j.failOnError(err)
	responses, stdout, err := os.Pipe()
	j.failOnError(err)
	log, err := os.Create(j.log)
	j.failOnError(err)
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), "java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
		// Groovy compiles every expression to a class, so enlarge the code cache and let unused
		// classes be collected sooner.
		"-XX:ReservedCodeCacheSize=256m", "-XX:SoftRefLRUPolicyMSPerMB=10",
		"-Duser.timezone=UTC", "-Duser.language=en", "-Duser.country=US", "-Dfile.encoding=UTF-8",
		"-cp", strings.Join(append([]string{classPath}, jars...), string(os.PathListSeparator)), "Oracle")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, log
	process, err := machine.Start(cmd)
	j.failOnError(errors.Join(err, stdin.Close(), stdout.Close(), log.Close()))
	t.Cleanup(func() {
		process.Kill()
		j.failOnError(errors.Join(requests.Close(), responses.Close()))
	})
	j.requests, j.responses, j.decoder = requests, responses, json.NewDecoder(responses)
	return j
}

func (j *JVM) failOnError(err error) {
	j.t.Helper()
	if err != nil {
		log, _ := os.ReadFile(j.log)
		j.t.Fatalf("JVM: %v\n%s", err, log[max(0, len(log)-4000):])
	}
}

func (j *JVM) callMethod(method string, argument, response any) {
	j.t.Helper()
	deadline := time.Now().Add(callTimeout)
	j.failOnError(errors.Join(j.requests.SetDeadline(deadline), j.responses.SetDeadline(deadline)))
	j.failOnError(json.NewEncoder(j.requests).Encode(map[string]any{"Method": method, "Argument": argument}))
	j.failOnError(j.decoder.Decode(response))
}

// Classes returns the transforms and predicates that the jars register with Kafka Connect.
func (j *JVM) Classes() (names []string) {
	j.callMethod("classes", nil, &names)
	return names
}

// Options returns the options that a transform or a predicate declares.
func (j *JVM) Options(class string) (names []string) {
	j.callMethod("options", class, &names)
	return names
}

// Evaluate runs a Groovy script with the string array args, and returns its result as a
// string, or its exception. Each script is compiled once.
func (j *JVM) Evaluate(script string, args ...string) (string, error) {
	var response struct{ Value, Error string }
	j.callMethod("evaluate", map[string]any{"Script": script, "Args": args}, &response)
	if response.Error != "" {
		return "", errors.New(response.Error)
	}
	return response.Value, nil
}

// Record is a Kafka record. A nil field means null.
type Record struct {
	Topic      string
	Partition  *int32
	Timestamp  *int64
	Key, Value []byte
	Headers    []Header
}

// Header is a header of a [Record].
type Header struct {
	Name  string
	Value []byte
}

// Event holds the records of one change, before any transform. Their keys, values and headers
// are in JsonConverter's format, with schemas and with replace.null.with.default=false.
type Event struct {
	Records       []Record
	OffsetEntries int // number of entries in Debezium's source offset map
}

// Result holds the output of Kafka Connect for an [Event].
type Result struct {
	Records    []Record // the records produced before any error
	Error      string   // the exception that would fail the task
	InputError string   // why Kafka Connect cannot represent the input, or ""
}

// Transform passes events through the transforms and converters of a connector configuration.
// If a class rejects its options, the error contains the exception.
func (j *JVM) Transform(config map[string]string, events []Event) ([]Result, error) {
	var response struct {
		Results     []Result
		ConfigError string
	}
	j.callMethod("transform", map[string]any{"Config": config, "Events": events}, &response)
	if response.ConfigError != "" {
		return nil, errors.New(response.ConfigError)
	}
	return response.Results, nil
}
