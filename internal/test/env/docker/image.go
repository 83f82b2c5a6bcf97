package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"cdcd/internal/test/env/fetch"

	"github.com/ory/dockertest/v3"
	dc "github.com/ory/dockertest/v3/docker"
)

// These labels identify the process that started a container.
const (
	hostLabel = "cdcd.test.host"
	pidLabel  = "cdcd.test.pid"
)

// Image is an image that a running engine has stored.
type Image struct {
	// Native reports whether containers can share this machine's network, files and process IDs.
	Native bool

	pool            *dockertest.Pool
	repository, tag string
	hostname        string // of this machine
}

// FindImage connects to the engine and removes abandoned containers. It returns
// fetch.ErrUnavailable if there is no engine or no such image.
func FindImage(ctx context.Context, repository, tag string) (*Image, error) {
	pool, err := connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: cannot use a Docker engine: %w", fetch.ErrUnavailable, err)
	}
	i := &Image{pool: pool, repository: repository, tag: tag}
	if i.hostname, err = os.Hostname(); err != nil {
		return nil, err
	}
	i.removeAbandoned(ctx)
	if err := i.ensureStored(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w (run docker pull %s)", fetch.ErrUnavailable, err, i)
	}
	info, err := pool.Client.Info()
	if err != nil {
		return nil, fmt.Errorf("%w: inspect the Docker engine: %w", fetch.ErrUnavailable, err)
	}
	confined := strings.Contains(info.DockerRootDir, "/snap/") ||
		slices.ContainsFunc(info.SecurityOptions, regexp.MustCompile("rootless|userns|selinux").MatchString)
	i.Native = !confined && info.Name == i.hostname && strings.HasPrefix(pool.Client.Endpoint(), "unix:")
	return i, nil
}

// ensureStored fails if the engine lacks the image, or pulls it if CDCD_TEST_DOCKER is "pull".
func (i *Image) ensureStored(ctx context.Context) error {
	_, err := i.pool.Client.InspectImage(i.String())
	if !errors.Is(err, dc.ErrNoSuchImage) || os.Getenv("CDCD_TEST_DOCKER") != "pull" {
		return err
	}
	fetch.Announce("pulling %s", i)
	return i.pool.Client.PullImage(dc.PullImageOptions{Context: ctx, Repository: i.repository, Tag: i.tag}, dc.AuthConfiguration{})
}

func connect(ctx context.Context) (*dockertest.Pool, error) {
	if os.Getenv("CDCD_TEST_DOCKER") == "0" {
		return nil, errors.New("CDCD_TEST_DOCKER is 0")
	}
	pool, err := dockertest.NewPool("")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return pool, pool.Client.PingWithContext(ctx)
}

// String returns repository:tag.
func (i *Image) String() string { return i.repository + ":" + i.tag }

// ListenHost returns the address that a server must listen on in its container.
func (i *Image) ListenHost() string {
	if i.Native {
		return "127.0.0.1"
	}
	return "0.0.0.0"
}

// removeAbandoned removes the containers of processes that have exited. It ignores errors,
// because other test processes do the same concurrently.
func (i *Image) removeAbandoned(ctx context.Context) {
	containers, _ := i.pool.Client.ListContainers(dc.ListContainersOptions{
		Context: ctx, All: true, Filters: map[string][]string{"label": {hostLabel + "=" + i.hostname}},
	})
	for _, c := range containers {
		if pid, err := strconv.Atoi(c.Labels[pidLabel]); err == nil && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
			_ = i.pool.Client.RemoveContainer(dc.RemoveContainerOptions{Context: ctx, ID: c.ID, Force: true, RemoveVolumes: true})
		}
	}
}
