package mysqltest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/test/env/docker"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// startInDocker starts a database server in a Docker container.
func startInDocker(ctx context.Context, spec serverSpec, c config) (*Server, error) {
	if slices.ContainsFunc(c.flags, func(flag string) bool { return strings.Contains(flag, "=/") }) {
		return nil, fmt.Errorf("%w: a container cannot read the files that the flags name", fetch.ErrUnavailable)
	}
	image, err := docker.FindImage(ctx, spec.image, spec.tag)
	if err != nil {
		return nil, err
	}
	if !image.Native { // prefer a server that supports every test
		if s, err := startLocal(ctx, spec, c); !errors.Is(err, fetch.ErrUnavailable) {
			return s, err
		}
	}
	k := &container{spec: spec, flags: c.flags, Container: docker.Container{
		Image: image,
		// MariaDB's image accepts these names too. A local server has no time zone tables either.
		Env: []string{"MYSQL_ALLOW_EMPTY_PASSWORD=yes", "MYSQL_INITDB_SKIP_TZINFO=yes"},
	}}
	if err := k.reserveResources(); err != nil {
		return nil, errors.Join(err, k.close())
	}
	s := &Server{Host: "127.0.0.1", Port: k.Port, User: "root", Flavor: spec.flavor, instance: k}
	if err := k.initialiseAndStart(ctx, s); err != nil {
		return nil, errors.Join(err, k.close())
	}
	c.logf("mysqltest: %s, %s, in Docker at %s", spec.version, image, s.Addr())
	return s, nil
}

// container is a server in Docker.
type container struct {
	docker.Container
	spec  serverSpec
	flags []string // the test's flags
	port  *machine.Port
	dir   *machine.Dir // nil unless the engine is native
}

var _ instance = (*container)(nil)

func (c *container) reserveResources() (err error) {
	if c.port, err = machine.ReservePort(); err != nil {
		return err
	}
	c.Port = c.port.Number
	if !c.Image.Native {
		return nil
	}
	if c.dir, err = machine.DataDir(); err != nil {
		return err
	}
	c.SharedDir = serverFiles{dir: c.dir}.dataDir()
	return os.Mkdir(c.SharedDir, 0o755)
}

// initialiseAndStart lets the image create the data directory, and then restarts the server. The
// first run writes no binlog, because tests expect an empty one. It omits the test's flags,
// because one such as --super-read-only would make the image's statements fail.
func (c *container) initialiseAndStart(ctx context.Context, s *Server) error {
	flags := append(c.baseFlags(), "--skip-log-bin")
	var cleanup []string
	if s.Flavor == MySQL {
		flags = append(flags, "--gtid-mode=OFF")
	} else { // the image's own accounts would prevent the server's reuse
		cleanup = []string{"DROP USER IF EXISTS healthcheck@localhost, healthcheck@'127.0.0.1', healthcheck@'::1'"}
	}
	if err := c.Start(flags...); err != nil {
		return err
	}
	if err := s.waitUntilReady(ctx); err != nil {
		return err
	}
	if err := errors.Join(s.execOnNewConn(ctx, cleanup), c.Stop(ctx)); err != nil {
		return err
	}
	return c.start(ctx, nil)
}

func (c *container) baseFlags() []string {
	return append([]string{
		"--port=" + strconv.Itoa(c.Port), "--bind-address=" + c.Image.ListenHost(),
		"--datadir=" + cmp.Or(c.SharedDir, "/var/lib/mysql"), "--socket=/var/run/mysqld/mysqld.sock", "--secure-file-priv=",
	}, c.spec.flags...)
}

// start ignores the image's option files, which change defaults such as the character set.
func (c *container) start(_ context.Context, flags []string) error {
	return c.Start(slices.Concat([]string{"--no-defaults"}, c.baseFlags(), c.flags, flags)...)
}

func (c *container) close() error { return errors.Join(c.Remove(), releaseResources(c.port, c.dir)) }

func (c *container) stop(ctx context.Context) error { return c.Stop(ctx) }
func (c *container) kill() error                    { return c.Kill() }
func (c *container) pid() int                       { return c.PID() }
func (c *container) done() <-chan struct{}          { return c.Done() }
func (c *container) logTail() string                { return "\n" + c.LogTail() }
func (c *container) files() serverFiles             { return serverFiles{c.spec.dist, c.dir} }
