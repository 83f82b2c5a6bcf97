// Command documents prints the SHA-256 checksum of the text column "body" of each change. It reads
// large values from chunks, from S3 or from a directory.
package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/twmb/franz-go/pkg/kgo"

	cdcd "cdcd/clients/go"
)

func main() {
	if len(os.Args) != 6 {
		log.Fatal("usage: documents BROKERS GROUP TOPICS STORE_URL REGISTRY_URL")
	}
	resolver, err := newResolver(context.Background(), os.Args[4])
	if err != nil {
		log.Fatal(err)
	}
	forget := func(_ context.Context, _ *kgo.Client, revoked map[string][]int32) {
		for topic, partitions := range revoked {
			for _, partition := range partitions {
				resolver.Forget(topic, partition)
			}
		}
	}
	kafka, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ConsumerGroup(os.Args[2]),
		kgo.ConsumeTopics(strings.Split(os.Args[3], ",")...), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DisableAutoCommit(),
		// BlockRebalanceOnPoll prevents forget from running while poll uses the resolver.
		kgo.BlockRebalanceOnPoll(), kgo.OnPartitionsRevoked(forget), kgo.OnPartitionsLost(forget))
	decoder := cdcd.Decoder{Registry: &cdcd.Registry{URL: os.Args[5]}}
	for err == nil {
		err = poll(context.Background(), kafka, resolver, decoder)
	}
	log.Fatal(err)
}

func newResolver(ctx context.Context, storeURL string) (*cdcd.Resolver, error) {
	awsConfig, err := config.LoadDefaultConfig(ctx)
	if err != nil {
		return nil, err
	}
	client := s3.NewFromConfig(awsConfig)
	store, err := cdcd.NewStore(storeURL, func(ctx context.Context, bucket, key string) (io.ReadCloser, error) {
		object, err := client.GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})
		if _, missing := errors.AsType[*types.NoSuchKey](err); missing {
			return nil, cdcd.ErrMissingObject
		} else if err != nil {
			return nil, err
		}
		return object.Body, nil
	})
	resolver := cdcd.NewResolver(512<<20, store)
	return resolver, err
}

func poll(ctx context.Context, kafka *kgo.Client, resolver *cdcd.Resolver, decoder cdcd.Decoder) error {
	fetches := kafka.PollFetches(ctx)
	defer kafka.AllowRebalance()
	if err := fetches.Err(); err != nil {
		return err
	}
	for r := range fetches.RecordsAll() {
		record := cdcd.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Key: r.Key, Value: r.Value, Headers: map[string][]byte{}}
		for _, h := range r.Headers {
			record.Headers[h.Key] = h.Value
		}
		whole, ok, err := resolver.Resolve(ctx, record)
		if errors.Is(err, cdcd.ErrIncompleteValue) {
			log.Print(err)
		} else if err != nil {
			return err // a restart retries the record
		}
		if !ok {
			continue
		}
		change, err := decoder.Change(ctx, whole)
		if err != nil {
			return err
		}
		body, _ := change.After["body"].(string)
		fmt.Printf("%s sha256=%x\n", whole.Topic, sha256.Sum256([]byte(body)))
	}
	var processed []*kgo.Record // CommitRecords commits the offset after each record
	for p, offset := range resolver.Offsets() {
		processed = append(processed, &kgo.Record{Topic: p.Topic, Partition: p.Partition, Offset: offset - 1, LeaderEpoch: -1})
	}
	return kafka.CommitRecords(ctx, processed...)
}
