package protobuf

import (
	"runtime"
	"strings"
	"testing"

	"cdcd/sink/shape"
)

// An outbox payload may have 1,000 levels.
func TestSchema_DeepStructIsNotCopiedAtEachLevel(t *testing.T) {
	s := shape.Plain(shape.Int32)
	for range 1000 {
		s = shape.StructOf("A", shape.Field{Name: "a", Schema: s})
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got, _, err := Converter{}.buildSchema("t", s)
	runtime.ReadMemStats(&after)
	if messages := strings.Count(got.Text, "message A {"); err != nil || messages != 1000 {
		t.Errorf("%d messages, error %v", messages, err)
	}
	if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 128 {
		t.Errorf("allocated %d MiB", allocated)
	}
}
