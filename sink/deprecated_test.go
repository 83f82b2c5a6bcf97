package sink

import (
	"errors"
	"io"
	"testing"

	kafkago "github.com/segmentio/kafka-go"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/sink/format"
)

func TestDeprecated_Kafka(t *testing.T) {
	ctx, props := t.Context(), map[string]string{"bootstrap.servers": kafkatest.Fake(t).Bootstrap()}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := ParseProperties("", props)
	must(err)
	plain, err := Open(ctx, c)
	must(err)
	defer plain.Close()

	c, err = ReadProperties("", props, func(s string) (string, error) { return s, nil })
	must(err)
	cfg := TxnConfig{Config: c, Connector: "shop", Cluster: "c"}
	txn, err := OpenTransactional(ctx, cfg)
	must(err)
	defer txn.Close()
	reader, err := NewReader(c, StateTopic("shop"))
	must(err)
	defer reader.Close()
	if p, err := Peek(ctx, cfg); err != nil || p.Last != nil {
		t.Errorf("Peek: %+v, %v", p, err)
	}
	if id, err := ClusterID(ctx, c); err != nil || id == "" {
		t.Errorf("ClusterID: %q, %v", id, err)
	}
	if r := Examine(ctx, cfg, Needs{}); len(r.Facts) == 0 {
		t.Errorf("Examine: %+v", r)
	}
}

func TestDeprecated_Helpers(t *testing.T) {
	if err := kafkago.InvalidRecord; !Refused(err) || Unauthorized(err) || Classify(Write, err) != Fatal {
		t.Errorf("%v is misclassified", err)
	}
	if c, err := ParseCompression("lz4"); c != LZ4 || err != nil {
		t.Errorf("ParseCompression: %v, %v", c, err)
	}
	if got := ResetCommand("shop", "now"); got != "cdcd offsets reset shop --to now" {
		t.Errorf("ResetCommand: %s", got)
	}
	one := &format.Batch{Records: []format.Record{{Topic: &format.Topic{}}}}
	if err := NewStdout(io.Discard, Options{Max: 1}).Append(t.Context(), one); !errors.Is(err, ErrMax) {
		t.Errorf("Append: %v", err)
	}
}
