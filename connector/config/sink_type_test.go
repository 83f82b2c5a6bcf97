package config

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// pulsarProps returns a valid connector with further name=value pairs, separated by spaces.
func pulsarProps(pairs string) map[string]string {
	props := map[string]string{}
	for pair := range strings.FieldsSeq("connector.class=MySql topic.prefix=p database.hostname=127.0.0.1 database.user=u database.server.id=1 cdcd.sink.type=pulsar " + pairs) {
		name, value, _ := strings.Cut(pair, "=")
		props[name] = value
	}
	return props
}

func TestSinkType_Refusals(t *testing.T) {
	const refused, accepted = "does not apply to Pulsar; ", "<nil>"
	for pairs, want := range map[string]string{
		"":                                          accepted,
		"exactly.once.support=requested":            accepted,
		"exactly.once.support=${env:X}":             accepted,
		"exactly.once.support=REQUIRED":             refused,
		"cdcd.commit.interval.ms=5":                 refused,
		"cdcd.transaction.oversize=split":           refused,
		"cdcd.snapshot.keyless=at-least-once":       accepted,
		"cdcd.snapshot.keyless=exactly-once":        refused,
		"cdcd.large.values=chunk":                   "chunkingEnabled=true",
		"topic.creation.default.partitions=3":       refused,
		"producer.override.linger.ms=${env:X}":      refused,
		"producer.override.retries=1":               accepted,
		"producer.override.compression.type=lz4":    "producer.compressionType",
		"schema.history.internal.kafka.topic=h":     accepted,
		"signal.enabled.channels=source,file":       accepted,
		"signal.enabled.channels=source,Kafka":      refused,
		"signal.kafka.topic=s":                      refused,
		"cdcd.sink.type=${env:X}":                   "must not be a ${…} reference",
		"cdcd.sink.type= cdcd.sink.typ=pulsar":      "did you mean cdcd.sink.type",
		"cdcd.sink.type= cdcd.sink.pulsar.tenant=t": "would write to Kafka",
	} {
		if _, err := (Worker{}).Inspect("shop", pulsarProps(pairs)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v; want %q", pairs, err, want)
		}
	}
}

func TestSinkType_HeaderConverter(t *testing.T) {
	for _, c := range []struct {
		worker map[string]string
		pairs  string
		want   shape.Printer
	}{
		{nil, "", json.Converter{Schemas: true}},
		{nil, "header.converter.schemas.enable=false", json.Converter{}},
		{nil, "header.converter=SimpleHeaderConverter", nil},
		{nil, "cdcd.sink.type=kafka", nil},
		{map[string]string{"header.converter.schemas.enable": "false"}, "", json.Converter{}},
		{map[string]string{"header.converter": "SimpleHeaderConverter"}, "", nil},
	} {
		cfg, _, err := Worker{Properties: c.worker}.ParseConfig("shop", pulsarProps(c.pairs))
		if err != nil || cfg.Format.HeaderPrinter != c.want {
			t.Errorf("%v: %#v, %v", c, cfg.Format.HeaderPrinter, err)
		}
	}
}

func TestSinkType_DerivedSettings(t *testing.T) {
	cfg, _, err := Parse("shop", pulsarProps("key.converter=ByteArrayConverter"))
	if err != nil || cfg.Delivery != Disabled || cfg.Snapshot.Keyless != KeylessAtLeastOnce || cfg.TextKeys || !cfg.TextValues {
		t.Errorf("%+v, %v", cfg, err)
	}
}

func TestSinkType_EmptyReferenceRefused(t *testing.T) {
	t.Setenv("CDCD_EMPTY", "")
	_, _, err := Parse("shop", pulsarProps("cdcd.sink.pulsar.client.serviceUrl=${env:CDCD_EMPTY}"))
	if !strings.Contains(fmt.Sprint(err), "client.serviceUrl: the reference is empty") {
		t.Errorf("got %v", err)
	}
}

func TestSinkType_WarnsOfJSONContextHeaders(t *testing.T) {
	for pairs, want := range map[string]bool{"": true, "header.converter=SimpleHeaderConverter": false, "cdcd.sink.type=kafka": false} {
		_, warnings, err := Parse("shop", pulsarProps("cdcd.context.headers=traceparent "+pairs))
		if err != nil || strings.Contains(fmt.Sprint(warnings), "become JSON") != want {
			t.Errorf("%s: got %v, %v", pairs, warnings, err)
		}
	}
}
