// Command example is a shipping service. It keeps a read model of the shop's orders, and
// plans a shipment for each paid one.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	_ "github.com/mattn/go-sqlite3"
	"github.com/twmb/franz-go/pkg/kgo"

	cdcd "cdcd/clients/go"
)

const schema = `
CREATE TABLE IF NOT EXISTS orders (id BIGINT PRIMARY KEY, customer TEXT, status TEXT, cdcd_revision BIGINT NOT NULL);
CREATE TABLE IF NOT EXISTS shipments (order_id BIGINT PRIMARY KEY, request_id TEXT);`

type service struct {
	db      *sql.DB
	orders  *cdcd.Table
	decoder cdcd.Decoder
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: example BROKERS TOPIC SQLITE_FILE")
	}
	log.Fatal(run(context.Background(), os.Args[1], os.Args[2], os.Args[3]))
}

func run(ctx context.Context, brokers, topic, file string) error {
	db, err := sql.Open("sqlite3", file)
	if err != nil {
		return err
	}
	defer db.Close()
	s := service{db: db, orders: cdcd.NewTable(cdcd.SQLite, "orders", []string{"id"}, []string{"customer", "status"})}
	if err := s.prepare(ctx); err != nil {
		return err
	}
	kafka, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(brokers, ",")...), kgo.ConsumeTopics(topic),
		kgo.ConsumerGroup("shipping-go"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.AutoCommitMarks())
	if err != nil {
		return err
	}
	defer kafka.Close()
	for {
		fetches := kafka.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for r := range fetches.RecordsAll() {
			if err := s.handle(ctx, record(r)); err != nil {
				return err
			}
			kafka.MarkCommitRecords(r)
		}
	}
}

func record(r *kgo.Record) cdcd.Record {
	headers := map[string][]byte{}
	for _, h := range r.Headers {
		headers[h.Key] = h.Value
	}
	return cdcd.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Key: r.Key, Value: r.Value, Headers: headers}
}

func (s service) prepare(ctx context.Context) error {
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.ExecContext(ctx, schema); err != nil {
		return err
	}
	if err := s.orders.Install(ctx, tx); err != nil {
		return err
	}
	if _, err := s.orders.Purge(ctx, tx, 14*24*time.Hour); err != nil {
		return err
	}
	return tx.Commit()
}

// handle applies a change to the local copy of the orders, and adds a shipment if the order is
// paid. Both writes are in one transaction.
func (s service) handle(ctx context.Context, r cdcd.Record) error {
	change, err := s.decoder.Change(ctx, r)
	if err != nil {
		return err
	}
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	applied, err := s.orders.Apply(ctx, tx, change)
	if applied && change.After["status"] == "paid" {
		_, err = tx.ExecContext(ctx, "INSERT OR IGNORE INTO shipments VALUES (?, NULLIF(?, ''))",
			change.After["id"], change.Context["requestId"])
	}
	if err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	if applied {
		fmt.Println(r, "applied")
	} else {
		fmt.Println(r, "skipped")
	}
	return nil
}
