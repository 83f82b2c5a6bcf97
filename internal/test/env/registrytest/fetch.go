package registrytest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// version is the last Apicurio release whose server is published on Maven.
const version = "2.3.1.Final"

// Fetch downloads the registry unless it is cached, and returns its name and version.
func Fetch(ctx context.Context) (string, error) {
	server, err := serverItem().Get(ctx)
	if err != nil {
		return "", err
	}
	_, err = classArchiveItem(server).Get(ctx)
	return server.Got, err
}

// serverItem returns the cache item for the registry server.
func serverItem() fetch.Item {
	const artifact = "io.apicurio:apicurio-registry-app:" + version + ":tar.gz:all"
	return fetch.Item{
		Name: "apicurio-" + version, Recipe: artifact,
		Make: func(ctx context.Context, dir string) (string, error) {
			if err := fetch.Artifact(ctx, dir, artifact); err != nil {
				return "", err
			}
			archive := filepath.Join(dir, "apicurio-registry-app-"+version+"-all.tar.gz")
			if err := fetch.Untar(archive, dir, func(name string) string { return name }); err != nil {
				return "", err
			}
			return "Apicurio Registry " + version, os.Remove(archive)
		},
	}
}

// classArchiveItem returns the cache item for the server's class data sharing archive, which
// halves the startup time.
func classArchiveItem(server fetch.Entry) fetch.Item {
	return fetch.Item{
		Name: filepath.Base(server.Dir) + "-quick", Recipe: server.Got + ", " + machine.Java(),
		Make: func(ctx context.Context, dir string) (_ string, err error) {
			r := &Registry{program: server.Dir, flags: []string{"-XX:ArchiveClassesAtExit=" + archivePath(dir)}}
			defer func() { err = errors.Join(err, r.close()) }()
			if err := r.reserveResources(); err != nil {
				return "", err
			}
			if err := r.startProcess(ctx); err != nil {
				return "", err
			}
			return "classes of " + server.Got, r.process.Stop(ctx)
		},
	}
}

func archivePath(dir string) string { return filepath.Join(dir, "classes.jsa") }

// serverCommand returns the command that runs the registry with the given port and data path.
// In the registry's H2 database, WRITE_DELAY=0 lets schemas survive a kill, and a long
// LOCK_TIMEOUT keeps concurrent requests from failing.
func serverCommand(program string, flags []string, port *machine.Port, data string) *exec.Cmd {
	args := append(machine.QuickJVM("-Xmx256m"), flags...)
	cmd := exec.CommandContext(context.Background(), "java", append(args,
		"-Dquarkus.http.host=127.0.0.1", fmt.Sprintf("-Dquarkus.http.port=%d", port.Number),
		"-jar", filepath.Join(program, "apicurio-registry-app-"+version+"-runner.jar"))...)
	cmd.Env = append(os.Environ(), "REGISTRY_DATASOURCE_URL="+strings.Join([]string{"jdbc:h2:file:" + data, "FILE_LOCK=NO", "DB_CLOSE_DELAY=-1", "WRITE_DELAY=0", "LOCK_TIMEOUT=10000"}, ";"))
	return cmd
}
