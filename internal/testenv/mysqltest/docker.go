package mysqltest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"

	"github.com/ory/dockertest/v3"
	dc "github.com/ory/dockertest/v3/docker"
)

// startInDocker starts a database server in a Docker container.
func startInDocker(_ context.Context, spec serverSpec, c config) (*Server, error) {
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
		Repository: spec.image, Tag: spec.tag, Cmd: slices.Concat(spec.flags, c.flags),
		Env: []string{
			"MYSQL_ALLOW_EMPTY_PASSWORD=yes", "MYSQL_ROOT_HOST=%",
			"MARIADB_ALLOW_EMPTY_ROOT_PASSWORD=yes", "MARIADB_ROOT_HOST=%",
		},
		PortBindings: map[dc.Port][]dc.PortBinding{
			"3306/tcp": {{HostIP: "127.0.0.1", HostPort: strconv.Itoa(port.Number)}},
		},
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("run %s:%s: %w", spec.image, spec.tag, err), port.Release())
	}
	c.logf("mysqltest: %s, %s:%s, in Docker at %s", spec.version, spec.image, spec.tag, port.Addr())
	return &Server{
		Host: "127.0.0.1", Port: port.Number, User: "root", Flavor: spec.flavor,
		instance: &container{pool: pool, resource: resource, port: port},
	}, nil
}

// container is a server in Docker.
type container struct {
	external // embedded for its no-op pid, done and logTail methods
	pool     *dockertest.Pool
	resource *dockertest.Resource
	port     *machine.Port
}

var _ instance = (*container)(nil)

func (c *container) start(ctx context.Context, flags []string) error {
	if len(flags) > 0 {
		return errors.New("a container's flags cannot be changed")
	}
	return c.pool.Client.StartContainerWithContext(c.resource.Container.ID, nil, ctx)
}

func (c *container) stop(ctx context.Context) error {
	return c.pool.Client.StopContainerWithContext(c.resource.Container.ID, uint(time.Minute/time.Second), ctx)
}

func (c *container) kill() error {
	return c.pool.Client.KillContainer(dc.KillContainerOptions{ID: c.resource.Container.ID, Signal: dc.SIGKILL})
}

func (c *container) close() error {
	return errors.Join(c.pool.Purge(c.resource), c.port.Release())
}
