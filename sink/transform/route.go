package transform

import (
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// regexRouter names the topic by that which the record would go to.
// Source: org.apache.kafka.connect.transforms.RegexRouter.
type regexRouter struct{ topic *java.Rewrite }

func newRegexRouter(o *Options) Transform {
	return &regexRouter{topic: o.rewrite("regex", javaTrim(o.required("regex")), javaTrim(o.required("replacement")))}
}

func (t *regexRouter) Apply(_ *Context, r *Record) (keep bool, err error) {
	r.Topic, err = t.topic.TryApply(r.Topic)
	return true, err
}

// logicalRouter sends the changes of several tables to one topic, and tells them apart in
// the key.
// Source: io.debezium.transforms.ToLogicalTopicRouter.
type logicalRouter struct {
	topic    *java.Rewrite
	unique   bool
	field    string
	identity *java.Rewrite // nil: the topic that the record came with
	adjust   string        // schema.name.adjustment.mode
}

func newLogicalRouter(o *Options, field string, caches ...string) Transform {
	t := &logicalRouter{
		topic:  o.rewrite("topic.regex", o.required("topic.regex"), o.required("topic.replacement")),
		unique: o.bool("key.enforce.uniqueness", true), field: o.text("key.field.name", field),
		adjust: o.choice("schema.name.adjustment.mode", "none", "avro", "avro_unicode"),
	}
	for _, size := range caches { // there is none here
		o.int(size, 16)
	}
	regex, replacement := strings.TrimSpace(o.text("key.field.regex", "")), o.text("key.field.replacement", "")
	if regex != "" {
		if strings.TrimSpace(replacement) == "" {
			o.fail("key.field.replacement", "must not be empty if key.field.regex is set")
		}
		t.identity = o.rewrite("key.field.regex", regex, replacement)
	}
	return t
}

func (t *logicalRouter) Apply(_ *Context, r *Record) (bool, error) {
	old := r.Topic
	if matches, err := t.topic.TryMatches(old); !matches {
		return true, err
	}
	topic, err := t.topic.ReplaceFirst(old)
	if err != nil || topic == "" {
		return true, err
	}
	r.Topic = topic
	if r.Key != nil && !r.Key.IsNull() {
		key, err := open(r.Key, false)
		if err != nil {
			return false, err
		}
		if t.unique {
			identity := old
			if t.identity != nil {
				if identity, err = t.identity.TryApply(old); err != nil {
					return false, err
				}
			}
			key.add(t.field, text(identity))
		}
		r.Key = t.named(&key, topic+".Key")
	}
	if !r.IsTombstone() && r.IsEnvelope() {
		return true, t.envelope(r, topic)
	}
	return true, nil
}

// named is a struct with another name, as optional as it was.
func (t *logicalRouter) named(f *fields, name string) *shape.Node {
	n := f.closed()
	n.Schema.Name, n.Schema.Optional = shape.AdjustSchemaName(t.adjust, name), f.schema.Optional
	return n
}

func (t *logicalRouter) envelope(r *Record, topic string) error {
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
	r.Value = t.named(&change, topic+".Envelope")
	return nil
}
