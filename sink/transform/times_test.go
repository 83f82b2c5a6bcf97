package transform

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"cdcd/sink/shape"
)

func TestTimestampConverter_LegacyKeys(t *testing.T) {
	f := func(options map[string]string, in, want, want02 shape.Value) {
		t.Helper()
		for legacy, want := range map[bool]shape.Value{false: want, true: want02} {
			converter, err := New("org.apache.kafka.connect.transforms.TimestampConverter$Key", NewOptions(options))
			if err != nil {
				t.Fatal(err)
			}
			chain := Chain{{Name: "t", Transform: converter}}
			chain.KeepLegacyKeys(func(string) bool { return legacy })
			r := Record{Key: constantNode(shape.Plain(in.Kind), in)}
			if _, err := chain.Apply(&Context{}, &r); err != nil {
				t.Fatal(err)
			}
			if got, _ := r.Key.Known(); got.Num != want.Num || !bytes.Equal(got.Bytes, want.Bytes) {
				t.Errorf("%v, legacy %v: got %d %q", options, legacy, got.Int64(), got.Bytes)
			}
		}
	}
	n := func(n int64) shape.Value { return shape.Integer(shape.Int64, n) }
	parse := func(format string) map[string]string {
		return map[string]string{"target.type": "unix", "format": format}
	}
	f(parse("yyyy-MM-dd HH:mm:ss z"), shape.Text("2024-01-01 10:00:00 PST"), n(1704132000000), n(1704103200000))
	f(parse("yyyy-MM-dd HH:mm:ss"), shape.Text("2024-01-01 10:00:00.500"), n(1704103200000), n(1704103200500))
	f(parse("HH:mm:ss"), shape.Text("10:11:12"), n(36672000), n(-62167182528000))
	f(parse("yyyy-MM-dd'T'HH:mm:ss"), shape.Text("2025-03-05T04:33:45Z"), n(1741149225000), n(1741149225000)) // 0.2 stopped
	f(map[string]string{"target.type": "string", "format": "y"}, n(-40e12), shape.Text("702"), shape.Text("0702"))
	f(map[string]string{"target.type": "unix", "format": "yyyy", "unix.precision": "nanoseconds"}, shape.Text("9999"), n(math.MaxInt64), n(-4883652231933722624))
	f(map[string]string{"target.type": "Date"}, n(1<<32*millisPerDay), n(0), n(1<<32))
}

func TestPredicate_FailedMatchStopsTheChain(t *testing.T) {
	predicate, err := NewPredicate("TopicNameMatches", NewOptions(map[string]string{"pattern": `(?i)(.)\1`}))
	if err != nil {
		t.Fatal(err)
	}
	for _, negate := range []bool{false, true} {
		chain := Chain{{Name: "t", Transform: drop{}, Predicate: predicate, Negate: negate}}
		if _, err := chain.Apply(&Context{}, &Record{Topic: "éÉ"}); err == nil || !strings.HasPrefix(err.Error(), "transforms.t: cannot match") {
			t.Errorf("negate=%v: got %v", negate, err)
		}
	}
}
