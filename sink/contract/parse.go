package contract

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/base/panics"
	"cdcd/internal/base/topicname"
	"cdcd/schema"
	"cdcd/textfile"
)

// Limits of one text. docs/reference/limits.md lists the main ones.
const (
	maxBytes          = 256 << 10 // half of a stored connector configuration
	maxContracts      = 1000
	maxSources        = 100
	maxFields         = 4096 // MySQL's limit for columns
	maxEvents         = 100
	maxKeyFields      = 64
	maxAlternatives   = 16
	maxConditionBytes = 16 << 10
	maxTotalEntries   = 20_000 // fields and events, with aliases expanded
)

// parser holds the state that the contracts of one text share.
type parser struct {
	lines                   []string
	patterns                java.PatternBudget
	entries, conditionBytes int
}

// Parse parses one or more contracts, which are YAML documents in UTF-8 or UTF-16. The file name
// is used only in the error, which is an [*Error].
func Parse(file string, text []byte) (_ []*Contract, err error) {
	defer panics.RecoverAbort(&err)
	start := position{file, 1, 1}
	source := decodeText(text, start)
	p := parser{lines: strings.Split(source, "\n")}
	var (
		yaml      textfile.YAMLParser
		contracts []*Contract
	)
	topics := map[string]*Contract{}
	for document, skipped := range textfile.YAMLDocuments(source) {
		c := p.parseContract(readDocument(&yaml, document, position{file, skipped + 1, 1}))
		folded := strings.ReplaceAll(c.Topic, ".", "_") // Kafka rejects topics that differ only in these
		if other := topics[folded]; other != nil {
			c.node.get("topic").fail("topic %s collides with topic %s on line %d; rename one, or use tables to publish several tables to one topic", c.Topic, other.Topic, other.node.line)
		}
		if len(contracts) == maxContracts {
			c.node.fail("the text exceeds the limit of %d contracts; move some to another connector", maxContracts)
		}
		topics[folded], contracts = c, append(contracts, c)
	}
	if contracts == nil {
		start.fail("the text contains no contract; create one with cdcd contract init")
	}
	return contracts, nil
}

// decodeText converts text to UTF-8 with Unix line breaks.
func decodeText(text []byte, start position) string {
	source := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(textfile.Decode(text)))
	if len(source) > maxBytes {
		start.advance(source[:maxBytes]).fail("the text exceeds the limit of %d KiB; move some contracts to another connector", maxBytes>>10)
	}
	for i, r := range source {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(source[i:], string(utf8.RuneError)):
			start.advance(source[:i]).fail("the text is %v", textfile.ErrEncoding)
		case unicode.IsControl(r) && r != '\n' && r != '\t':
			start.advance(source[:i]).fail("invalid control character %U; remove it", r)
		}
	}
	return source
}

func (p *parser) parseContract(n *node) *Contract {
	n.checkKeys("topic", "doc", "key", "kind", "backfill", "decimals", "table", "fields", "where", "events", "tables")
	topic, tables := n.require("topic", "shop.orders.v1"), n.get("tables")
	c := &Contract{Topic: topic.scalar(), Doc: n.doc(), Stream: tables != nil, Backfill: n.flag("backfill", true), node: n}
	if !topicname.Valid(c.Topic) {
		topic.fail("invalid topic name; use up to 249 ASCII letters, digits, dots, underscores and hyphens")
	}
	if kind := n.get("kind"); kind != nil {
		if c.Stream = kind.choice("entity", "stream") == "stream"; !c.Stream && tables != nil {
			kind.fail("a contract with tables is always a stream; remove kind")
		}
	}
	if decimals := n.get("decimals"); decimals != nil {
		c.DecimalStrings = decimals.choice("string") == "string"
	}
	if tables == nil {
		c.Sources = []*Source{p.parseSource(n, map[schema.ID]bool{})}
	} else {
		for _, key := range []string{"table", "fields", "where", "events"} {
			if i := n.keyIndex(key); i >= 0 {
				n.keys[i].fail("cannot combine %s with tables; move it into an item of tables", key)
			}
		}
		c.Sources = p.parseSources(tables)
	}
	for _, item := range n.require("key", "[id]").list(maxKeyFields) {
		c.addKeyField(item)
	}
	return c
}

