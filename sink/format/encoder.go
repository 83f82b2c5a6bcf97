package format

import (
	"fmt"
	"sync"
	"sync/atomic"

	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Encoder compiles a [Plan] for each table, which encodes its rows as Debezium change events.
// The output format is configurable and defaults to that of Kafka Connect's JsonConverter. An
// Encoder is safe for concurrent use.
type Encoder struct {
	cfg      Config
	comments bool               // column comments are part of the schema
	context  []transform.Header // the __debezium.context.* headers
	tags     []transform.Header // the headers listed in cdcd.context.headers

	// commonHeaders holds the compiled form of each header in Encoder.context and Encoder.tags.
	// These headers are the same for all tables.
	commonHeaders map[transform.Header]*header
	// commonLists holds two header lists. One has only the Encoder.context headers, and the
	// other adds Encoder.tags.
	commonLists []*headerList

	systemTime  bool   // true if Config.Clock was nil
	deadLetters *Topic // nil without Config.DeadLetterTopic

	key, value, header shape.Printer

	source *shape.Node   // template of the "source" field, without db and table
	block  shape.Field   // the envelope's transaction field
	times  []*shape.Node // the envelope's ts_ms, ts_us and ts_ns

	interner atomic.Pointer[shape.Interner] // nil until LazyPlan is called

	mu     sync.Mutex
	topics map[string]*Topic // guarded by mu; interned for the life of the Encoder
}

// NewEncoder validates cfg and completes it with Debezium's defaults. An error
// names the property that is wrong.
func NewEncoder(cfg Config) (*Encoder, error) {
	systemTime := cfg.Clock == nil
	if err := cfg.setDefaultsAndValidate(); err != nil {
		return nil, err
	}
	enc := &Encoder{cfg: cfg, systemTime: systemTime, topics: map[string]*Topic{}}
	enc.comments = cfg.Comments || cfg.Connector == "mariadb" // Debezium always includes comments for MariaDB
	enc.context, enc.tags = enc.contextHeaders(), tagHeaders(cfg.Tags)
	if cfg.DeadLetterTopic != "" {
		enc.deadLetters = enc.internTopic(cfg.DeadLetterTopic)
	}
	enc.key, enc.value = cfg.KeyPrinter, cfg.ValuePrinter
	if enc.key == nil {
		enc.key = json.Converter{Schemas: cfg.KeySchemas, KeepNulls: cfg.KeepNulls, DecimalNumeric: cfg.DecimalNumeric}
	}
	if enc.value == nil {
		enc.value = json.Converter{Schemas: cfg.ValueSchemas, KeepNulls: cfg.KeepNulls, DecimalNumeric: cfg.DecimalNumeric}
	}
	if enc.header = cfg.HeaderPrinter; enc.header == nil {
		enc.header = plain.Simple{}
	}
	if err := enc.compileCommonHeaders(); err != nil {
		return nil, err
	}
	if err := enc.checkContractConverters(); err != nil {
		return nil, err
	}
	enc.source, enc.block, enc.times = enc.sourceBlock(), transactionBlock(), processingTimeNodes()
	return enc, nil
}

// Plan compiles t. The plan is immutable and may be used by several goroutines, each with its
// own Batch. An error names the table and the column that cannot be encoded.
//
// The plan writes the change topic's records of an event first, and then those of the contracts.
func (enc *Encoder) Plan(t *schema.Table) (Plan, error) { return enc.planTable(t, 0) }

func (enc *Encoder) planTable(t *schema.Table, omitted kindSet) (Plan, error) {
	var p Plan
	contracts, err := enc.bindContracts(t)
	switch unknown := enc.UnknownKeyLabels(t); {
	case err != nil:
	case len(unknown) > 0:
		err = fmt.Errorf("column %s: %w", t.Columns[unknown[0]].Name, ErrUnknownLabels)
	case len(contracts) == 0 && enc.hasChangeTopic(t.ID):
		p, err = enc.planChangeTopic(t, omitted)
	default:
		p, err = enc.planContracts(t, contracts)
	}
	if err != nil {
		return nil, problem.Locatef("table %s: %w", t.ID, err)
	}
	return p, nil
}

func (enc *Encoder) planChangeTopic(t *schema.Table, omitted kindSet) (*plan, error) {
	p, inputs, err := enc.newPlan(t)
	if err != nil {
		return nil, err
	}
	p.omitted = omitted
	return p, enc.initFormSets(p.forms[:], inputs, omitted, t.ID.String())
}

// newPlan returns the plan of a change topic without its forms, and the inputs of these forms.
func (enc *Encoder) newPlan(t *schema.Table) (*plan, []formInput, error) {
	columns, err := enc.compileColumns(t)
	if err != nil {
		return nil, nil, err
	}
	topic, err := enc.Topic(t)
	if err != nil {
		return nil, nil, err
	}
	p := &plan{encoder: enc, table: t, topic: topic}
	inputs, err := p.buildInputs(columns)
	return p, inputs, err
}

func (enc *Encoder) compileColumns(t *schema.Table) ([]column, error) {
	columns := make([]column, len(t.Columns))
	for i := range t.Columns {
		if t.Columns[i].Implicit {
			continue // hidden columns that the server adds are never published
		}
		var err error
		if columns[i], err = enc.compileColumn(t.ID, enc.withTextDefault(t, i)); err != nil {
			return nil, err
		}
	}
	if enc.cfg.KeysAsStreamed {
		enc.streamKeyColumns(t, columns)
	}
	return columns, nil
}

// Topic returns the topic of t before transforms.
func (enc *Encoder) Topic(t *schema.Table) (string, error) { return enc.cfg.tableTopic(t.ID) }

// Feeds reports whether the records of t go to topic, before transforms.
func (enc *Encoder) Feeds(t *schema.Table, topic string) bool {
	name, err := enc.Topic(t)
	return err == nil && name == topic
}

// Keyed reports whether the records of t have a key.
func (enc *Encoder) Keyed(t *schema.Table) bool { return len(enc.keyColumns(t)) > 0 }

// now returns the processing time of an event, in nanoseconds.
func (enc *Encoder) now(s *scratch) int64 {
	if enc.systemTime {
		return s.clock.now()
	}
	return enc.cfg.Clock()
}

func (enc *Encoder) internTopic(name string) *Topic {
	enc.mu.Lock()
	defer enc.mu.Unlock()
	t := enc.topics[name]
	if t == nil {
		t = &Topic{Name: name}
		enc.topics[name] = t
	}
	return t
}

// keyColumns returns the columns of the record key.
// Source: Key.keyColumns.
func (enc *Encoder) keyColumns(t *schema.Table) []int {
	if enc.cfg.KeyColumns != nil {
		if key := enc.cfg.KeyColumns(t); len(key) > 0 {
			return key
		}
	}
	return t.Key
}

// isCaptured reports whether a column is included in the value.
func (enc *Encoder) isCaptured(id schema.ID, column string) bool {
	return enc.cfg.CaptureColumn == nil || enc.cfg.CaptureColumn(id, column)
}
