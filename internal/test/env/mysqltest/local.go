package mysqltest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"cdcd/internal/test/env/machine"
)

// startLocal starts a database server as a process on this machine.
func startLocal(ctx context.Context, spec serverSpec, c config) (*Server, error) {
	programs, err := spec.dist.fetchPrograms(ctx, c.logf)
	if err != nil {
		return nil, err
	}
	template, err := programs.dataTemplate(ctx)
	if err != nil {
		return nil, err
	}
	p := &process{programs: programs, flags: slices.Concat(spec.flags, c.flags)}
	if err := p.reserveResources(ctx, template); err != nil {
		return nil, errors.Join(err, p.close())
	}
	if err := p.start(ctx, nil); err != nil {
		return nil, errors.Join(err, p.close())
	}
	c.logf("mysqltest: %s, %s, on this machine at %s", spec.version, programs.Got, p.port.Addr())
	return &Server{Host: "127.0.0.1", Port: p.port.Number, User: "root", Flavor: spec.flavor, instance: p}, nil
}

// process is a server that runs on this machine.
type process struct {
	programs programs
	flags    []string
	dir      *machine.Dir
	port     *machine.Port
	running  *machine.Process // the latest process, which may have exited
}

var _ instance = (*process)(nil)

// reserveResources creates the data directory and reserves the port.
func (p *process) reserveResources(ctx context.Context, template string) (err error) {
	if p.dir, err = machine.DataDir(); err != nil {
		return err
	}
	if p.port, err = machine.ReservePort(); err != nil {
		return err
	}
	if err := os.Mkdir(p.tmpDir(), 0o700); err != nil {
		return err
	}
	cp := exec.CommandContext(ctx, "cp", "-a", "--reflink=auto", "--sparse=always", template, p.dataDir())
	if out, err := cp.CombinedOutput(); err != nil {
		return fmt.Errorf("copy the initialised data directory: %w: %s", err, out)
	}
	return nil
}

func (p *process) dataDir() string { return p.files().dataDir() }

// tmpDir returns the server's private temporary directory. At startup, MariaDB would delete
// other servers' files from a shared one.
func (p *process) tmpDir() string { return filepath.Join(p.dir.Path, "tmp") }

func (p *process) logFile() string { return filepath.Join(p.dir.Path, "log") }

func (p *process) start(_ context.Context, flags []string) error {
	args := slices.Concat(
		[]string{"--port=" + strconv.Itoa(p.port.Number), "--bind-address=127.0.0.1", "--tmpdir=" + p.tmpDir()}, p.flags, flags)
	cmd := p.programs.serverCommand(p.dataDir(), args...)
	var err error
	p.running, err = machine.StartLogged(cmd, p.logFile())
	return err
}

func (p *process) stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return p.running.Stop(ctx)
}

func (p *process) kill() error {
	p.running.Kill()
	return nil
}

// close kills the server. It needs no graceful shutdown, because the data is removed.
func (p *process) close() error {
	if p.running != nil {
		p.running.Kill()
	}
	return releaseResources(p.port, p.dir)
}

// releaseResources releases a server's port and removes its directory. Either may be nil.
func releaseResources(port *machine.Port, dir *machine.Dir) (err error) {
	if port != nil {
		err = port.Release()
	}
	if dir != nil {
		err = errors.Join(err, dir.Remove())
	}
	return err
}

func (p *process) files() serverFiles    { return serverFiles{p.programs.dist, p.dir} }
func (p *process) pid() int              { return p.running.PID() }
func (p *process) done() <-chan struct{} { return p.running.Done() }

func (p *process) logTail() string { return "\n" + machine.LogTail(p.logFile()) }
