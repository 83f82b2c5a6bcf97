package fetch

import (
	"context"
	"os"
	"path/filepath"

	"cdcd/internal/test/env/machine"
)

// Jars copies the dependencies of a pom.xml into dir.
func Jars(ctx context.Context, dir string, pom []byte) error {
	file := filepath.Join(dir, "pom.xml")
	if err := os.WriteFile(file, pom, 0o644); err != nil {
		return err
	}
	return runMaven(ctx, dir, "dependency:copy-dependencies", "-DoutputDirectory="+dir)
}

// Artifact copies one artifact, group:artifact:version[:type[:classifier]],
// into dir.
func Artifact(ctx context.Context, dir, artifact string) error {
	return runMaven(ctx, dir, "dependency:copy", "-Dartifact="+artifact, "-DoutputDirectory="+dir)
}

func runMaven(ctx context.Context, dir string, args ...string) error {
	if err := requireCommands("default-jre-headless and maven", "java", "mvn"); err != nil {
		return err
	}
	// Maven does not lock its local repository.
	cache, err := Dir()
	if err != nil {
		return err
	}
	lock, err := machine.Lock(ctx, filepath.Join(cache, "maven.lock"))
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	// The optimizing compiler would double the CPU time of a download.
	const script = `MAVEN_OPTS="-XX:TieredStopAtLevel=1 $MAVEN_OPTS" exec mvn -q -B "$@"`
	return runCommand(ctx, dir, "sh", append([]string{"-c", script, "mvn"}, args...)...)
}
