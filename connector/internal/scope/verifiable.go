package scope

import (
	"cmp"
	"fmt"
	"slices"

	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Unverifiable implements [mark.Scope]. cdcd verify --repair refuses every output that it reports. That command
// also traces each field through the transforms and compares the tables of a shared topic, which is too
// slow here, so it can refuse more.
func (s *Scope) Unverifiable(t *schema.Table, o mark.Output) (reason string) {
	if len(t.Columns) == 0 {
		return "the table's definition is unknown"
	}
	f, key := &s.cfg.Format, t.Key
	if f.KeyColumns != nil {
		if custom := f.KeyColumns(t); len(custom) > 0 {
			key = custom
		}
	}
	switch {
	case o.Contract != "":
		if slices.ContainsFunc(f.Contracts, func(c *contract.Contract) bool { return c.Topic == o.Contract && c.Stream }) {
			reason = repair.EventStream
		}
	case len(f.Transforms) > 0:
		reason = cmp.Or(s.checkTransformsOnce(t).refusal, checkOperations(f.Skip))
	default:
		reason = cmp.Or(checkKey(t, key), checkOperations(f.Skip))
	}
	if reason == mark.Outbox {
		return reason
	}
	return s.checkRepair(t, reason, len(key) == 0)
}

// Topic implements [mark.Scope].
func (s *Scope) Topic(t *schema.Table, o mark.Output) string {
	switch {
	case o.Contract != "":
		return o.Contract
	case len(s.cfg.Format.Transforms) > 0:
		return s.checkTransformsOnce(t).topic
	}
	encoder, err := s.encoder()
	if err != nil {
		return "" // the connector reports the error
	}
	topic, _ := encoder.Topic(t) // a table without a valid topic has no records
	return topic
}

func newEncoder(f format.Config) (*format.Encoder, error) {
	f.KeyPrinter, f.ValuePrinter, f.Contracts = nil, nil, nil // they may need a schema registry
	return format.NewEncoder(f)
}

// checkRepair adds the refusals that do not depend on the records to reason.
func (s *Scope) checkRepair(t *schema.Table, reason string, keyless bool) string {
	switch {
	case !s.cfg.Snapshot.Streams():
		return mark.NoStream
	case s.cfg.Snapshot.Select(t.ID) != "":
		return mark.Overridden
	case s.cfg.SinkType != "":
		reason = "the connector writes to " + s.cfg.SinkType + ", and cdcd verify reads only Kafka"
	case t.Engine != "":
		reason = cmp.Or(reason, "a repair requires an InnoDB table")
	}
	if reason != "" && keyless {
		return mark.Keyless
	}
	return reason
}

func checkOperations(skipped []event.Op) string {
	for _, op := range []event.Op{event.Create, event.Update} {
		if slices.Contains(skipped, op) {
			return fmt.Sprintf(repair.SkipsOperation, op)
		}
	}
	return ""
}

func checkKey(t *schema.Table, columns []int) string {
	if repair.IdentifiesRow(t, func(i int) bool { return slices.Contains(columns, i) }) {
		return ""
	}
	return repair.AmbiguousKey
}

// cachedRoute is the result of checkTransforms for a table version.
type cachedRoute struct {
	version        schema.Version
	topic, refusal string
}

// checkTransformsOnce caches checkTransforms, because each session needs it for every mark.
func (s *Scope) checkTransformsOnce(t *schema.Table) cachedRoute {
	entry, _ := s.routes.Load(t.ID)
	cached, ok := entry.(cachedRoute)
	if !ok || cached.version != t.Version {
		cached.version = t.Version
		cached.topic, cached.refusal = checkTransforms(s.cfg.Format, t)
		s.routes.Store(t.ID, cached)
	}
	return cached
}

// checkTransforms follows an insert through the transforms and, if they may treat those differently, the
// other records that contain a row. It returns their topic, or the reason why they cannot be verified.
func checkTransforms(f format.Config, t *schema.Table) (topic, refusal string) {
	var templates []format.Template
	encoder, err := newEncoder(f)
	if err == nil {
		templates, err = encoder.Templates(t)
	}
	if err != nil {
		return "", "" // the connector or cdcd verify reports the error
	}
	sample := layout.SampleRow(t, templates[0].Record)
	if !f.Transforms.DropsRows() {
		templates = templates[:1]
	}
	for _, template := range templates {
		if template.Op == event.Delete || template.Op == event.Truncate {
			continue
		}
		switch e := f.Transforms.Explore(template.Record, sample, func([]shape.Value) error { return nil }); {
		case e.Outbox:
			return "", mark.Outbox
		case len(e.Errors) > 0 || e.Incomplete:
			return "", "the transforms cannot be analyzed"
		case e.Routes || slices.ContainsFunc(e.Branches, func(b transform.Branch) bool { return b.RowTopic || b.Topic != e.Branches[0].Topic }):
			return "", repair.RoutedByValue
		case len(e.Branches) == 0:
			return "", fmt.Sprintf(repair.DropsOperation, template.Op)
		case !isComputed(e.Branches[0].Key) && checkKey(t, layout.Columns(e.Branches[0].Key)) != "":
			return "", repair.AmbiguousKey
		default:
			topic = e.Branches[0].Topic
		}
	}
	return topic, ""
}

// isComputed reports whether a transform hides the inputs of a part of n, which may be nil.
func isComputed(n *shape.Node) bool {
	if n == nil {
		return false
	}
	_, computed := n.Source.(shape.Computed)
	return computed || slices.ContainsFunc(n.Parts, isComputed)
}
