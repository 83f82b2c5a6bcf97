// Command fetch downloads the dependencies of the tests, the demo and the benchmarks, so that
// no test waits for a download: MySQL, MariaDB, Kafka, Pulsar, a schema registry, an S3 server,
// Debezium and the Python deserializers. CDCD_TEST_ALL adds older and newer servers.
// Cached items are not downloaded again.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"time"

	"cdcd/internal/testenv/connecttest"
	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/javatest"
	"cdcd/internal/testenv/kafkatest"
	"cdcd/internal/testenv/mysqltest"
	"cdcd/internal/testenv/pulsartest"
	"cdcd/internal/testenv/pythontest"
	"cdcd/internal/testenv/registrytest"
	"cdcd/internal/testenv/s3test"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "fetch:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop, the only deferred call, has already run
	}
}

// run downloads every test dependency. One that is unavailable on this machine is reported but
// is not an error, because the tests that need it are skipped.
func run(ctx context.Context) error {
	if err := installJava(ctx); err != nil {
		return err
	}
	var failed error
	get := func(name string, fetchIt func() (string, error)) {
		began := time.Now()
		got, err := fetchIt()
		switch {
		case errors.Is(err, fetch.ErrUnavailable):
			fmt.Printf("%-14s skipped: %v\n", name, err)
		case err != nil:
			failed = errors.Join(failed, fmt.Errorf("%s: %w", name, err))
		default:
			fmt.Printf("%-14s %s, %v\n", name, got, time.Since(began).Round(time.Millisecond))
		}
	}
	for _, v := range mysqltest.Versions() {
		if !mysqltest.Rare(v) || os.Getenv("CDCD_TEST_ALL") != "" {
			get(string(v), func() (string, error) { return mysqltest.Fetch(ctx, v) })
		}
	}
	get("Kafka", func() (string, error) { return kafkatest.Fetch(ctx) })
	for _, v := range []string{connecttest.Written, connecttest.Newest} {
		get("Debezium", func() (string, error) { return v, connecttest.Fetch(ctx, v) })
	}
	get("Pulsar", func() (string, error) {
		jars, err := pulsartest.Fetch(ctx)
		return jars.Got, err
	})
	get("registry", func() (string, error) { return registrytest.Fetch(ctx) })
	get("S3", func() (string, error) { return s3test.Fetch(ctx) })
	get("Java classes", func() (string, error) {
		_, err := javatest.Fetch(ctx)
		return "Kafka Connect, Debezium and Groovy", err
	})
	get("bakdata", func() (string, error) {
		_, err := javatest.FetchBakdata(ctx)
		return "the deserializer of large values", err
	})
	get("Python", func() (string, error) {
		_, err := pythontest.Fetch(ctx, fetch.Announce)
		return "with Confluent's deserializers", err
	})
	return failed
}

// installJava installs Java and Maven with apt-get if they are missing. Without root or apt-get
// it does nothing, and the later Kafka download reports the missing prerequisite.
func installJava(ctx context.Context) error {
	if hasCommand("java") && hasCommand("mvn") || !hasCommand("apt-get") || os.Getuid() != 0 {
		return nil
	}
	fmt.Println("installing Java and Maven, for Kafka ...")
	for _, args := range [][]string{
		{"-q", "update"},
		{"-q", "-y", "install", "--no-install-recommends", "default-jre-headless", "maven"},
	} {
		cmd := exec.CommandContext(ctx, "apt-get", args...)
		cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("apt-get %s: %w\n%s", args[1], err, out)
		}
	}
	return nil
}

func hasCommand(command string) bool {
	_, err := exec.LookPath(command)
	return err == nil
}
