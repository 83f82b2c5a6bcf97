// Command plain copies the changes of one table to a Kafka topic, as a program does that
// is made of the usual libraries for the purpose: go-mysql reads the binlog,
// encoding/json writes the records, kafka-go sends them, and then the position is
// stored. It is a rival in benchmarks. It delivers at least once, and follows no DDL.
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
		os.Exit(1) //nolint:gocritic // the only deferred call was just made
	}
}

func run(ctx context.Context) error {
	c := &copier{writer: &kafka.Writer{
		Balancer: &kafka.Hash{}, RequiredAcks: kafka.RequireAll,
		// By default a batch has 100 records, and waits a second for them.
		BatchSize: most, BatchTimeout: time.Millisecond,
	}}
	flag.StringVar(&c.host, "host", "127.0.0.1", "where the server is")
	flag.UintVar(&c.port, "port", 3306, "its port")
	flag.StringVar(&c.user, "user", "root", "who logs in, without a password")
	flag.StringVar(&c.database, "database", "", "the table's")
	flag.StringVar(&c.table, "table", "", "the table")
	flag.StringVar(&c.state, "state", "", "the file of the position; as long as it does not exist, the rows are copied first")
	flag.StringVar(&c.writer.Topic, "topic", "", "where the records go")
	brokers := flag.String("brokers", "", "Kafka's addresses, with commas")
	flag.Parse()
	c.writer.Addr = kafka.TCP(strings.Split(*brokers, ",")...)
	if err := c.describe(ctx); err != nil {
		return err
	}
	from, err := c.position()
	if errors.Is(err, os.ErrNotExist) {
		from, err = c.copy(ctx)
	}
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	changes := make(chan change, most)
	g.Go(func() error { return c.read(ctx, from, changes) })
	g.Go(func() error { return c.write(ctx, changes) })
	return g.Wait()
}

// most is how many records are sent at once.
const most = 10_000

// copier copies one table.
type copier struct {
	host            string
	port            uint
	user            string
	database, table string
	state           string
	columns         []string
	keys            []string // the columns of the primary key
	writer          *kafka.Writer
}

// change is a record, and the place behind its transaction once that is over.
type change struct {
	message kafka.Message
	end     *mysql.Position
}

// position is what was stored last.
func (c *copier) position() (p mysql.Position, err error) {
	text, err := os.ReadFile(c.state)
	if err != nil {
		return p, err
	}
	return p, json.Unmarshal(text, &p)
}

func (c *copier) store(p mysql.Position) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	if err := os.WriteFile(c.state+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(c.state+".new", c.state)
}

// write sends what is there, as much of it as possible at once, and stores the position.
func (c *copier) write(ctx context.Context, changes <-chan change) error {
	batch := make([]kafka.Message, 0, most)
	for {
		var end *mysql.Position
		take := func(one change) {
			if one.end != nil {
				end = one.end
			} else {
				batch = append(batch, one.message)
			}
		}
		select {
		case one := <-changes:
			take(one)
		case <-ctx.Done():
			return ctx.Err()
		}
		for len(changes) > 0 && len(batch) < most {
			take(<-changes)
		}
		if err := c.writer.WriteMessages(ctx, batch...); err != nil {
			return err
		}
		batch = batch[:0]
		if end == nil {
			continue
		}
		if err := c.store(*end); err != nil {
			return err
		}
	}
}
