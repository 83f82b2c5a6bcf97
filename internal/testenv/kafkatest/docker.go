package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"

	"github.com/ory/dockertest/v3"
	dc "github.com/ory/dockertest/v3/docker"
)

// startInDocker starts one broker in a container, with the image's transaction.version and JVM
// options. It returns fetch.ErrUnavailable for several brokers, another transaction version
// or Metered, so that Open falls back to local processes.
func startInDocker(_ context.Context, config Config, logf fetch.Logf) (*Cluster, error) {
	if config.Brokers > 1 || config.TransactionVersion != 2 || config.Metered {
		return nil, fmt.Errorf("%w: the Docker provider supports only one unmetered broker with transaction.version 2", fetch.ErrUnavailable)
	}
	pool, err := dockertest.NewPool("")
	if err == nil {
		err = pool.Client.Ping()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: cannot reach a Docker daemon: %w", fetch.ErrUnavailable, err)
	}
	port, err := machine.ReservePort()
	if err != nil {
		return nil, err
	}
	resource, err := pool.RunWithOptions(&dockertest.RunOptions{
		Repository: "apache/kafka", Tag: string(Newest), Env: containerEnv(config, port),
		PortBindings: map[dc.Port][]dc.PortBinding{
			"9092/tcp": {{HostIP: "127.0.0.1", HostPort: strconv.Itoa(port.Number)}},
		},
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("run apache/kafka:%s: %w", Newest, err), port.Release())
	}
	logf("kafkatest: apache/kafka:%s, in Docker at %s", Newest, port.Addr())
	return &Cluster{brokers: []broker{&container{pool: pool, resource: resource, port: port}}}, nil
}

// containerEnv returns the broker configuration as the KAFKA_* environment variables that the
// image expects.
func containerEnv(config Config, port *machine.Port) []string {
	p := commonSettings(1)
	p["process.roles"] = "broker,controller"
	p["node.id"] = "1"
	p["controller.quorum.voters"] = "1@localhost:9093"
	p["listeners"] = "PLAINTEXT://:9092,CONTROLLER://:9093"
	p["advertised.listeners"] = "PLAINTEXT://" + port.Addr()
	p["controller.listener.names"] = "CONTROLLER"
	p["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"
	maps.Copy(p, config.Properties)
	env := []string{"KAFKA_HEAP_OPTS=-Xmx" + config.Heap}
	for _, name := range slices.Sorted(maps.Keys(p)) {
		env = append(env, "KAFKA_"+strings.ToUpper(strings.ReplaceAll(name, ".", "_"))+"="+p[name])
	}
	return env
}

// container is a broker in Docker.
type container struct {
	pool     *dockertest.Pool
	resource *dockertest.Resource
	port     *machine.Port
}

var _ broker = (*container)(nil)

func (c *container) addr() string { return c.port.Addr() }
func (c *container) pid() int     { return 0 }

func (c *container) start(ctx context.Context) error {
	return c.pool.Client.StartContainerWithContext(c.resource.Container.ID, nil, ctx)
}

func (c *container) shutDown(ctx context.Context, mode stopMode) error {
	id := c.resource.Container.ID
	switch mode {
	case stopGracefully:
		return c.pool.Client.StopContainerWithContext(id, uint(time.Minute/time.Second), ctx)
	case stopAbruptly:
		return c.pool.Client.KillContainer(dc.KillContainerOptions{ID: id, Signal: dc.SIGKILL})
	case stopAndRemove:
		return errors.Join(c.pool.Purge(c.resource), c.port.Release())
	}
	return fmt.Errorf("kafkatest: unknown stop mode %d", mode)
}
