package registrytest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"
)

// version is that of Apicurio: the last one with its server on Maven.
const version = "2.3.1.Final"

// Fetch downloads the registry, unless it is in the cache, and says what it is.
func Fetch(ctx context.Context) (string, error) {
	server, err := program().Get(ctx)
	if err != nil {
		return "", err
	}
	_, err = classes(server).Get(ctx)
	return server.Got, err
}

// program is the cache's folder of the server.
func program() fetch.Item {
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

// classes is the cache's folder of the classes that the server loads, as Java keeps them
// ready (class data sharing): with them it starts in half the time.
func classes(server fetch.Entry) fetch.Item {
	return fetch.Item{
		Name: filepath.Base(server.Dir) + "-quick", Recipe: server.Got + ", " + machine.Java(),
		Make: func(ctx context.Context, dir string) (_ string, err error) {
			r := &Registry{program: server.Dir, flags: []string{"-XX:ArchiveClassesAtExit=" + archive(dir)}}
			defer func() { err = errors.Join(err, r.close()) }()
			if err := r.prepare(); err != nil {
				return "", err
			}
			if err := r.run(ctx); err != nil {
				return "", err
			}
			return "classes of " + server.Got, r.process.Stop(ctx)
		},
	}
}

func archive(dir string) string { return filepath.Join(dir, "classes.jsa") }

// command is the server as it runs on a port, with its data in a folder. Each answer is on
// the disk before it is given, and clients that ask at once wait for each other.
func command(program string, flags []string, port *machine.Port, data string) *exec.Cmd {
	args := append([]string{"-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}, flags...)
	cmd := exec.CommandContext(context.Background(), "java", append(args,
		"-Dquarkus.http.host=127.0.0.1", fmt.Sprintf("-Dquarkus.http.port=%d", port.Number),
		"-jar", filepath.Join(program, "apicurio-registry-app-"+version+"-runner.jar"))...)
	cmd.Env = append(os.Environ(), "REGISTRY_DATASOURCE_URL="+strings.Join([]string{"jdbc:h2:file:" + data, "FILE_LOCK=NO", "DB_CLOSE_DELAY=-1", "WRITE_DELAY=0", "LOCK_TIMEOUT=10000"}, ";"))
	return cmd
}
