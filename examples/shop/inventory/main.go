// Command inventory reduces the stock for each payment, and keeps read models of the products, their
// images and the order lines. It exits if it cannot apply a record, and a restart retries that record.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	_ "github.com/go-sql-driver/mysql"
	"github.com/twmb/franz-go/pkg/kgo"

	cdcd "cdcd/clients/go"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	if ctx.Err() == nil {
		log.Fatal(err)
	}
	stop()
}

func run(ctx context.Context) error {
	db, err := sql.Open("mysql", os.Getenv("INVENTORY_DSN"))
	if err != nil {
		return err
	}
	defer db.Close()
	s, err := openService(ctx, db, os.Getenv("STORE_URL"))
	if err != nil {
		return err
	}
	kafka, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BROKERS"), ",")...),
		kgo.ConsumerGroup("inventory"), kgo.ConsumeTopics(paymentsTopic, productsTopic, imagesTopic, linesTopic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll())
	if err != nil {
		return err
	}
	defer kafka.Close()
	for err == nil {
		err = poll(ctx, kafka, s)
	}
	return err
}

// poll processes a batch of records, and then commits their offsets.
func poll(ctx context.Context, kafka *kgo.Client, s *service) error {
	fetches := kafka.PollRecords(ctx, 100)
	defer kafka.AllowRebalance()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := fetches.Err(); err != nil {
		log.Printf("fetch: %v", err) // the client retries
	}
	for r := range fetches.RecordsAll() {
		record := cdcd.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Key: r.Key, Value: r.Value}
		record.Headers = map[string][]byte{}
		for _, h := range r.Headers {
			record.Headers[h.Key] = h.Value
		}
		if err := s.handle(ctx, record); err != nil {
			return fmt.Errorf("process %v: %w", record, err)
		}
	}
	if err := kafka.CommitUncommittedOffsets(ctx); err != nil {
		log.Printf("commit offsets: %v", err) // at worst, the records are redelivered and skipped
	}
	return nil
}
