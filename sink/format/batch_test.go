package format_test

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/sink/format"
)

func TestBatch_EmptyIsNotNull(t *testing.T) {
	b := format.Batch{Records: []format.Record{{KeyLen: 0, ValueLen: -1}, {KeyLen: -1, ValueLen: 0}}}
	if b.Key(0) == nil || b.Value(0) != nil || b.Key(1) != nil || b.Value(1) == nil {
		t.Errorf("keys %#v and %#v, values %#v and %#v", b.Key(0), b.Key(1), b.Value(0), b.Value(1))
	}
}

// Released programs read and set Hash and Block.
func TestRecord_DeprecatedFieldsKeepTheirMeaning(t *testing.T) {
	built := format.Record{Hash: format.Exactly | 7}
	if n, ok := built.Partition(6); n != 7 || ok {
		t.Errorf("got partition %d, %t; want 7, which does not exist", n, ok)
	}
	b, err := encode(t, plainConfig(), benchTable(), event.Create, nil, benchRow(1))
	if err != nil {
		t.Fatal(err)
	}
	value, block := string(b.Value(0)), int(b.Records[0].Block)
	if !strings.HasSuffix(value[:len(value)-block], `"transaction":`) {
		t.Errorf("Block is %d in %s", block, value)
	}
}
