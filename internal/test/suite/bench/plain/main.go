// Command plain is a baseline for benchmarks. It publishes one table's changes to a Kafka topic
// with the usual libraries: go-mysql reads the binlog, encoding/json encodes the records and
// kafka-go sends them. It then stores the position. It delivers at least once and ignores DDL.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/segmentio/kafka-go"
	"golang.org/x/sync/errgroup"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil && !errors.Is(err, context.Canceled) {
		fmt.Fprintln(os.Stderr, "plain:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop, the only deferred call, has already run
	}
}

func run(ctx context.Context) error {
	c := &publisher{writer: &kafka.Writer{
		Balancer: &kafka.Hash{}, RequiredAcks: kafka.RequireAll,
		// Override kafka-go's slow defaults of 100 records per batch and a one-second batch
		// timeout.
		BatchSize: maxBatch, BatchTimeout: time.Millisecond,
	}}
	flag.StringVar(&c.host, "host", "127.0.0.1", "MySQL host")
	flag.UintVar(&c.port, "port", 3306, "MySQL port")
	flag.StringVar(&c.user, "user", "root", "MySQL user, without a password")
	flag.StringVar(&c.database, "database", "", "database of the captured table")
	flag.StringVar(&c.table, "table", "", "table to capture")
	flag.StringVar(&c.state, "state", "", "position file; if it does not exist, take a snapshot first")
	flag.StringVar(&c.writer.Topic, "topic", "", "Kafka topic to write to")
	brokers := flag.String("brokers", "", "comma-separated Kafka broker addresses")
	flag.Parse()
	c.writer.Addr = kafka.TCP(strings.Split(*brokers, ",")...)
	if err := c.loadColumns(ctx); err != nil {
		return err
	}
	from, err := c.loadPosition()
	if errors.Is(err, os.ErrNotExist) {
		from, err = c.snapshotTable(ctx)
	}
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	changes := make(chan change, maxBatch)
	g.Go(func() error { return c.readBinlog(ctx, from, changes) })
	g.Go(func() error { return c.writeBatches(ctx, changes) })
	return g.Wait()
}

// maxBatch is the maximum number of records sent at once.
const maxBatch = 10_000

// publisher publishes one table.
type publisher struct {
	host            string
	port            uint
	user            string
	database, table string
	state           string
	columns         []string
	keys            []string // the columns of the primary key
	writer          *kafka.Writer
}

// change holds either a record or the end position of a transaction.
type change struct {
	message kafka.Message
	end     *mysql.Position
}

// loadPosition returns the last stored position.
func (c *publisher) loadPosition() (p mysql.Position, err error) {
	text, err := os.ReadFile(c.state)
	if err != nil {
		return p, err
	}
	return p, json.Unmarshal(text, &p)
}

func (c *publisher) storePosition(p mysql.Position) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	if err := os.WriteFile(c.state+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(c.state+".new", c.state)
}

// writeBatches sends the queued changes in batches, and stores the position after each batch.
func (c *publisher) writeBatches(ctx context.Context, changes <-chan change) error {
	batch := make([]kafka.Message, 0, maxBatch)
	for {
		var end *mysql.Position
		add := func(one change) {
			if one.end != nil {
				end = one.end
			} else {
				batch = append(batch, one.message)
			}
		}
		select {
		case one := <-changes:
			add(one)
		case <-ctx.Done():
			return ctx.Err()
		}
		for len(changes) > 0 && len(batch) < maxBatch {
			add(<-changes)
		}
		if err := c.writer.WriteMessages(ctx, batch...); err != nil {
			return err
		}
		batch = batch[:0]
		if end == nil {
			continue
		}
		if err := c.storePosition(*end); err != nil {
			return err
		}
	}
}
