package format

import (
	"fmt"
	"sync"

	"cdcd/schema"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// JSON compiles plans that encode Debezium's change events. Despite its name, it supports every
// printer; the default matches Kafka Connect's JsonConverter. It is safe for concurrent use.
type JSON struct {
	cfg      Config
	comments bool               // column comments are part of the schema
	context  []transform.Header // the context headers of every record
	tags     []transform.Header // the headers for statement tags

	// The context and tag headers, compiled.
	commonHeaders map[transform.Header]*header
	commonLists   []*headerList // the context headers alone, and followed by the tags

	systemTime bool // no other clock is configured

	key, value, header shape.Printer

	source *shape.Node   // the source block, without a table
	block  shape.Field   // the envelope's transaction field
	times  []*shape.Node // the envelope's ts_ms, ts_us and ts_ns

	mu     sync.Mutex
	topics map[string]*Topic // guarded by mu; interned for the life of the JSON
}

// NewJSON validates cfg and completes it with Debezium's defaults. An error
// names the property that is wrong.
func NewJSON(cfg Config) (*JSON, error) {
	systemTime := cfg.Clock == nil
	if err := cfg.setDefaultsAndValidate(); err != nil {
		return nil, err
	}
	j := &JSON{cfg: cfg, systemTime: systemTime, topics: map[string]*Topic{}}
	j.comments = cfg.Comments || cfg.Connector == "mariadb" // Debezium's MariaDB connector ignores the property
	j.context, j.tags = j.contextHeaders(), tagHeaders(cfg.Tags)
	j.key, j.value = cfg.KeyPrinter, cfg.ValuePrinter
	if j.key == nil {
		j.key = json.Converter{Schemas: cfg.KeySchemas, KeepNulls: cfg.KeepNulls, DecimalNumeric: cfg.DecimalNumeric}
	}
	if j.value == nil {
		j.value = json.Converter{Schemas: cfg.ValueSchemas, KeepNulls: cfg.KeepNulls, DecimalNumeric: cfg.DecimalNumeric}
	}
	if j.header = cfg.HeaderPrinter; j.header == nil {
		j.header = plain.Simple{}
	}
	if err := j.compileCommonHeaders(); err != nil {
		return nil, err
	}
	j.source, j.block, j.times = j.sourceBlock(), transactionBlock(), processingTimeNodes()
	return j, nil
}

// Plan compiles t. The plan is immutable and may be used by several goroutines, each with its
// own Batch. An error names the table and the column that cannot be encoded.
func (j *JSON) Plan(t *schema.Table) (Plan, error) {
	columns, err := j.compileColumns(t)
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", t.ID, err)
	}
	topic, err := j.Topic(t)
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", t.ID, err)
	}
	p := &plan{json: j, table: t, topic: topic}
	if err := p.compile(columns); err != nil {
		return nil, fmt.Errorf("table %s: %w", t.ID, err)
	}
	return p, nil
}

func (j *JSON) compileColumns(t *schema.Table) ([]column, error) {
	columns := make([]column, len(t.Columns))
	for i := range t.Columns {
		if t.Columns[i].Implicit {
			continue // implicit columns are never published
		}
		var err error
		if columns[i], err = j.compileColumn(t.ID, j.withTextDefault(t, i)); err != nil {
			return nil, err
		}
	}
	if j.cfg.KeysAsStreamed {
		j.streamKeyColumns(t, columns)
	}
	return columns, nil
}

// Topic returns the topic of t before transforms.
func (j *JSON) Topic(t *schema.Table) (string, error) { return j.cfg.tableTopic(t.ID) }

// Feeds reports whether the records of t go to topic, before transforms.
func (j *JSON) Feeds(t *schema.Table, topic string) bool {
	name, err := j.Topic(t)
	return err == nil && name == topic
}

// Keyed reports whether the records of t have a key.
func (j *JSON) Keyed(t *schema.Table) bool { return len(j.keyColumns(t)) > 0 }

// now returns the processing time of an event, in nanoseconds.
func (j *JSON) now(s *scratch) int64 {
	if j.systemTime {
		return s.clock.now()
	}
	return j.cfg.Clock()
}

func (j *JSON) internTopic(name string) *Topic {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.topics[name]
	if t == nil {
		t = &Topic{Name: name}
		j.topics[name] = t
	}
	return t
}

// keyColumns returns the columns of the record key.
// Source: Key.keyColumns.
func (j *JSON) keyColumns(t *schema.Table) []int {
	if j.cfg.KeyColumns != nil {
		if key := j.cfg.KeyColumns(t); len(key) > 0 {
			return key
		}
	}
	return t.Key
}

// isCaptured reports whether a column is included in the value.
func (j *JSON) isCaptured(id schema.ID, column string) bool {
	return j.cfg.CaptureColumn == nil || j.cfg.CaptureColumn(id, column)
}
