package kafkatest

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// Usage is the work that a cluster's brokers have done since they started.
type Usage struct {
	CPU      time.Duration
	Requests int64 // client requests other than Fetch
	LogBytes int64 // appended by the leaders of all topics, including internal topics and markers
}

// Usage reads the brokers' own metrics, so clients need no counting proxy. It requires
// [Config.Metered].
func (c *Cluster) Usage(ctx context.Context) (Usage, error) {
	var sum Usage
	for _, b := range c.brokers {
		p, ok := b.(*process)
		if !ok || !p.config.Metered {
			return Usage{}, errors.New("read broker usage: Config.Metered is not set")
		}
		u, err := p.readUsage(ctx)
		if err != nil {
			return Usage{}, fmt.Errorf("read the usage of broker %d: %w", p.node, err)
		}
		sum = Usage{sum.CPU + u.CPU, sum.Requests + u.Requests, sum.LogBytes + u.LogBytes}
	}
	return sum, nil
}

func (p *process) countersSocket() string { return filepath.Join(p.dir.Path, "counters") }

func (p *process) readUsage(ctx context.Context) (u Usage, err error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", p.countersSocket())
	if err != nil {
		return u, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		return u, err
	}
	if _, err := fmt.Fscan(conn, &u.Requests, &u.LogBytes); err != nil {
		return u, err
	}
	u.CPU, err = machine.CPU(p.pid())
	return u, err
}

//go:embed Counters.java
var countersSource string

// countersFlag returns the JVM flag that loads Counters.java, which it compiles on first use.
func (p *process) countersFlag(ctx context.Context) (string, error) {
	e, err := fetch.Item{Name: "kafka-counters", Recipe: countersSource + machine.Java(), Make: buildCounters}.Get(ctx)
	if err != nil {
		return "", err
	}
	return "-javaagent:" + filepath.Join(e.Dir, "counters.jar") + "=" + p.countersSocket(), nil
}

func buildCounters(ctx context.Context, dir string) (string, error) {
	if _, err := exec.LookPath("javac"); err != nil {
		return "", fmt.Errorf("%w: no javac (install default-jdk-headless)", fetch.ErrUnavailable)
	}
	for name, text := range map[string]string{"Counters.java": countersSource, "manifest": "Premain-Class: Counters\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	for _, args := range [][]string{{"javac", "Counters.java"}, {"jar", "cfm", "counters.jar", "manifest", "Counters.class"}} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("build the metrics agent: %w\n%s", err, out)
		}
	}
	return "the metrics agent", nil
}
