package debeziumtest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"cdcd/internal/test/env/fetch"
)

const (
	release      = "3.6.0.Final"
	distribution = "debezium-server-dist-" + release
	minJava      = 21
)

// fetchServer unpacks the distribution, unless it is cached.
func fetchServer(ctx context.Context) (fetch.Entry, error) {
	const artifact = "io.debezium:debezium-server-dist:" + release + ":tar.gz"
	return fetch.Item{Name: distribution, Recipe: artifact, Make: func(ctx context.Context, dir string) (string, error) {
		if err := fetch.Artifact(ctx, dir, artifact); err != nil {
			return "", err
		}
		archive := filepath.Join(dir, distribution+".tar.gz")
		if err := fetch.Untar(archive, dir, func(name string) string { return strings.TrimPrefix(name, "debezium-server/") }); err != nil {
			return "", err
		}
		return "Debezium Server " + release, os.Remove(archive)
	}}.Get(ctx)
}

// findJava returns the path of a java command that can run the server.
func findJava() (string, error) {
	homes, _ := filepath.Glob("/usr/lib/jvm/*") // the pattern is valid
	for _, home := range append([]string{os.Getenv("JAVA_HOME")}, homes...) {
		text, _ := os.ReadFile(filepath.Join(home, "release"))
		_, version, _ := strings.Cut(string(text), `JAVA_VERSION="`)
		var major int
		if _, err := fmt.Sscanf(version, "%d", &major); err == nil && major >= minJava {
			return filepath.Join(home, "bin", "java"), nil
		}
	}
	return "", fmt.Errorf("find Java %d or later in JAVA_HOME or /usr/lib/jvm: %w", minJava, fetch.ErrUnavailable)
}
