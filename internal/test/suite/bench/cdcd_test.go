package bench

import (
	"cmp"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
)

// cdcd is a contestant that runs the daemon. The zero value uses the default settings.
type cdcd struct {
	props       map[string]string // overrides the properties of the job
	binary      string            // by default built from this tree
	environment []string
	contract    bool // publish a contract instead of the change topic
}

// install returns the path of a copy of a binary. Linux maps more pages of a file that the linker has
// just written, which would add up to 18 MB to the resident memory.
func install(t *testing.T, binary string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cdcd")
	if out, err := exec.CommandContext(t.Context(), "cp", binary, path).CombinedOutput(); err != nil {
		t.Fatalf("copy %s: %v: %s", binary, err, out)
	}
	return path
}

// ordersContract publishes every column of a table like orders.
const ordersContract = `topic: %s
table: %s.%s
key: [id]
backfill: %t
fields:
  - {name: id, type: int64}
  - {name: customer_id, type: int64}
  - {name: email, type: string}
  - {name: status, type: string}
  - {name: amount, type: "decimal(10,2)"}
  - {name: quantity, type: int32}
  - {name: note, type: string, optional: true}
  - {name: details, type: json, optional: true}
  - {name: created, type: timestamp}
  - {name: updated, type: timestamp}
`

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
	if c.contract {
		delete(props, "table.include.list")
		props["table.exclude.list"] = ".*"
		props["cdcd.contracts"] = fmt.Sprintf(ordersContract, j.topic(), database, j.table, j.snapshot)
	}
	config := daemontest.Config{Binary: cmp.Or(c.binary, r.binary), Environment: c.environment, Pulsar: j.pulsar}
	if j.pulsar == nil {
		config.Kafka = strings.Join(r.brokerAddrs(j.network), ",")
	} else {
		props = daemontest.WithoutKafka(props)
		delete(props, "exactly.once.support")
	}
	config.Connectors = map[string]map[string]string{j.name: props}
	return &daemon{t: t, Daemon: daemontest.New(t, config)}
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
