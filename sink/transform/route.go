package transform

import (
	"fmt"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// regexRouter names the topic by that which the record would go to.
// Source: org.apache.kafka.connect.transforms.RegexRouter.
type regexRouter struct{ topic *java.Rewrite }

func newRegexRouter(o *Options) Transform {
	o.likeKey = true // the topic may be copied into the key
	return &regexRouter{topic: o.rewrite("regex", o.requiredTrimmed("regex"), o.requiredTrimmed("replacement"))}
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
	identity *java.Rewrite // nil: the original topic
	adjust   string        // schema.name.adjustment.mode

	// identity02 is set if key.field.regex has surrounding blanks, which release 0.2 removed.
	identity02 *java.Rewrite
}

func (*logicalRouter) writesKey() bool { return true }

func (t *logicalRouter) differsFrom02() bool { return t.identity02 != nil }

func newLogicalRouter(o *Options, field string, caches ...string) Transform {
	t := &logicalRouter{
		topic:  o.rewrite("topic.regex", o.required("topic.regex"), o.required("topic.replacement")),
		unique: o.bool("key.enforce.uniqueness", true), field: o.text("key.field.name", field),
		adjust: o.choice("schema.name.adjustment.mode", "none", "avro", "avro_unicode"),
	}
	for _, size := range caches { // cdcd needs no cache
		o.int(size, 16)
	}
	regex, replacement := o.text("key.field.regex", ""), o.text("key.field.replacement", "")
	if java.Trim(regex) == "" {
		return t
	}
	if java.Trim(replacement) == "" {
		o.fail("key.field.replacement", "must not be empty if key.field.regex is set")
	}
	t.identity = o.rewrite("key.field.regex", regex, replacement)
	if trimmed := strings.TrimSpace(regex); trimmed != regex {
		t.identity02, _ = o.patterns.ParseRewrite(trimmed, replacement) // after an error, release 0.2 did not run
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
	r.Topic, r.Deleted = topic, nil // the delete has got a copy of the headers
	if r.Key, err = t.routeKey(c, ofKey.present(r), old, topic); err != nil {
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
	key, err := open(n, false)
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
		key.add(t.field, text(identity))
	}
	return t.renamed(&key, topic+".Key"), nil
}

// renamed returns the struct with another schema name. It stays optional or required.
func (t *logicalRouter) renamed(f *fields, name string) *shape.Node {
	n := f.closed()
	n.Schema.Name, n.Schema.Optional = shape.AdjustSchemaName(t.adjust, name), f.schema.Optional
	return n
}

func (t *logicalRouter) renameEnvelope(r *Record, topic string) error {
	change, err := open(r.Value, true)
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
		change.parts[i] = with(part, &s)
	}
	r.Value = t.renamed(&change, topic+".Envelope")
	return nil
}
