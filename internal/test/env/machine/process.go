package machine

import (
	"context"
	"fmt"
	"os/exec"
	"runtime"
	"syscall"
)

// Process is a child process that is killed when its parent exits for any reason. Its methods
// may be called concurrently.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
}

// Start starts a command in its own process group, so that a terminal interrupt reaches only
// the parent, which can then stop the child gracefully. Send the output to a file; otherwise
// waiting for the child also waits for its pipes to close.
func Start(cmd *exec.Cmd) (*Process, error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
	dieWithParent(cmd.SysProcAttr)
	p := &Process{cmd: cmd, done: make(chan struct{})}
	started := make(chan error)
	go p.run(started)
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start %s: %w", cmd.Path, err)
	}
	return p, nil
}

// run locks its OS thread until the child exits. The kernel kills the child when the thread
// that started it exits, and the Go runtime may otherwise end that thread at any time.
func (p *Process) run(started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer close(p.done)
	err := p.cmd.Start()
	started <- err
	if err == nil {
		_ = p.cmd.Wait() // ignore the error: the child's log shows why it exited
	}
}

// PID is the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed when the process exits.
func (p *Process) Done() <-chan struct{} { return p.done }

// Kill sends SIGKILL and waits for the process to exit.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // fails only if the process has already exited
	<-p.done
}

// Stop sends SIGTERM and waits for the process to exit. If ctx is done first, Stop kills the
// process and returns an error.
func (p *Process) Stop(ctx context.Context) error {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // fails only if the process has already exited
	select {
	case <-p.done:
		return nil
	case <-ctx.Done():
		p.Kill()
		return fmt.Errorf("stop %s: killed because it did not exit in time: %w", p.cmd.Path, ctx.Err())
	}
}
