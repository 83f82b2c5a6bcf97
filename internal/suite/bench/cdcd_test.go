package bench

import (
	"maps"
	"strings"
	"testing"
	"time"

	"cdcd/internal/testenv/daemontest"
)

// cdcd is a contestant that runs the daemon. The zero value uses the default settings.
type cdcd struct {
	props       map[string]string // overrides the properties of the job
	binary      string            // by default built from this tree
	environment []string
}

func (c cdcd) prepare(t *testing.T, r *rig, j job) runner {
	t.Helper()
	d := c.newDaemon(t, r, j)
	if !j.snapshot {
		d.start()
		d.Ready()
		d.stop()
	}
	return d
}

func (c cdcd) newDaemon(t *testing.T, r *rig, j job) *daemon {
	t.Helper()
	props := r.properties(j)
	props["exactly.once.support"] = "required"
	maps.Copy(props, c.props)
	return &daemon{t: t, Daemon: daemontest.New(t, daemontest.Config{
		Binary: c.binary, Environment: c.environment, Kafka: strings.Join(r.brokerAddrs(j.network), ","),
		Connectors: map[string]map[string]string{j.name: props},
	})}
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
		d.t.Fatalf("cdcd exited with code %d", code)
	}
}
