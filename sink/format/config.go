package format

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Config controls how rows are encoded. The zero value of a mode is Debezium's default. The
// field comments name the corresponding connector properties.
// Source: RelationalDatabaseConnectorConfig, BinlogConnectorConfig, JsonConverterConfig.
type Config struct {
	TopicPrefix    string // topic.prefix
	TopicDelimiter string // topic.delimiter, "." when empty
	Naming         Naming // topic.naming.strategy
	Connector      string // "mysql" or "mariadb"
	Version        string // source.version

	Release Release // debezium.version, 3.6 when empty
	// KeepInt16 reports whether to publish a TINYINT column as INT16, as Debezium 3.6 does,
	// instead of 3.7's INT8 (cdcd.tinyint.int16.columns). A nil function matches no column.
	KeepInt16 func(id schema.ID, column string) bool

	// KeyPrinter and ValuePrinter encode keys and values (key.converter, value.converter). nil
	// selects JSON, configured by KeySchemas, ValueSchemas, KeepNulls and DecimalNumeric.
	KeyPrinter, ValuePrinter shape.Printer

	// HeaderPrinter writes headers (header.converter); nil is SimpleHeaderConverter.
	HeaderPrinter shape.Printer

	KeySchemas, ValueSchemas bool // schemas.enable of the two converters
	KeepNulls                bool // replace.null.with.default=false
	DecimalNumeric           bool // decimal.format=NUMERIC

	Tombstones     bool   // tombstones.on.delete
	ContextHeaders bool   // extended.headers.enabled
	TaskID, RunID  string // values of the __debezium.context.taskId and runId headers

	DecimalMode        DecimalMode
	TimeMode           TimeMode
	BinaryMode         BinaryMode
	BigintUnsignedMode BigintUnsignedMode
	SchemaNames        NameMode // schema.name.adjustment.mode
	FieldNames         NameMode // field.name.adjustment.mode
	TimeAdjuster       bool     // enable.time.adjuster
	Query              bool     // include.query
	Comments           bool     // include.schema.comments
	// Tags are the names of the SQL comment tags that are published as record headers
	// (cdcd.context.headers). [event.Meta].Tags holds their values in the same order.
	Tags        []string
	Placeholder string // unavailable.value.placeholder

	// Skip lists the operations that produce no records (skipped.operations). Skipped rows are
	// still counted, so changing the setting does not renumber the rows of a transaction.
	Skip []event.Op
	// SkipUnchanged skips updates that change none of the value's columns, even if they change
	// the key (skip.messages.without.change).
	SkipUnchanged bool

	// CaptureColumn reports whether a column is included in the value. A nil function includes
	// all columns. Keys are not affected.
	CaptureColumn func(id schema.ID, column string) bool
	// KeyColumns returns the indexes of the record key's columns, in key order
	// (message.key.columns). If it is nil or returns none, the table's own key is used.
	KeyColumns func(t *schema.Table) []int
	// KeysAsStreamed encodes the key columns of snapshot rows in the same way as those of
	// binlog rows (cdcd.snapshot.keys.as.streamed).
	KeysAsStreamed bool
	// ExactValues publishes the values that SELECT returns instead of Debezium's (cdcd.exact.values).
	// The rows must have unrounded FLOAT values, and JSON in the format of SELECT.
	ExactValues bool
	// LegacyKeys encodes record keys exactly as cdcd 0.2 did (cdcd.key.compatibility).
	LegacyKeys bool
	// DecodeText converts text from the given character set to UTF-8. It is used for column
	// defaults that are hex literals. If DecodeText is nil, they are published as written.
	DecodeText func(charset string, text []byte) (string, bool)

	// Mappers change columns (column.truncate.to.N.chars, column.mask.*,
	// column.propagate.source.type, datatype.propagate.source.type). Only the first mapper that
	// matches a column applies.
	Mappers []Mapper
	// Counted enables counting the changes of each transaction (provide.transaction.metadata).
	Counted bool
	// Transforms is the chain of single message transforms from the "transforms" property.
	Transforms transform.Chain
	// Convert returns the conversion that the "converters" property selects for a column.
	// The function is optional.
	Convert func(id schema.ID, c *schema.Column) (Conversion, error)
	// DeadLetterTopic receives a report in place of each change that is rejected because of its
	// values (cdcd.dead.letter.topic). If it is empty, such a change is an error.
	DeadLetterTopic string
	// TrialSizeLimit returns the [Batch.SizeLimit] for [Encoder.NewTrialBatch]. It is optional.
	TrialSizeLimit func(*Batch) *SizeLimit
	// Contracts define the published topics (cdcd.contracts).
	Contracts []*contract.Contract
	// HasChangeTopic reports whether a table has a change topic, which a table that only contracts
	// name has not. A nil function matches every table.
	HasChangeTopic func(id schema.ID) bool
	// Clock returns the envelope timestamp in nanoseconds since the epoch. If it is nil, the
	// system clock is used.
	Clock func() int64
}

