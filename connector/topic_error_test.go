package connector

import (
	"fmt"
	"strings"
	"testing"

	kafkago "github.com/segmentio/kafka-go"

	"cdcd/connector/config"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/kafka"
)

// TestClassify_Kafka: what Kafka refuses is the sink's, and what a grant mends is tried
// again.
func TestClassify_Kafka(t *testing.T) {
	f := func(err error, again bool) {
		t.Helper()
		if class, got := classifyError(fmt.Errorf("session: %w", err)); class != "sink" || got != again {
			t.Errorf("%v: class %s, again %v", err, class, got)
		}
	}
	f(&kafka.TxnError{Err: kafkago.TransactionalIDAuthorizationFailed}, true)
	f(&kafka.ProduceError{Class: kafka.Fatal, Err: kafkago.TopicAuthorizationFailed}, true)
	f(&kafka.ProduceError{Class: kafka.Renew, Err: kafkago.UnknownProducerId}, true)
	f(&kafka.ProduceError{Class: kafka.Fatal, Err: kafkago.InvalidRecord}, false)
	if class, again := classifyError(fmt.Errorf("%w: %w", kafka.ErrStateTopic, kafkago.InvalidTopic)); class != "fatal" || again {
		t.Errorf("a state topic that cannot be: class %s, again %v", class, again)
	}
}

// TestOfTables names the table of a topic that takes no record without a key.
func TestOfTables(t *testing.T) {
	json, err := format.NewEncoder(format.Config{Connector: "mysql", TopicPrefix: "p"})
	if err != nil {
		t.Fatal(err)
	}
	tables := []*schema.Table{
		{ID: schema.ID{Database: "d", Name: "k"}, Key: []int{0}},
		{ID: schema.ID{Database: "d", Name: "nokey"}},
	}
	c := testSession(config.Config{Filter: &config.Filter{}}, Deps{})
	c.encoder = json
	err = c.annotateTopicError(&kafka.ProduceError{Topic: "p.d.nokey", Class: kafka.Fatal, Err: kafkago.InvalidRecord}, tables)
	if !strings.HasSuffix(err.Error(), "the topic receives the records of d.nokey (without a key)") {
		t.Error(err)
	}
}
