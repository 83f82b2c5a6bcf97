package corpus

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/oracle/golden"
)

// recording is the records of a group, by configuration.
type recording map[string][]golden.Record

func (g group) file() string { return g.name + ".json.zst" }

func (g group) save(t *testing.T, r recording) {
	t.Helper()
	text, err := json.Marshal(r)
	must(t, err)
	z, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	must(t, err)
	must(t, os.WriteFile(root+g.file(), z.EncodeAll(text, nil), 0o644))
}

func (g group) recording(t *testing.T) (r recording) {
	t.Helper()
	z, err := zstd.NewReader(nil)
	must(t, err)
	defer z.Close()
	text, err := z.DecodeAll(readFile(t, g.file()), nil)
	must(t, err)
	must(t, json.Unmarshal(text, &r))
	return r
}

// written returns the records of all topics but cdcd's state, with one heartbeat: the
// clock decides how many there are.
func (r *run) written(t *testing.T) []golden.Record {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...))
	must(t, err)
	defer cl.Close()
	topics, err := kadm.NewClient(cl).ListTopics(t.Context())
	must(t, err)
	names := slices.DeleteFunc(topics.Names(), func(name string) bool { return strings.Contains(name, "cdcd") })
	if len(names) == 0 {
		return nil
	}
	return slices.CompactFunc(golden.Of(r.kafka.Consume(t, names...)), func(a, b golden.Record) bool {
		return a.Topic == b.Topic && strings.HasPrefix(a.Topic, "__debezium-heartbeat")
	})
}

// What differs between any two runs: times, places in the binlog, and the session.
var (
	numbers   = regexp.MustCompile(`("(?:\w*ts_[mun]s|\w*pos|thread|connector_processing_time)":)\d+`)
	places    = regexp.MustCompile(`"(?:[0-9a-f-]{36}:\d+|0-1-\d+|[\w-]+\.\d{6})"`)
	statement = regexp.MustCompile(`"row":\d+(,"thread":[^}]*\},"ts_ms":0,"databaseName")`) // see sink/format/schemachange.go
)

func masked(text *string) *string {
	if text == nil {
		return nil
	}
	at := max(0, strings.Index(*text, `},"payload":`))
	payload := places.ReplaceAllString(numbers.ReplaceAllString((*text)[at:], "${1}0"), `"-"`)
	return new((*text)[:at] + statement.ReplaceAllString(payload, `"row":0$1`))
}

// normalized masks the records of a run, and converts Avro to text.
func (s *site) normalized(t *testing.T, r *run, records []golden.Record) []golden.Record {
	t.Helper()
	avro := golden.Case{Config: s.forDebezium(r), Schemas: s.registry.known()}
	var transactions []golden.Record
	for i, raw := range records {
		record, err := avro.Readable(raw)
		must(t, err)
		record.Key, record.Value = masked(record.Key), masked(record.Value)
		for j, h := range record.Headers {
			if h.Name == "__debezium.context.runId" {
				record.Headers[j].Value = new("-")
			}
		}
		records[i] = record
		if r.spread(record) {
			record.Partition = 0
			transactions = append(transactions, record)
		}
	}
	slices.SortFunc(transactions, byValue)
	return append(slices.DeleteFunc(records, r.spread), transactions...)
}

// spread tells whether a record's partition depends on a GTID, which differs between runs.
func (r *run) spread(record golden.Record) bool {
	return strings.HasSuffix(record.Topic, ".transaction") && r.props["topic.creation.default.partitions"] != ""
}

// definitionsByName sorts the CREATE TABLE statements of each database under
// snapshot.locking.mode=none, where their order differs on purpose: see sink/format/schemachange.go.
func (r *run) definitionsByName(records []golden.Record) []golden.Record {
	if r.props["snapshot.locking.mode"] != "none" {
		return records
	}
	start := 0
	for i, record := range records {
		if record.Value == nil || !strings.Contains(*record.Value, `"ddl":"CREATE TABLE`) {
			slices.SortFunc(records[start:i], byValue)
			start = i + 1
		}
	}
	return records
}

func byValue(a, b golden.Record) int { return strings.Compare(*a.Value, *b.Value) }
