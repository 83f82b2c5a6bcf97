package e2e

import (
	"cmp"
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/kafkatest"
)

// expectations is the content of a scripted case's expected.jsonl.
type expectations struct {
	records  []expectedRecord
	messages []*regexp.Regexp
	refusal  *regexp.Regexp // nil if the configuration must be accepted
}

// expectedRecord is a parsed change if Op is set, and otherwise bytes with wildcards.
type expectedRecord struct {
	Topic         string
	Partition     int32
	Key, Value    any
	Headers       [][2]any
	Op            string
	Before, After any

	line string
}

func parseExpectations(t *testing.T, text string) (e expectations) {
	t.Helper()
	for line := range strings.Lines(text) {
		var entry struct {
			expectedRecord
			Tells   string
			OrTells string `json:"or tells"`
		}
		decoder := json.NewDecoder(strings.NewReader(line))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&entry); err != nil {
			t.Fatalf("expected.jsonl: %v", err)
		}
		switch {
		case entry.Tells != "":
			e.messages = append(e.messages, regexp.MustCompile(entry.Tells))
		case entry.OrTells != "":
			e.refusal = regexp.MustCompile(entry.OrTells)
		default:
			entry.line = line
			e.records = append(e.records, entry.expectedRecord)
		}
	}
	return e
}

// compare reports the first record that differs, is missing or is not expected.
func (e expectations) compare(t *testing.T, got []kafkatest.Record) {
	t.Helper()
	slices.SortStableFunc(e.records, func(a, b expectedRecord) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	slices.SortFunc(got, func(a, b kafkatest.Record) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
	for i, r := range got {
		want := "no more records"
		if i < len(e.records) {
			if e.records[i].matches(r) {
				continue
			}
			want = e.records[i].line
		}
		t.Errorf("record %d is %s/%d, key %q, value %q, headers %q\nwant %s", i+1, r.Topic, r.Partition, r.Key, r.Value, r.Headers, want)
		return
	}
	if len(got) < len(e.records) {
		t.Errorf("record %d is missing: %s", len(got)+1, e.records[len(got)].line)
	}
}

func (e expectedRecord) matches(r kafkatest.Record) bool {
	if e.Topic != r.Topic || e.Partition != r.Partition {
		return false
	}
	if e.Op != "" {
		var key any
		var change struct{ Op, Before, After any }
		return json.Unmarshal(r.Key, &key) == nil && json.Unmarshal(r.Value, &change) == nil &&
			reflect.DeepEqual([]any{key, change.Op, change.Before, change.After}, []any{e.Key, e.Op, e.Before, e.After})
	}
	headers := slices.DeleteFunc(slices.Clone(r.Headers), func(h kafkatest.Header) bool {
		return strings.HasPrefix(h.Name, "__debezium.context.") || strings.HasPrefix(h.Name, "cdcd.")
	})
	return matchesWildcards(e.Key, r.Key) && matchesWildcards(e.Value, r.Value) &&
		slices.EqualFunc(e.Headers, headers, func(want [2]any, h kafkatest.Header) bool {
			return want[0] == h.Name && matchesWildcards(want[1], h.Value)
		})
}

// matchesWildcards compares bytes with a string or null. In the string, "*" with its quotes
// matches a JSON scalar, and * after a zero byte matches a schema id.
func matchesWildcards(want any, got []byte) bool {
	text, ok := want.(string)
	if !ok || got == nil {
		return want == nil && got == nil
	}
	if rest, framed := strings.CutPrefix(text, "\x00*"); framed {
		id := len(got) - len(rest) - 1
		return (id == 4 || id == 8) && got[0] == 0 && string(got[1+id:]) == rest
	}
	pattern := strings.ReplaceAll(regexp.QuoteMeta(text), `"\*"`, `("[^"]*"|\d+|null)`)
	return regexp.MustCompile("^" + pattern + "$").Match(got)
}
