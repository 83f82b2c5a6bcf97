package contracttest_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/big"
	"strconv"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

const (
	publishedTopic = "orders.v1"
	markerTopic    = "db.progress.marker"
)

type record struct {
	topic      string
	key, value []byte
}

// channelSink sends each record to a channel.
type channelSink struct {
	*stdout.Stdout
	records chan<- record
}

func (s channelSink) Append(_ context.Context, b *format.Batch) error {
	for i, r := range b.Records {
		s.records <- record{r.Topic.Name, bytes.Clone(b.Key(i)), bytes.Clone(b.Value(i))}
	}
	return nil
}

type runningConnector struct {
	records chan record
	err     error // valid once records is closed
}

func startConnector(t *testing.T, cfg config.Config) *runningConnector {
	t.Helper()
	r := &runningConnector{records: make(chan record)}
	c := connector.New(cfg, connector.Deps{
		Store: connector.NewMemory(event.State{}), Metrics: connector.NewMetrics(cfg.Name, nil), Logger: zap.NewNop(), Workers: 2,
		OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (connector.Sink, error) {
			return channelSink{stdout.New(io.Discard, stdout.Options{OnCommit: h.Committed}), r.records}, nil
		},
	})
	go func() {
		defer close(r.records)
		r.err = c.Run(t.Context())
	}()
	t.Cleanup(func() {
		for range r.records {
		}
	})
	return r
}

// readToMarker returns the records before the next marker, or before the connector stopped.
func (r *runningConnector) readToMarker(t *testing.T) (records []record, running bool) {
	t.Helper()
	for {
		select {
		case next, open := <-r.records:
			if !open || next.topic == markerTopic {
				return records, open
			}
			records = append(records, next)
		case <-time.After(time.Minute):
			t.Fatal("the connector neither stopped nor wrote the marker record")
		}
	}
}

// message is a key or value from JsonConverter.
type message struct {
	Schema  json.RawMessage
	Payload map[string]any
}

func decodeMessage(t *testing.T, data []byte) (m message) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if err := d.Decode(&m); err != nil && len(data) > 0 {
		t.Fatal(err)
	}
	return m
}

// change is a published record. A tombstone has only a key.
type change struct {
	Type, Key      string
	Data, Previous []string
}

func (s *scenario) decodeChange(key, value message) change {
	decodeRow := func(name string) (values []string) {
		if row, ok := value.Payload[name].(map[string]any); ok {
			for _, source := range []string{"first", "second"} {
				if inner, ok := row[source].(map[string]any); ok {
					row = inner
				}
			}
			for _, f := range s.fields {
				values = append(values, f.normalize(fmt.Sprint(row[f.name]), row[f.name] != nil))
			}
		}
		return values
	}
	typ, _ := value.Payload["type"].(string)
	return change{typ, fmt.Sprint(key.Payload["a"]), decodeRow("data"), decodeRow("previous")}
}

// normalize returns one spelling for equal values.
func (f field) normalize(text string, valid bool) string {
	if !valid {
		return "NULL"
	}
	if f.fieldType == "string" || f.fieldType == "json" || f.fieldType == "bytes" {
		return text
	}
	if x, err := strconv.ParseFloat(text, 32); err == nil && f.fieldType == "float32" {
		return fmt.Sprint(x)
	}
	if n, ok := new(big.Rat).SetString(text); ok {
		return n.RatString()
	}
	return text
}
