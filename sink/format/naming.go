package format

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Naming controls the topic names of tables (topic.naming.strategy). The zero Naming is
// Debezium's default: prefix, database and table, sanitised.
type Naming struct {
	// OnlyTable omits the database from the topic name, as Debezium's SchemaTopicNamingStrategy
	// does for MySQL.
	OnlyTable bool
	Escape    bool // escape invalid characters instead of replacing them with '_', so names stay distinct
	// Distinct escapes the dots and invalid characters in database and table names, but unlike Escape
	// keeps their underscores (cdcd.topic.escape.names).
	Distinct bool
	// Rename maps a table's default topic to another one (topic.regex). It may be nil.
	Rename func(topic string) string
	// KeyField is the name of an extra field in the record key (topic.key.field.name), or ""
	// for none. The field distinguishes tables that share a topic. If a table has no key, the
	// record key contains only this field.
	KeyField string
	// KeyValue derives the value of KeyField from the table's unsanitised default topic. If it
	// is nil, the value is that topic name.
	KeyValue func(topic string) string
}

// maxTopicLength is Kafka's limit on a topic name.
const maxTopicLength = 249

// tableTopic returns the data topic of a table.
// Source: DefaultTopicNamingStrategy, AbstractRegexTopicNamingStrategy.
func (c *Config) tableTopic(id schema.ID) (string, error) {
	if c.Naming.Distinct {
		id = schema.ID{Database: escapeName(id.Database), Name: escapeName(id.Name)}
		if len(c.rawTopic(id)) > maxTopicLength {
			return "", problem.Kind{Naming: true}.Errorf("with cdcd.topic.escape.names, the topic's name exceeds %d characters; rename or exclude the table", maxTopicLength)
		}
	}
	name := c.Naming.sanitiseTopic(c.rawTopic(id))
	if c.Naming.Rename == nil {
		return name, nil
	}
	renamed := c.Naming.Rename(name)
	switch {
	case renamed == "":
		return name, nil
	case renamed != Naming{}.sanitiseTopic(renamed):
		return "", fmt.Errorf("topic.replacement produces the invalid name %q for topic %s: a name can have at most %d letters, digits, '.', '_' and '-'", renamed, name, maxTopicLength)
	}
	return renamed, nil
}

// ambiguousText matches a character that needs an escape, or text that resembles one.
var ambiguousText = regexp.MustCompile(`[^\w-]|_u[0-9a-f]{4}`)

func escapeName(name string) string {
	return ambiguousText.ReplaceAllStringFunc(name, func(text string) string {
		r, size := utf8.DecodeRuneInString(text) // MySQL's names have no character above U+FFFF
		return fmt.Sprintf("_u%04x%s", r, text[size:])
	})
}

// checkRoutedTopic returns an error if Kafka would reject the topic that transforms have chosen.
// The error omits the name if it may contain values of a row.
func checkRoutedTopic(name string, fromRow bool) error {
	if name != "" && name == (Naming{}).sanitiseTopic(name) {
		return nil
	}
	shown := "for this row"
	if !fromRow {
		shown = fmt.Sprintf("%.*q", maxTopicLength+1, name)
	}
	return problem.Errorf("transform.topic-name", "invalid topic name %s: a name must have 1 to %d letters, digits, '.', '_' and '-'; change the transform that routes the record, or add a RegexRouter after it",
		shown, maxTopicLength)
}

// rawTopic returns a table's topic name before it is sanitised or renamed.
func (c *Config) rawTopic(id schema.ID) string {
	names := []string{c.TopicPrefix, id.Database, id.Name}
	if c.Naming.OnlyTable {
		names = []string{c.TopicPrefix, id.Name}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return strings.TrimSpace(name) == "" })
	return strings.Join(names, c.TopicDelimiter)
}

// sanitiseTopic replaces UTF-16 code units outside [A-Za-z0-9._-], and truncates the name to
// Kafka's limit. If n.Escape is set, it also escapes '_'.
// Source: AbstractTopicNamingStrategy.sanitizedTopicName.
func (n Naming) sanitiseTopic(name string) string {
	name = shape.AdjustTopic(name, n.Escape)
	return name[:min(len(name), maxTopicLength)]
}

// addTableKeyField adds [Naming].KeyField to a key schema and returns its node, or nil if it is
// not configured.
// Source: AbstractRegexTopicNamingStrategy.keySchemaAugment, keyValueAugment.
func (p *plan) addTableKeyField(key *shape.Schema) (*shape.Node, error) {
	n := &p.encoder.cfg.Naming
	if n.KeyField == "" {
		return nil, nil
	}
	if key.Field(n.KeyField) != nil {
		return nil, fmt.Errorf("key column %s conflicts with topic.key.field.name; set that property to another name", n.KeyField)
	}
	value := p.encoder.cfg.rawTopic(p.table.ID)
	if n.KeyValue != nil {
		value = n.KeyValue(value)
	}
	text := shape.Plain(shape.String)
	key.Fields = append(key.Fields, shape.Field{Name: n.KeyField, Schema: text})
	return &shape.Node{Schema: text, Source: shape.Constant{Value: shape.Text(value)}}, nil
}
