package debeziumtest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// FileStorage contains the properties that keep the offsets and the schema history in Server.Dir.
const FileStorage = `debezium.source.offset.storage.file.filename=data/offsets.dat
debezium.source.schema.history.internal=io.debezium.storage.file.history.FileSchemaHistory
debezium.source.schema.history.internal.file.filename=data/history.dat
`

// Config configures a server.
type Config struct {
	Properties  string   // the content of application.properties
	Environment []string // NAME=value pairs; the test's environment is not inherited
	JVM         []string // additional JVM options
}

// Server is a Debezium Server process that runs until the test ends.
type Server struct {
	*machine.Process

	Dir string // the working directory
}

// Start starts a server and waits until it reads the binlog. It skips the test if Java or Maven
// is missing.
func Start(t testing.TB, config Config) *Server {
	t.Helper()
	s, log := &Server{Dir: t.TempDir()}, new(daemontest.Log)
	err := s.start(t.Context(), config, log)
	fetch.Require(t, err)
	t.Cleanup(func() {
		s.Kill()
		if t.Failed() {
			t.Logf("log of Debezium Server:\n%s", log.Tail(8<<10))
		}
	})
	daemontest.Until(t, 2*time.Minute, "Debezium Server reads the binlog", s.Done(), func() bool {
		return strings.Contains(log.String(), "Connected to binlog at")
	})
	return s
}

func (s *Server) start(ctx context.Context, config Config, log *daemontest.Log) error {
	java, err := findJava()
	if err != nil {
		return err
	}
	home, err := fetchServer(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(os.Mkdir(filepath.Join(s.Dir, "data"), 0o755), os.Mkdir(filepath.Join(s.Dir, "config"), 0o755),
		os.WriteFile(filepath.Join(s.Dir, "config", "application.properties"), []byte(config.Properties), 0o600)); err != nil {
		return err
	}
	classPath := filepath.Join(home.Dir, distribution+"-runner.jar") + string(os.PathListSeparator) + filepath.Join(home.Dir, "lib", "*")
	cmd := exec.CommandContext(context.WithoutCancel(ctx), java, slices.Concat(config.JVM, []string{
		"--add-opens=java.base/java.lang=ALL-UNNAMED", "-Djava.io.tmpdir=" + s.Dir,
		"-Dquarkus.http.host=127.0.0.1", "-Dquarkus.http.port=0", "-Dquarkus.otel.sdk.disabled=true", "-Dquarkus.log.console.json=false",
		"-cp", classPath, "io.debezium.server.Main",
	})...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.Dir, log, log
	cmd.Env = append([]string{"TZ=UTC"}, config.Environment...)
	fetch.Announce("debeziumtest: %s on this machine", home.Got)
	s.Process, err = machine.Start(cmd)
	return err
}
