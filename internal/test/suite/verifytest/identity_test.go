package verifytest

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// readIdentityFields returns the headers and source fields that the manual names as a change's identity.
func readIdentityFields(t *testing.T) (fields []string) {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/internals/exactly-once.md")
	check(t, err)
	for sentence := range strings.SplitSeq(strings.ReplaceAll(string(page), "\n", ". "), ". ") {
		if regexp.MustCompile(`identif(y|ies) a`).MatchString(sentence) {
			for _, m := range regexp.MustCompile("`((?:cdcd|source)\\.\\w+)`").FindAllStringSubmatch(sentence, -1) {
				fields = append(fields, m[1])
			}
		}
	}
	return fields
}

func TestDocumentedIdentity_UniqueAndStable(t *testing.T) {
	t.Parallel()
	fields := readIdentityFields(t)
	r := startRecovery(t, setup{}, map[string]string{"topic.creation.default.partitions": "1", "tombstones.on.delete": "false"})
	before := len(r.kafka.Consume(t, r.dataTopic()))
	readIdentities := func(count int) (ids []string) {
		r.Until(time.Minute, "the changes are published", func() bool { return len(r.kafka.Consume(t, r.dataTopic())) >= before+count })
		for _, record := range r.kafka.Consume(t, r.dataTopic())[before:] {
			var value struct{ Source map[string]json.RawMessage }
			check(t, json.Unmarshal(record.Value, &value))
			var id []string
			for _, field := range fields {
				if name, ok := strings.CutPrefix(field, "source."); ok {
					id = append(id, string(value.Source[name]))
				} else {
					id = append(id, record.Header(field))
				}
			}
			ids = append(ids, fmt.Sprint(id))
		}
		before += count
		return ids
	}
	r.exec("BEGIN", "INSERT INTO orders (id, v) VALUES (1, 1), (2, 1)", "UPDATE orders SET v = 2 WHERE id = 1", "UPDATE orders SET v = 3 WHERE id = 1",
		"DELETE FROM orders WHERE id = 2", "COMMIT", "UPDATE orders SET v = 4 WHERE id = 1")
	const changes = 6
	first := readIdentities(changes)
	if len(slices.Compact(slices.Sorted(slices.Values(first)))) != changes {
		t.Fatalf("%v does not distinguish %d changes: %v", fields, changes, first)
	}
	r.stop()
	if code, out := r.run([]string{"cdcd", "offsets", "reset", "--connector", r.name, "--to", r.since.Format(time.RFC3339Nano)}); code != 0 {
		t.Fatal(out)
	}
	r.Start()
	if replayed := readIdentities(changes); !slices.Equal(replayed, first) {
		t.Errorf("a replay changed %v from %v to %v", fields, first, replayed)
	}
}
