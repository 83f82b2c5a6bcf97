package mysqltest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// Binlogs returns the names of the server's binlog files, oldest first. It returns
// fetch.ErrUnavailable unless the files are on this machine.
func (s *Server) Binlogs() ([]string, error) {
	p, err := s.localFiles()
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(filepath.Join(p.dataDir(), "binlog.index"))
	if err != nil {
		return nil, fmt.Errorf("list the binlogs: %w", err)
	}
	names := strings.Fields(string(text))
	for i := range names {
		names[i] = filepath.Base(names[i]) // MySQL writes ./binlog.000001
	}
	return names, nil
}

// Binlog returns the output of the server's mysqlbinlog for one file, with decoded row events
// and column types. Read returns an error if mysqlbinlog fails. The server need not be running.
// Events that it writes during the call may be truncated. name may be a path from SaveBinlog.
func (s *Server) Binlog(ctx context.Context, name string) (io.ReadCloser, error) {
	p, err := s.localFiles()
	if err != nil {
		return nil, err
	}
	tools, err := p.fetchTools(ctx)
	if err != nil {
		return nil, err
	}
	return tools.printBinlog(ctx, p.dataDir(), name)
}

// ReadBinlog returns the current content of a binlog file.
func (s *Server) ReadBinlog(name string) ([]byte, error) {
	p, err := s.localFiles()
	if err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(p.dataDir(), name))
}

// DataDir returns the directory that contains the server's data and binlog files.
func (s *Server) DataDir() (string, error) {
	p, err := s.localFiles()
	if err != nil {
		return "", err
	}
	return p.dataDir(), nil
}

// SaveBinlog creates a hard link to a binlog file and returns its path. The link survives a
// purge or a reset of the binlog, and is removed when the test ends.
func (s *Server) SaveBinlog(t testing.TB, name string) string {
	t.Helper()
	p, err := s.localFiles()
	if err != nil {
		t.Skip(err)
	}
	dir, err := os.MkdirTemp(p.dir.Path, "saved") //nolint:usetesting // a link cannot cross file systems
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	path := filepath.Join(dir, name)
	if err := os.Link(filepath.Join(p.dataDir(), name), path); err != nil {
		t.Fatal(err)
	}
	return path
}

// serverFiles locates a server's data, and the tools that read it.
type serverFiles struct {
	dist
	dir *machine.Dir // nil if the data is not on this machine
}

func (f serverFiles) dataDir() string { return filepath.Join(f.dir.Path, "data") }

func (s *Server) localFiles() (serverFiles, error) {
	f := s.instance.files()
	if f.dir == nil {
		return f, fmt.Errorf("%w: cannot read the binlog files of the server at %s", fetch.ErrUnavailable, s.Addr())
	}
	return f, nil
}

func (p programs) printBinlog(ctx context.Context, dir, file string) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	cmd := p.newCommand(ctx, p.printer, "--no-defaults", "--verify-binlog-checksum", "--base64-output=DECODE-ROWS", "-vv", file)
	out := &commandOutput{cmd: cmd, cancel: cancel}
	cmd.Dir, cmd.Stderr = dir, &out.stderr
	var err error
	if out.stdout, err = cmd.StdoutPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("print a binlog: %w", err)
	}
	return out, nil
}

// commandOutput reads the standard output of a command.
type commandOutput struct {
	cmd     *exec.Cmd
	cancel  context.CancelFunc
	stdout  io.Reader
	stderr  bytes.Buffer
	exitErr error // io.EOF if the command succeeded; nil while it runs
}

func (o *commandOutput) Read(b []byte) (int, error) {
	if o.exitErr != nil {
		return 0, o.exitErr
	}
	n, err := o.stdout.Read(b)
	if errors.Is(err, io.EOF) {
		err = o.wait()
	}
	return n, err
}

func (o *commandOutput) wait() error {
	o.exitErr = io.EOF
	if err := o.cmd.Wait(); err != nil {
		o.exitErr = fmt.Errorf("print a binlog: %w\n%s", err, o.stderr.Bytes())
	}
	return o.exitErr
}

// Close kills the command if it is still running.
func (o *commandOutput) Close() error {
	o.cancel()
	if o.exitErr == nil {
		_ = o.wait() // a killed command is expected to fail
	}
	return nil
}
