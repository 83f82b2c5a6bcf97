package scope

import (
	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// Scope implements [mark.Scope] for a configuration.
type Scope struct{ cfg *config.Config }

// New returns the scope of a connector.
func New(cfg *config.Config) *Scope { return &Scope{cfg: cfg} }

// Outputs implements [mark.Scope].
func (s *Scope) Outputs(t *schema.Table, _ mark.Reason) (outputs []mark.Output) {
	if !routing.PublishesRows(s.cfg.Filter, t.ID) {
		return nil
	}
	if s.cfg.Filter.HasChangeTopic(t.ID) {
		outputs = append(outputs, mark.Output{Table: t.ID})
	}
	for _, c := range s.cfg.Format.Contracts {
		if publish.SourceOf(c, t.ID) != nil {
			outputs = append(outputs, mark.Output{Table: t.ID, Contract: c.Topic})
		}
	}
	return outputs
}
