package pipeline

import (
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/printer/json"
)

// slowRow is one row of nulls that takes a while to be read.
type slowRow struct {
	takes time.Duration
	read  bool
}

func (r *slowRow) Next(_, after []event.Value) (bool, error) {
	if r.read {
		return false, nil
	}
	virtual.Sleep(r.takes)
	for i := range after {
		after[i] = event.Value{Kind: event.Null}
	}
	r.read = true
	return true, nil
}

func (r *slowRow) Again() event.RowReader { return &slowRow{} }

// fieldCounter is a registry that notes how many fields each schema has.
type fieldCounter struct {
	mu     sync.Mutex
	counts []int
}

func (f *fieldCounter) ID(_, text string) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts = append(f.counts, strings.Count(text, `"field"`))
	return int64(len(f.counts)), nil
}

// After transforms the workers register schemas. One that overtakes another must not make an
// old version of a table the registry's latest.
func TestPipeline_RegistersVersionsInOrder(t *testing.T) {
	cfg, _, err := config.Parse("c", map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": "p",
		"database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1",
		"transforms": "unwrap", "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
	})
	if err != nil {
		t.Fatal(err)
	}
	registry := &fieldCounter{}
	cfg.Format.ValuePrinter = json.Converter{Registry: registry}
	encoder, err := format.NewEncoder(cfg.Format)
	if err != nil {
		t.Fatal(err)
	}
	var items []event.Item
	tracker := schema.New()
	tracker.SetDatabase("d", "utf8mb4", "utf8mb4_bin")
	for i, statement := range []string{"CREATE TABLE t (a INT)", "ALTER TABLE t ADD b INT", "ALTER TABLE t ADD c INT"} {
		if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: statement}); err != nil {
			t.Fatal(err)
		}
		items = append(items, &event.Rows{
			Table: tracker.Table(schema.ID{Database: "d", Name: "t"}), Op: event.Create,
			Size: chunkBytes, Reader: &slowRow{takes: time.Hour >> i},
		})
	}
	synctest.Test(t, func(t *testing.T) {
		if err := runToEnd(t.Context(), testConfig(&pipelinetest.Scripted{Items: items}, &pipelinetest.Recorder{}, encoder, 1<<20)); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
	})
	if want := []int{1, 2, 3}; !slices.Equal(registry.counts, want) {
		t.Errorf("schemas of %v fields were registered, want %v", registry.counts, want)
	}
}
