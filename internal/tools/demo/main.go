// Command demo shows cdcd at work: it starts a real MySQL, builds and starts
// "cdcd dev" as a user would, changes rows, and prints the events that arrive.
// With DEMO_EXIT=1 it ends after 20 events.
package main

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/retry"
)

// exitAfterEvents is the number of events after which the demo exits if DEMO_EXIT=1 is set.
const exitAfterEvents = 20

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil && !errors.Is(err, context.Canceled) {
		fmt.Fprintln(os.Stderr, "demo:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop, the only deferred call, has already run
	}
}

func run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "cdcd-demo-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	printStatus("fetching (once) and starting MySQL ...")
	server, err := mysqltest.Open(ctx, mysqltest.MySQL97, printStatus, mysqltest.FullMetadata())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	db, err := createShop(ctx, server)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	binary := filepath.Join(dir, "cdcd")
	printStatus("building cdcd ...")
	build := exec.CommandContext(ctx, "go", "build", "-o", binary, "./cmd/cdcd")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return fmt.Errorf("build cdcd: %w", err)
	}
	return runDemo(ctx, binary, server, db)
}

func printStatus(format string, args ...any) { fmt.Printf("# "+format+"\n", args...) }

// createShop creates the table that the demo captures.
func createShop(ctx context.Context, server *mysqltest.Server) (*sql.DB, error) {
	db, err := sql.Open("mysql", server.DSN())
	if err != nil {
		return nil, err
	}
	for _, stmt := range []string{
		"CREATE DATABASE shop",
		`CREATE TABLE shop.orders (id INT AUTO_INCREMENT PRIMARY KEY, customer VARCHAR(40) NOT NULL,
			items INT, status ENUM('new','paid','sent') NOT NULL DEFAULT 'new', placed DATETIME(3))`,
	} {
		if _, err := db.ExecContext(ctx, stmt); err != nil {
			return nil, errors.Join(err, db.Close())
		}
	}
	return db, nil
}

// runDemo runs cdcd, changes rows and prints the events until interrupted. With DEMO_EXIT=1, it
// stops after exitAfterEvents events.
func runDemo(ctx context.Context, binary string, server *mysqltest.Server, db *sql.DB) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	dsn := fmt.Sprintf("mysql://root@%s:%d", server.Host, server.Port)
	args := []string{"dev", "--mysql", dsn, "--tables", "shop.orders", "--kafka", "127.0.0.1:0", "--http", "127.0.0.1:0"}
	printStatus("cdcd %s", strings.Join(args, " "))
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		defer cancel()
		bootstrap, page, err := readAddresses(out)
		if err != nil {
			return err
		}
		if err := awaitStreaming(ctx, strings.TrimSuffix(page, "/ui")); err != nil {
			return err
		}
		g.Go(func() error { return changeOrders(ctx, db) })
		return printEvents(ctx, bootstrap, page)
	})
	err = g.Wait()
	return errors.Join(err, cmd.Wait())
}

// readAddresses returns the addresses of the broker and the status page once cdcd prints them. It
// keeps draining the output so that cdcd never blocks on a write.
func readAddresses(out io.Reader) (bootstrap, page string, err error) {
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		switch key, value, _ := strings.Cut(lines.Text(), "="); key {
		case "kafka.bootstrap.servers":
			bootstrap = value
		case "status.page":
			go func() { _, _ = io.Copy(io.Discard, out) }()
			return bootstrap, value, nil
		}
	}
	return "", "", errors.Join(errors.New("cdcd exited before it was ready"), lines.Err())
}

// awaitStreaming waits until the node at url is ready. "cdcd dev" prints its addresses earlier, and
// takes no snapshot, so it would not publish a row that is inserted before then.
func awaitStreaming(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", http.NoBody)
	for err == nil {
		var response *http.Response
		if response, err = http.DefaultClient.Do(request); err != nil {
			break
		}
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return nil
		}
		err = retry.Sleep(ctx, 50*time.Millisecond)
	}
	return fmt.Errorf("wait for cdcd to stream: %w", err)
}

// changeOrders inserts, updates and deletes a few orders per second.
func changeOrders(ctx context.Context, db *sql.DB) error {
	tick := time.NewTicker(150 * time.Millisecond)
	defer tick.Stop()
	customers := []string{"Anne", "Ben", "Çelik", "Dagny"}
	for n := 1; ; n++ {
		stmt, args := "INSERT INTO shop.orders (customer, items, placed) VALUES (?, ?, NOW(3))", []any{customers[n%4], n * 5}
		switch n % 3 {
		case 0:
			stmt, args = "UPDATE shop.orders SET status = 'paid', items = items + 1 WHERE id = ?", []any{n / 2}
		case 2:
			if n%2 == 0 {
				stmt, args = "DELETE FROM shop.orders WHERE id = ?", []any{n / 3}
			}
		}
		if _, err := db.ExecContext(ctx, stmt, args...); err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// printEvents consumes the demo's topics and prints their records.
func printEvents(ctx context.Context, bootstrap, page string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ConsumeTopics(`^shop\.shop\..*`), kgo.ConsumeRegex(),
		kgo.MetadataMaxAge(time.Second), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer client.Close()
	printStatus("status page: %s", page)
	for seen := 0; ; {
		erase := showFooter("# status page: " + page)
		fetches := client.PollFetches(ctx)
		erase()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		for r := range fetches.RecordsAll() {
			seen++
			fmt.Printf("%s  key=%s\n    %s\n", r.Topic, r.Key, orTombstone(r.Value))
		}
		if seen >= exitAfterEvents && os.Getenv("DEMO_EXIT") == "1" {
			printStatus("%d events seen", seen)
			return nil
		}
	}
}

// showFooter shows a line below the events on a terminal, where earlier output scrolls away within
// a second.
func showFooter(line string) (erase func()) {
	if info, err := os.Stdout.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return func() {}
	}
	fmt.Print(line)
	return func() { fmt.Print("\r\x1b[K") }
}

func orTombstone(value []byte) string {
	if value == nil {
		return "(tombstone)"
	}
	return string(value)
}
