package formattest

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"cdcd/internal/test/env/kafkatest"
)

// change is what a record says of a row.
type change struct{ Key, Value map[string]any }

// noNumber is what Java and Python write of a number that JSON has no word for.
var noNumber = regexp.MustCompile(`: ?(-?Infinity)`)

func (c *change) read(text []byte) error {
	return json.Unmarshal(noNumber.ReplaceAll(text, []byte(`:"$1"`)), c)
}

// place tells a change from all others of its connector: a changed key is a delete and a
// create of one row.
func (c *change) place() string {
	s, _ := c.Value["source"].(map[string]any)
	return fmt.Sprint(s["table"], " ", s["file"], " ", s["pos"], " ", s["row"], " ", c.Value["op"])
}

// byPlace leaves out tombstones.
func byPlace(changes []change) map[string]change {
	all := map[string]change{}
	for _, c := range changes {
		if c.Value != nil {
			all[c.place()] = c
		}
	}
	return all
}

// plain are the changes of records in JSON.
func plain(t *testing.T, records []kafkatest.Record) (all []change) {
	t.Helper()
	for _, r := range records {
		var c change
		if err := c.read(fmt.Appendf(nil, `{"Key":%s,"Value":%s}`, orNull(r.Key), orNull(r.Value))); err != nil {
			t.Fatalf("record %d of %s: %v", r.Offset, r.Topic, err)
		}
		all = append(all, c)
	}
	return all
}

func orNull(text []byte) string { return cmp.Or(string(text), "null") }

// compare holds what somebody has read to what JSON says.
func compare(t *testing.T, by string, want, got []change) {
	t.Helper()
	expected, read := byPlace(want), byPlace(got)
	if len(expected) != len(read) {
		t.Errorf("%s: %d changes, want %d", by, len(read), len(expected))
	}
	differ := 0
	for place, w := range expected {
		g, ok := read[place]
		if !ok {
			t.Errorf("%s lacks %s", by, place)
			continue
		}
		for _, part := range []struct {
			name      string
			want, got any
		}{{"key", w.Key, g.Key}, {"before", w.Value["before"], g.Value["before"]}, {"after", w.Value["after"], g.Value["after"]}} {
			if path := difference(part.want, part.got, part.name); path != "" && differ < 20 {
				differ++
				t.Errorf("%s: %s: %s", by, place, path)
			}
		}
	}
}

// difference is where two values differ, "" for nowhere.
func difference(want, got any, at string) string {
	switch w := want.(type) {
	case map[string]any:
		g, _ := got.(map[string]any)
		if len(g) != len(w) {
			return fmt.Sprintf("%s has %d fields, not %d", at, len(g), len(w))
		}
		for name := range w {
			if path := difference(w[name], g[name], at+"."+name); path != "" {
				return path
			}
		}
		return ""
	case []any:
		g, _ := got.([]any)
		if len(g) != len(w) {
			return fmt.Sprintf("%s has %d items, not %d", at, len(g), len(w))
		}
		for i := range w {
			if path := difference(w[i], g[i], fmt.Sprint(at, "[", i, "]")); path != "" {
				return path
			}
		}
		return ""
	case float64: // a FLOAT is written with as few digits as tell it from others
		if g, ok := got.(float64); ok && (w == g || (float32(w) == float32(g) && !math.IsInf(float64(float32(w)), 0))) {
			return ""
		}
	case string:
		if g, ok := got.(string); ok && (w == g || w == latin(g)) {
			return ""
		}
	}
	if reflect.DeepEqual(want, got) {
		return ""
	}
	return fmt.Sprintf("%s is %.100v, not %.100v", at, got, want)
}

// latin is base64 of the bytes that Java prints as the characters with their numbers.
func latin(text string) string {
	var b strings.Builder
	for _, r := range text {
		if r > math.MaxUint8 {
			return ""
		}
		b.WriteByte(byte(r))
	}
	return base64.StdEncoding.EncodeToString([]byte(b.String()))
}
