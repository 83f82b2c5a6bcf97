package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/ory/dockertest/v3"
	dc "github.com/ory/dockertest/v3/docker"
)

// Container is a server that keeps its port and data across restarts. The caller must call
// Remove, even if Start fails.
type Container struct {
	Image *Image
	Env   []string
	// Port is the server's port, both in the container and on this machine.
	Port int
	// SharedDir, if set, is mounted at the same path, and the server starts as the current user.
	// It requires a native engine.
	SharedDir string

	resource *dockertest.Resource
	done     chan struct{}
}

// Start runs the image with args. Docker cannot change a container's arguments, so a restart
// moves the volumes to a new container.
func (c *Container) Start(args ...string) error {
	pool := c.Image.pool
	options := &dockertest.RunOptions{
		Repository: c.Image.repository, Tag: c.Image.tag, Env: c.Env, Cmd: args,
		ExposedPorts: []string{c.portName()},
		Labels:       map[string]string{hostLabel: c.Image.hostname, pidLabel: strconv.Itoa(os.Getpid())},
	}
	if c.SharedDir != "" {
		options.Mounts = []string{c.SharedDir + ":" + c.SharedDir}
		options.User = fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid())
	}
	resource, err := pool.RunWithOptions(options, c.configureHost)
	if err != nil {
		return fmt.Errorf("run %s: %w", c.Image, err)
	}
	err = c.Remove() // the engine keeps the volumes that the new container uses
	done := make(chan struct{})
	c.resource, c.done = resource, done
	go func() {
		defer close(done)
		_, _ = pool.Client.WaitContainer(resource.Container.ID) // the log shows why the server exited
	}()
	return err
}

func (c *Container) portName() string { return strconv.Itoa(c.Port) + "/tcp" }

func (c *Container) configureHost(host *dc.HostConfig) {
	host.PublishAllPorts = false // dockertest would publish the image's ports on every address
	if c.resource != nil {
		host.VolumesFrom = []string{c.resource.Container.ID}
	}
	if c.Image.Native {
		host.NetworkMode = "host"
		return
	}
	host.PortBindings = map[dc.Port][]dc.PortBinding{
		dc.Port(c.portName()): {{HostIP: "127.0.0.1", HostPort: strconv.Itoa(c.Port)}},
	}
}

// Stop sends SIGTERM and waits for the server to exit. "docker stop" would not work, because
// dockertest sets the stop signal to SIGWINCH.
func (c *Container) Stop(ctx context.Context) error { return c.signalAndWait(ctx, dc.SIGTERM) }

// Kill sends SIGKILL and waits for the server to exit.
func (c *Container) Kill() error { return c.signalAndWait(context.Background(), dc.SIGKILL) }

func (c *Container) signalAndWait(ctx context.Context, signal dc.Signal) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err := c.Image.pool.Client.KillContainer(dc.KillContainerOptions{Context: ctx, ID: c.resource.Container.ID, Signal: signal})
	select {
	case <-c.done:
		return nil // the request fails if the server had already exited
	case <-ctx.Done():
		return fmt.Errorf("stop %s: %w", c.Image, errors.Join(err, ctx.Err()))
	}
}

// Remove kills the server and removes its container and volumes.
func (c *Container) Remove() error {
	if c.resource == nil {
		return nil
	}
	if err := c.resource.Close(); err != nil {
		return fmt.Errorf("remove the container of %s: %w", c.Image, err)
	}
	<-c.done
	return nil
}

// PID returns the server's process ID on a native engine, and otherwise 0.
func (c *Container) PID() int {
	if !c.Image.Native {
		return 0
	}
	return c.resource.Container.State.Pid
}

// Done returns a channel that is closed when the server exits.
func (c *Container) Done() <-chan struct{} { return c.done }

// LogTail returns the end of the server's output.
func (c *Container) LogTail() string {
	var out strings.Builder
	if err := c.Image.pool.Client.Logs(dc.LogsOptions{
		Container: c.resource.Container.ID, Tail: "30", Stdout: true, Stderr: true, OutputStream: &out, ErrorStream: &out,
	}); err != nil {
		return "read the container's log: " + err.Error()
	}
	return out.String()
}
