package bench

import (
	"testing"
	"time"

	"cdcd/internal/testenv/daemontest"
)

// cdcd has its defaults, but for how it delivers.
type cdcd struct {
	delivery    string
	binary      string // by default built from this tree
	environment []string
}

func (c cdcd) prepare(t *testing.T, r *rig, j job) runner {
	t.Helper()
	props := r.properties(j)
	props["exactly.once.support"] = c.delivery
	d := &daemon{t: t, Daemon: daemontest.New(t, daemontest.Config{
		Binary: c.binary, Environment: c.environment, Kafka: r.kafka.Bootstrap(), Connectors: map[string]map[string]string{j.name: props},
	})}
	if !j.copies {
		d.start()
		d.Ready()
		d.stop()
	}
	return d
}

type daemon struct {
	*daemontest.Daemon

	t *testing.T
}

func (d *daemon) start()              { d.Start() }
func (d *daemon) used() time.Duration { return cpu(d.t, d.PID()) }

func (d *daemon) stop() {
	d.t.Helper()
	if code, _ := d.Stop(); code != 0 {
		d.t.Fatalf("cdcd ended with %d", code)
	}
}