func (c *Contract) addKeyField(n *node) {
	name := n.scalar()
	if slices.Contains(c.Key, name) {
		n.fail("duplicate key field %s; remove one", name)
	}
	var first Type
	for _, s := range c.Sources {
		i := s.fieldIndex(name)
		if i < 0 {
			n.fail("the key field %.64q is not among the fields of %s; use the name of a field, not of a column", name, s.Tables[0])
		}
		switch f, at := &s.Fields[i], s.fieldNode(i); {
		case f.Optional:
			at.get("optional").fail("the key field %s cannot be optional; remove optional, or choose another key", name)
		case f.Hidden:
			at.get("hidden").fail("the key field %s cannot be hidden; remove hidden, or choose another key", name)
		case s == c.Sources[0]:
			first = f.Type
		case f.Type != first:
			at.get("type").fail("the key field %s has the type %s in the first table; use that type in every table", name, first)
		}
	}
	c.Key = append(c.Key, name)
}

func (s *Source) fieldNode(i int) *node { return s.node.get("fields").items[i] }

func (p *parser) parseSources(n *node) (sources []*Source) {
	names, tables := nameSet{}, map[schema.ID]bool{}
	for _, item := range n.list(maxSources) {
		item.checkKeys("name", "table", "fields", "where", "events")
		name := item.require("name", "order")
		s := p.parseSource(item, tables)
		if s.Name = names.parse(name); unicode.IsUpper(rune(s.Name[0])) {
			name.fail("the name %s could collide with a Protobuf message; start it with a lower-case letter", s.Name)
		}
		sources = append(sources, s)
	}
	return sources
}

// parseSource adds the source's table names to those that the contract already uses.
func (p *parser) parseSource(n *node, used map[schema.ID]bool) *Source {
	s := &Source{node: n}
	for _, item := range n.require("table", "shop.orders").list(maxAlternatives) {
		id := parseTableName(item)
		if used[id] {
			item.fail("the contract names table %s twice; remove one", id)
		}
		used[id], s.Tables = true, append(s.Tables, id)
	}
	names := nameSet{}
	for _, item := range n.require("fields", "[{name: id, type: int64}]").list(maxFields) {
		p.countEntry(item)
		s.Fields = append(s.Fields, parseField(item, names))
	}
	row := s.rowSchema()
	s.Where = p.parseCondition(n.get("where"), row)
	if events := n.get("events"); events != nil {
		for _, item := range events.list(maxEvents) {
			p.countEntry(item)
			e, images := parseEvent(item, s.Events)
			e.When = p.parseCondition(item.get("when"), row, images...)
			s.Events = append(s.Events, e)
		}
	}
	return s
}

func (p *parser) countEntry(n *node) {
	if p.entries++; p.entries > maxTotalEntries {
		n.fail("the text exceeds the limit of %d fields and events; move some contracts to another connector", maxTotalEntries)
	}
}

func parseField(n *node, names nameSet) Field {
	n.checkKeys("name", "type", "from", "optional", "null_if_invalid", "hidden", "doc")
	f := Field{
		Name: names.parse(n.require("name", "order_id")), Type: parseType(n.require("type", "string")), Doc: n.doc(),
		Optional: n.flag("optional", false), NullIfInvalid: n.flag("null_if_invalid", false), Hidden: n.flag("hidden", false),
	}
	if f.NullIfInvalid && !f.Optional {
		n.get("null_if_invalid").fail("null_if_invalid needs an optional field; add optional: true")
	}
	from := n.get("from")
	if from == nil {
		f.From = []string{f.Name}
		return f
	}
	columns := from.list(maxAlternatives)
	for i, column := range columns {
		switch {
		case column.kind != nullNode:
			f.From = append(f.From, column.scalar())
		case i == 0 || i < len(columns)-1:
			column.fail(`null must follow the last column, as in [note, null]; write "null" in quotes for a column of that name`)
		case !f.Optional:
			column.fail("a field whose column may be absent must be optional; add optional: true")
		default:
			f.NullIfMissing = true
		}
	}
	return f
}

// parseEvent returns a rule without its condition, and the rows that the condition may read.
func parseEvent(n *node, earlier []Event) (e Event, images []string) {
	n.checkKeys("type", "on", "when")
	name := n.require("type", "OrderPaid")
	switch e.Type = name.scalar(); {
	case !eventTypePattern.MatchString(e.Type):
		name.fail("invalid event type; start with a letter, and use up to 255 ASCII letters, digits and the characters _.:/-")
	case e.Type == "Snapshot":
		name.fail("the event type Snapshot is reserved for snapshot rows; choose another name")
	}
	switch n.require("on", "update").choice("insert", "update", "delete") {
	case "insert":
		e.On, images = event.Create, []string{"after"}
	case "update":
		e.On, images = event.Update, []string{"before", "after"}
	default:
		e.On, images = event.Delete, []string{"before"}
	}
	for _, other := range earlier {
		if other.On == e.On && other.When == nil {
			n.fail("event %s can never match, because the earlier event %s has no condition; reorder them, or add when", e.Type, other.Type)
		}
	}
	return e, images
}
