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

// JSON compiles plans that print Debezium's envelopes as Kafka Connect's
// JsonConverter does. It may be used by several goroutines.
type JSON struct {
	cfg      Config
	comments bool               // column comments are part of the schema
	context  []transform.Header // the context headers of every record
	tags     []transform.Header // of statements

	// The context and tag headers, compiled.
	commonHeaders map[transform.Header]*header
	commonLists   []*headerList // without and with the tags

	systemTime bool // no other clock is configured

	key, value, header shape.Printer

	source *shape.Node   // the source block, without a table
	block  shape.Field   // of a transaction
	times  []*shape.Node // of processing

	mu     sync.Mutex
	topics map[string]*Topic // guarded by mu; interned for the life of the JSON
}

// NewJSON validates cfg and completes it with Debezium's defaults. An error
// names the property that is wrong.
func NewJSON(cfg Config) (*JSON, error) {
	systemTime := cfg.Clock == nil
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	j := &JSON{cfg: cfg, systemTime: systemTime, topics: map[string]*Topic{}}
	j.comments = cfg.Comments || cfg.Connector == "mariadb" // MariaDB's connector does not look at the property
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
	j.source, j.block, j.times = j.sourceBlock(), transactionBlock(), processed()
	return j, nil
}

// Plan compiles t. The plan is immutable and may be used by several
// goroutines, each with its own Batch. An error names the table and the column
// that has no place in an event.
func (j *JSON) Plan(t *schema.Table) (Plan, error) {
	columns, err := j.columns(t)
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

func (j *JSON) columns(t *schema.Table) ([]column, error) {
	columns := make([]column, len(t.Columns))
	for i := range t.Columns {
		if t.Columns[i].Implicit {
			continue // in no record
		}
		var err error
		if columns[i], err = j.column(t.ID, j.withTextDefault(t, i)); err != nil {
			return nil, err
		}
	}
	if j.cfg.KeysAsStreamed {
		j.streamKeyColumns(t, columns)
	}
	return columns, nil
}

// Topic returns the topic of t before transforms.
func (j *JSON) Topic(t *schema.Table) (string, error) { return j.cfg.topic(t.ID) }

// Feeds reports whether topic is that of t before transforms.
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

func (j *JSON) intern(name string) *Topic {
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

// captured tells whether a column is part of the value.
func (j *JSON) captured(id schema.ID, column string) bool {
	return j.cfg.CaptureColumn == nil || j.cfg.CaptureColumn(id, column)
}
