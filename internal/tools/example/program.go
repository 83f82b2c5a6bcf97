package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"cdcd/internal/test/env/machine"
)

// program is cdcd or a service. It appends to one log file across restarts.
type program struct {
	name, dir, log string
	args, env      []string
	process        *machine.Process // nil while the program is stopped on purpose
}

// start starts the program; ctx does not limit its lifetime.
func (p *program) start(ctx context.Context) (err error) {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), p.args[0], p.args[1:]...)
	cmd.Dir, cmd.Env = p.dir, p.env
	p.process, err = machine.StartLogged(cmd, p.log)
	return err
}

// whileStopped stops the program gracefully, calls f, and starts the program even if f fails.
func (p *program) whileStopped(ctx context.Context, f func() error) error {
	stopping, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err := p.process.Stop(stopping)
	p.process = nil
	if err == nil {
		err = f()
	}
	return errors.Join(err, p.start(ctx))
}

func (p *program) kill() {
	if p.process != nil {
		p.process.Kill()
		p.process = nil
	}
}

// checkAlive returns an error if the program has exited by itself.
func (p *program) checkAlive() error {
	if p.process == nil {
		return nil
	}
	select {
	case <-p.process.Done():
		return fmt.Errorf("%s has exited, so restart make example; its log ends with:\n%s", p.name, machine.LogTail(p.log))
	default:
		return nil
	}
}

// searchLog returns the complete log lines that contain text.
func (p *program) searchLog(text string) (lines []string, err error) {
	log, err := os.ReadFile(p.log)
	for line := range strings.Lines(string(log)) {
		if line, complete := strings.CutSuffix(line, "\n"); complete && strings.Contains(line, text) {
			lines = append(lines, line)
		}
	}
	return lines, err
}
