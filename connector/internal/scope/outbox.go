package scope

import (
	"cdcd/connector/layout"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/shape"
)

// isOutbox reports whether EventRouter applies to a table. It needs only the name, by which predicates
// select records, so the result also holds for a dropped table.
func (s *Scope) isOutbox(id schema.ID) bool {
	if len(s.cfg.Format.Transforms) == 0 {
		return false
	}
	cached, ok := s.outboxes.Load(id)
	if !ok {
		cached = reachesEventRouter(s.cfg.Format, id)
		s.outboxes.Store(id, cached)
	}
	return cached.(bool)
}

func reachesEventRouter(cfg format.Config, id schema.ID) bool {
	cfg.KeyPrinter, cfg.ValuePrinter, cfg.Contracts = nil, nil, nil // these may need a registry
	encoder, err := format.NewEncoder(cfg)
	if err != nil {
		return false
	}
	t := &schema.Table{ID: id, Columns: []schema.Column{{Name: "id", Type: schema.TypeInt}}, Key: []int{0}, PrimaryKey: true}
	templates, err := encoder.Templates(t)
	if err != nil {
		return false
	}
	insert := templates[0].Record
	return cfg.Transforms.Explore(insert, layout.SampleRow(t, insert), func([]shape.Value) error { return nil }).Outbox
}
