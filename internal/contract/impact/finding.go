package impact

import (
	"cdcd/sink/contract"
	"cdcd/sink/format"
)

// Severity ranks a finding. Only an Error fails the check.
type Severity string

// The severities.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
	Note    Severity = "note"
)

// Finding is one effect of a statement. It contains no SQL literals.
type Finding struct {
	File      string   `json:"file,omitempty"`
	Line      int      `json:"line,omitempty"`
	Column    int      `json:"column,omitempty"`
	Severity  Severity `json:"severity"`
	Code      string   `json:"code"`
	Connector string   `json:"connector,omitempty"`
	Topic     string   `json:"topic,omitempty"` // empty if row values choose the topic
	Table     string   `json:"table,omitempty"`
	Message   string   `json:"message"`
	Before    string   `json:"before,omitempty"`
	After     string   `json:"after,omitempty"`
	Fix       string   `json:"fix,omitempty"`
	// Stops means that the connector stops at the statement, or at a later row of the table.
	Stops bool `json:"stops"`
	// SchemaChanged means that the topic's key or value schema changes. With a registry, this is the
	// registered schema, and otherwise the Kafka Connect schema.
	SchemaChanged bool `json:"schema_changed"`
	Existing      bool `json:"existing,omitempty"` // the problem precedes the migration, and has no position
	Accepted      bool `json:"accepted,omitempty"` // a cdcd:accept comment downgraded the finding to a note
}

// The codes of findings, apart from those of contract violations. Users write them in migrations,
// so they must not change.
const (
	invalidStatement     = "invalid-statement"
	hiddenDDL            = "hidden-ddl"
	conditionalDDL       = "conditional-ddl"
	unknownDefinition    = "unknown-definition"
	unknownCode          = "unknown-code"
	encodingFails        = "encoding-fails"
	transformFails       = "transform-fails"
	transformField       = "transform-field-missing"
	transformUnchecked   = "transform-unchecked"
	registryIncompatible = "registry-incompatible"
	registryUnregistered = "registry-unregistered"
	registrySkipped      = "registry-version-skipped"
	fieldAdded           = "field-added"
	fieldRemoved         = "field-removed"
	fieldRenamed         = "field-renamed"
	fieldRenumbered      = "field-renumbered"
	fieldOptional        = "field-optional"
	fieldRequired        = "field-required"
	typeChanged          = "type-changed"
	typeWidened          = "type-widened"
	unitChanged          = "unit-changed"
	scaleChanged         = "scale-changed"
	hashChanged          = "hash-changed"
	labelsChanged        = "labels-changed"
	schemaChanged        = "schema-changed"
	keyChanged           = "key-changed"
	keyColumnMissing     = "key-column-missing"
	columnExposed        = "column-exposed"
	columnHidden         = "column-hidden"
	tableAdded           = "table-added"
	tableExposed         = "table-exposed"
	tableHidden          = "table-hidden"
	tableRenamed         = "table-renamed"
	tableDropped         = "table-dropped"
	tableReplaced        = "table-replaced"
	tableAbsent          = "table-absent"
	rowsUnlogged         = "rows-unlogged"
	valuesUnlogged       = "values-unlogged"
	sourceSwitched       = "source-switched"
	cascadingKey         = "cascading-key"
	statementFormat      = "statement-format"
	partialRowImage      = "partial-row-image"
	binlogDisabled       = "binlog-disabled"
)

const (
	fixConsumers = "update the consumers first, or publish the table through a contract"
	fixSnapshot  = "snapshot the table after the migration"
)

