package javatest

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"
)

//go:embed pom.xml
var pom string

//go:embed Oracle.java
var source string

// Fetch downloads the Kafka Connect, Debezium and Groovy jars and compiles Oracle.java, unless
// they are already cached. It returns the class path.
func Fetch(ctx context.Context) (string, error) {
	if _, err := exec.LookPath("javac"); err != nil {
		return "", fmt.Errorf("javac, from default-jdk-headless: %w", fetch.ErrUnavailable)
	}
	jars, err := fetch.Item{Name: "java-oracle-jars", Recipe: pom, Make: func(ctx context.Context, dir string) (string, error) {
		return "Kafka Connect, Debezium and Groovy", fetch.Jars(ctx, dir, []byte(pom))
	}}.Get(ctx)
	if err != nil {
		return "", err
	}
	classPath := filepath.Join(jars.Dir, "*")
	classes, err := fetch.Item{Name: "java-oracle", Recipe: source + pom + machine.Java(), Make: func(ctx context.Context, dir string) (string, error) {
		return "the compiled oracle", compileOracle(ctx, dir, classPath)
	}}.Get(ctx)
	return strings.Join([]string{classes.Dir, classPath}, string(os.PathListSeparator)), err
}

func compileOracle(ctx context.Context, dir, classPath string) error {
	file := filepath.Join(dir, "Oracle.java")
	if err := os.WriteFile(file, []byte(source), 0o644); err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, "javac", "-Xlint:all,-path,-classfile", "-Werror", "-proc:none", "-cp", classPath, file).CombinedOutput()
	if err != nil {
		return fmt.Errorf("javac: %w\n%s", err, out)
	}
	return nil
}