// Masks reports whether any mapper masks or hashes values.
func (c *Config) Masks() bool {
	return slices.ContainsFunc(c.Mappers, func(m Mapper) bool { return m.Action.masks })
}

// DecimalMode selects how DECIMAL columns are published.
type DecimalMode string

// Values of decimal.handling.mode.
const (
	DecimalPrecise DecimalMode = "precise"
	DecimalDouble  DecimalMode = "double"
	DecimalString  DecimalMode = "string"
)

// TimeMode selects how date and time columns are published.
type TimeMode string

// Values of time.precision.mode.
const (
	TimeAdaptive     TimeMode = "adaptive_time_microseconds"
	TimeConnect      TimeMode = "connect"
	TimeISOString    TimeMode = "isostring"
	TimeMicroseconds TimeMode = "microseconds"
	TimeNanoseconds  TimeMode = "nanoseconds"
	TimeStructured   TimeMode = "structured"
)

// BinaryMode selects how binary columns are published.
type BinaryMode string

// Values of binary.handling.mode.
const (
	BinaryBytes     BinaryMode = "bytes"
	BinaryBase64    BinaryMode = "base64"
	BinaryBase64URL BinaryMode = "base64-url-safe"
	BinaryHex       BinaryMode = "hex"
)

// BigintUnsignedMode selects how BIGINT UNSIGNED columns are published.
type BigintUnsignedMode string

// Values of bigint.unsigned.handling.mode.
const (
	BigintUnsignedLong    BigintUnsignedMode = "long"
	BigintUnsignedPrecise BigintUnsignedMode = "precise"
)

// NameMode selects how schema and field names are adjusted to be valid in Avro.
type NameMode string

// Values of schema.name.adjustment.mode and field.name.adjustment.mode.
const (
	NamesAsTheyAre   NameMode = "none"
	NamesAvro        NameMode = "avro"
	NamesAvroUnicode NameMode = "avro_unicode"
)

// validPrefix matches the values of topic.prefix that Debezium accepts.
var validPrefix = regexp.MustCompile(`^[a-zA-Z0-9_.\-]+$`)

// setDefaultsAndValidate fills in the defaults and rejects invalid settings.
func (c *Config) setDefaultsAndValidate() error {
	c.TopicDelimiter = cmp.Or(c.TopicDelimiter, ".")
	c.Placeholder = cmp.Or(c.Placeholder, "__debezium_unavailable_value")
	if c.Clock == nil {
		c.Clock = func() int64 { return time.Now().UnixNano() }
	}
	if !validPrefix.MatchString(c.TopicPrefix) {
		return fmt.Errorf("topic.prefix %q: only letters, digits, '_', '.' and '-' are allowed", c.TopicPrefix)
	}
	if c.Connector != "mysql" && c.Connector != "mariadb" {
		return fmt.Errorf("connector %q: want mysql or mariadb", c.Connector)
	}
	return c.resolveModes()
}

func (c *Config) resolveModes() error {
	for _, err := range []error{
		resolveMode("debezium.version", &c.Release, Debezium36, Debezium37),
		resolveMode("decimal.handling.mode", &c.DecimalMode, DecimalPrecise, DecimalDouble, DecimalString),
		resolveMode("time.precision.mode", &c.TimeMode, TimeAdaptive, TimeConnect, TimeISOString, TimeMicroseconds, TimeNanoseconds, TimeStructured),
		resolveMode("binary.handling.mode", &c.BinaryMode, BinaryBytes, BinaryBase64, BinaryBase64URL, BinaryHex),
		resolveMode("bigint.unsigned.handling.mode", &c.BigintUnsignedMode, BigintUnsignedLong, BigintUnsignedPrecise),
		resolveMode("schema.name.adjustment.mode", &c.SchemaNames, NamesAsTheyAre, NamesAvro, NamesAvroUnicode),
		resolveMode("field.name.adjustment.mode", &c.FieldNames, NamesAsTheyAre, NamesAvro, NamesAvroUnicode),
	} {
		if err != nil {
			return err
		}
	}
	return nil
}

// resolveMode sets *m to the first choice if it is empty. It returns an error if *m is not one
// of the choices.
func resolveMode[T ~string](property string, m *T, choices ...T) error {
	*m = cmp.Or(*m, choices[0])
	if !slices.Contains(choices, *m) {
		return fmt.Errorf("%s %q: want one of %q", property, *m, choices)
	}
	return nil
}