// codes holds the default severity and fix of each code.
var codes = map[string]struct {
	severity Severity
	fix      string
}{
	invalidStatement:     {Error, "correct the statement, or pass --after if the table definitions already include this migration"},
	hiddenDDL:            {Error, "write the DDL as plain statements, or check it separately and add -- cdcd:accept hidden-ddl"},
	conditionalDDL:       {Warning, "if the condition can have another result, check the migration against a dump of that database too"},
	unknownDefinition:    {Error, "declare every column in CREATE TABLE, or exclude the table"},
	unknownCode:          {Warning, "use the code that the finding shows"},
	encodingFails:        {Error, "change the table or the connector's configuration as the message describes"},
	transformFails:       {Error, "keep the column, or update the transform first"},
	transformField:       {Error, "keep the column, or update the transform first"},
	transformUnchecked:   {Error, "use fewer transforms that depend on row values, or test the migration on a copy"},
	registryIncompatible: {Error, "make a compatible change, or set the subject's compatibility to NONE until the new schema is registered"},
	registryUnregistered: {Error, "register the new schema before a row of the table changes"},
	registrySkipped:      {Warning, "change a row of the table between the statements, or relax the subject's compatibility"},
	fieldAdded:           {Note, "if consumers must not see the column, exclude or mask it first"},
	fieldRemoved:         {Error, fixConsumers},
	fieldRenamed:         {Error, fixConsumers},
	fieldRenumbered:      {Error, "add columns only at the end, and do not move or drop others; or publish the table through a contract"},
	fieldOptional:        {Warning, "check that the consumers handle null"},
	fieldRequired:        {Note, "consumers that read older records must still handle null"},
	typeChanged:          {Error, fixConsumers},
	typeWidened:          {Warning, "check that the consumers handle the wider type"},
	unitChanged:          {Error, fixConsumers},
	scaleChanged:         {Error, fixConsumers},
	hashChanged:          {Error, "keep the column's length and its hash property, or " + fixSnapshot},
	labelsChanged:        {Warning, "check that the consumers handle the new set of labels"},
	schemaChanged:        {Note, "update any consumer that requires an identical schema"},
	keyChanged:           {Error, ""},
	keyColumnMissing:     {Error, "keep the column, or list both names in message.key.columns first"},
	columnExposed:        {Error, "add the new name to the mask, list or transform before the migration, and keep the column out of the key"},
	columnHidden:         {Error, "update the masks and the column lists before the migration"},
	tableAdded:           {Note, "if consumers must not see the table, exclude it first"},
	tableExposed:         {Error, "exclude the new name first, or snapshot the table if it should be published"},
	tableHidden:          {Error, "include the new name first"},
	tableRenamed:         {Error, "move the consumers to the new topic, or route it to the old one with a transform"},
	tableDropped:         {Error, "retire the consumers first"},
	tableReplaced:        {Note, "unless both tables contain the same rows, " + fixSnapshot},
	tableAbsent:          {Warning, "check the table's name in the contract"},
	rowsUnlogged:         {Warning, "use DELETE and INSERT instead, or delete the stale rows in the consumers and " + fixSnapshot},
	valuesUnlogged:       {Warning, "if consumers need the new values, " + fixSnapshot},
	sourceSwitched:       {Warning, "fill the column before it becomes the field's source, or " + fixSnapshot},
	cascadingKey:         {Warning, "delete and update the child rows in the application, or use MySQL 9.6 or later with innodb_native_foreign_keys=OFF"},
	statementFormat:      {Error, "run the statement with binlog_format=ROW"},
	partialRowImage:      {Error, "run the statement with binlog_row_image=FULL"},
	binlogDisabled:       {Error, "run the statement with sql_log_bin=1"},

	contract.CodeColumnMissing:  {severity: Error},
	contract.CodeColumnType:     {severity: Error},
	contract.CodeColumnNullable: {severity: Error},
	contract.CodeKeyNotUnique:   {severity: Error},
	contract.CodeTableCase:      {severity: Error},
	format.CodeTableMissing:     {severity: Error},
	format.CodeTableAmbiguous:   {severity: Error},
	format.CodeColumnExcluded:   {severity: Error},
	format.CodeColumnMasked:     {severity: Error},
	format.CodeMaskEscaped:      {severity: Error},
	format.CodeTopicCollision:   {severity: Error},
}
