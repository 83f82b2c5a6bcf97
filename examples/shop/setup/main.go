// Command setup creates the shop's topics, its databases, and the directory for large values. Run it
// once, in the directory of schema.sql.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	_ "github.com/go-sql-driver/mysql"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// cdcd would create each topic at its first record, but a consumer is slow to notice a new topic.
var topics = []string{"shop.payments.v1", "shop.products.v1", "shop.images.v1", "shop.orders.v1", "shop.order-lines.v1"}

func main() {
	if os.Getenv("ADMIN_DSN") == "" {
		log.Fatal("ADMIN_DSN is not set; run: . ./env.sh")
	}
	if err := os.MkdirAll("data/values", 0o750); err != nil {
		log.Fatal(err)
	}
	if err := createTopics(); err != nil {
		log.Fatalf("create the topics: %v", err)
	}
	if err := createDatabases(); err != nil {
		log.Fatalf("run schema.sql: %v", err)
	}
	fmt.Printf("created %d topics, and the databases shop and inventory\n", len(topics))
}

func createTopics() error {
	kafka, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BROKERS"), ",")...))
	if err != nil {
		return err
	}
	defer kafka.Close()
	const brokerDefault = -1
	request := kmsg.NewCreateTopicsRequest()
	for _, name := range topics {
		request.Topics = append(request.Topics, kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: brokerDefault})
	}
	response, err := request.RequestWith(context.Background(), kafka)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
			return fmt.Errorf("%s: %w", t.Topic, err)
		}
	}
	return nil
}

func createDatabases() error {
	statements, err := os.ReadFile("schema.sql")
	if err != nil {
		return err
	}
	db, err := sql.Open("mysql", os.Getenv("ADMIN_DSN"))
	if err != nil {
		return err
	}
	defer db.Close()
	_, err = db.Exec(string(statements))
	return err
}
