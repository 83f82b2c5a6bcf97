// Command produce is the baseline for the Pulsar benchmarks. It loads finished messages into
// memory, waits for SIGCONT, and sends them with the client and the producer options of cdcd. It
// then keeps running, so that its CPU time can be read.
package main

import (
	"context"
	"encoding/gob"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "produce:", err)
		os.Exit(1)
	}
}

func run() error {
	url := flag.String("url", "", "Pulsar service URL")
	topic := flag.String("topic", "", "topic to write to")
	file := flag.String("messages", "", "file that contains a gob of []pulsar.ProducerMessage")
	batching := flag.String("batching", "", "KEY_BASED, DEFAULT or off")
	flag.Parse()
	options := pulsar.ProducerOptions{
		Topic: *topic, Schema: pulsar.NewStringSchema(nil), ProducerAccessMode: pulsar.ProducerAccessModeExclusive,
		SendTimeout: -1, MaxPendingMessages: 4096, DisableBatching: *batching == "off",
	}
	if *batching == "KEY_BASED" {
		options.BatcherBuilderType = pulsar.KeyBasedBatchBuilder
	}
	messages, err := loadMessages(*file)
	if err != nil {
		return err
	}
	client, err := pulsar.NewClient(pulsar.ClientOptions{
		URL: *url, MemoryLimitBytes: -1, MetricsCardinality: pulsar.MetricsCardinalityNone, Logger: log.DefaultNopLogger(),
	})
	if err != nil {
		return err
	}
	defer client.Close()
	runtime.GC() // so that loading does not cause a collection during the run

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGCONT)
	fmt.Fprintln(os.Stderr, "ready")
	<-signals
	if err := sendMessages(client, options, messages); err != nil {
		return err
	}
	<-signals
	return nil
}

func loadMessages(name string) (messages []pulsar.ProducerMessage, err error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	err = gob.NewDecoder(file).Decode(&messages)
	return messages, err
}

func sendMessages(client pulsar.Client, options pulsar.ProducerOptions, messages []pulsar.ProducerMessage) error {
	producer, err := client.CreateProducer(options)
	if err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(context.Background())
	defer fail(nil)
	acknowledge := func(_ pulsar.MessageID, _ *pulsar.ProducerMessage, err error) {
		if err != nil {
			fail(err)
		}
	}
	for i := range messages {
		producer.SendAsync(ctx, &messages[i], acknowledge)
	}
	return errors.Join(producer.FlushWithCtx(ctx), context.Cause(ctx))
}
