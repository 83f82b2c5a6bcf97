package transform

import (
	"fmt"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// regexRouter rewrites the topic name with a regular expression.
//
// Source: org.apache.kafka.connect.transforms.RegexRouter.
type regexRouter struct{ topic *java.Rewrite }

func newRegexRouter(o *Options) Transform {
	o.affectsKey = true // a later transform may copy the topic name into the key
	return &regexRouter{topic: o.compileRewrite("regex", o.requiredTrimmed("regex"), o.requiredTrimmed("replacement"))}
}

func (t *regexRouter) Apply(_ *Context, r *Record) (keep bool, err error) {
	r.Topic, err = t.topic.TryApply(r.Topic)
	return true, err
}

// logicalRouter sends the changes of several tables to one topic, and adds a field to the key
// that identifies the table.
// Source: io.debezium.transforms.ToLogicalTopicRouter.
type logicalRouter struct {
	topic    *java.Rewrite
	unique   bool
	field    string
	identity *java.Rewrite // derives the key field from the original topic; nil uses it unchanged
	adjust   string        // schema.name.adjustment.mode

	// identity02 derives the key field as cdcd 0.2 did, which trimmed the whitespace around
	// key.field.regex. It is nil if the regex has no such whitespace.
	identity02 *java.Rewrite
}

func (*logicalRouter) writesKey() bool { return true }

func (t *logicalRouter) differsFrom02() bool { return t.identity02 != nil }

func newLogicalRouter(o *Options, field string, caches ...string) Transform {
	t := &logicalRouter{
		topic:  o.compileRewrite("topic.regex", o.requiredString("topic.regex"), o.requiredString("topic.replacement")),
		unique: o.readBool("key.enforce.uniqueness", true), field: o.readString("key.field.name", field),
		adjust: o.readEnum("schema.name.adjustment.mode", "none", "avro", "avro_unicode"),
	}
	for _, size := range caches { // cache size options are accepted, but cdcd needs no cache
		o.readInt(size, 16)
	}
	regex, replacement := o.readString("key.field.regex", ""), o.readString("key.field.replacement", "")
	if java.Trim(regex) == "" {
		return t
	}
	if java.Trim(replacement) == "" {
		o.addError("key.field.replacement", "must not be empty if key.field.regex is set")
	}
	t.identity = o.compileRewrite("key.field.regex", regex, replacement)
	if trimmed := strings.TrimSpace(regex); trimmed != regex {
		// Ignore the error. If the trimmed regex is invalid, cdcd 0.2 wrote no keys with it, so
		// no compatibility is needed.
		t.identity02, _ = o.patterns.ParseRewrite(trimmed, replacement)
	}
	return t
}

func (t *logicalRouter) Apply(c *Context, r *Record) (bool, error) {
	old := r.Topic
	if matches, err := t.topic.TryMatches(old); !matches {
		return true, err
	}
	topic, err := t.topic.ReplaceFirst(old)
	if err != nil || topic == "" {
		return true, err
	}
	// A tombstone shares the headers of its delete event, to which r.Deleted links. In Kafka
	// Connect this transform copies the headers, so remove that link.
	r.Topic, r.Deleted = topic, nil
	if r.Key, err = t.routeKey(c, keySide.nonNullNode(r), old, topic); err != nil {
		return false, err
	}
	if !r.IsTombstone() && r.IsEnvelope() {
		return true, t.renameEnvelope(r, topic)
	}
	return true, nil
}

func (t *logicalRouter) routeKey(c *Context, n *shape.Node, oldTopic, topic string) (*shape.Node, error) {
	if n == nil {
		return nil, nil
	}
	key, err := copyFields(n, false)
	if err != nil {
		return nil, fmt.Errorf("key: %w", err)
	}
	if t.unique {
		identity, rewrite := oldTopic, t.identity
		if c.legacyKeys {
			rewrite = t.identity02
		}
		if rewrite != nil {
			if identity, err = rewrite.TryApply(oldTopic); err != nil {
				return nil, err
			}
		}
		key.add(t.field, stringNode(identity))
	}
	return t.renameStruct(&key, topic+".Key"), nil
}

// renameStruct returns the struct with another schema name. It stays optional or required.
func (t *logicalRouter) renameStruct(f *fields, name string) *shape.Node {
	n := f.rebuildStruct()
	n.Schema.Name = shape.AdjustSchemaName(t.adjust, name)
	return n
}

func (t *logicalRouter) renameEnvelope(r *Record, topic string) error {
	change, err := copyFields(r.Value, true)
	if err != nil {
		return err
	}
	for i, name := range change.names {
		if name != envelopeBefore && name != envelopeAfter {
			continue
		}
		part := change.parts[i]
		s := *part.Schema
		s.Name = shape.AdjustSchemaName(t.adjust, topic+".Value")
		change.parts[i] = withSchema(part, &s)
	}
	r.Value = t.renameStruct(&change, topic+".Envelope")
	return nil
}
