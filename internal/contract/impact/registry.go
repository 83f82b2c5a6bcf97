package impact

import (
	"cmp"
	"fmt"
	"slices"

	"cdcd/sink/registry"
)

// registryModel simulates a schema registry that starts with the schemas before the migration.
type registryModel struct {
	level    registry.Level
	subjects map[registry.Schema]*subject // the keys have no Text
}

type subject struct {
	versions []string
	initial  int             // the number of versions that precede the migration
	conflict map[string]bool // the incompatibilities of the latest version
}

// checkRegistries registers the schemas of a table, and reports those that would be rejected.
func (c *connector) checkRegistries(d *description, initial bool) (found []Finding) {
	for _, s := range d.KeySchemas {
		found = append(found, c.registry.register(c.describer.Key.Registry, s, initial)...)
	}
	for _, s := range d.ValueSchemas {
		found = append(found, c.registry.register(c.describer.Value.Registry, s, initial)...)
	}
	return forTopics(d.ID, d.topics[:min(1, len(d.topics))], found...)
}

// register adds a version even if it is rejected, as an operator must before the connector resumes.
func (m *registryModel) register(cfg *registry.Config, schema registry.Schema, initial bool) (found []Finding) {
	key := registry.Schema{Subject: schema.Subject, Group: schema.Group}
	if m.subjects[key] == nil {
		m.subjects[key] = &subject{}
	}
	s := m.subjects[key]
	switch n := len(s.versions); {
	case slices.Contains(s.versions, schema.Text): // a registry returns the existing ID without a check
		return nil
	case initial:
		s.initial++
	case cfg.Find == registry.Register:
		found = s.checkCompatibility(cmp.Or(m.level, cfg.Glue.Level()), cfg.Type, schema)
	case n == 0 || cfg.Find == registry.LookUp || !cfg.SameForm(schema.Text, s.versions[n-1]):
		found = []Finding{{Code: registryUnregistered, Stops: true, Message: fmt.Sprintf("subject %s needs a new schema, and %s does not register schemas", schema.Subject, cfg.Name)}}
	}
	s.versions = append(s.versions, schema.Text)
	return found
}

// checkCompatibility reports the incompatibilities that the previous version did not have. A version
// is registered only when a row needs it, so the one before the migration may still be the latest.
func (s *subject) checkCompatibility(level registry.Level, schemaType string, next registry.Schema) (found []Finding) {
	conflict := map[string]bool{}
	for i, old := range slices.Backward(s.versions) {
		latest := i == len(s.versions)-1
		f, condition := Finding{Code: registryIncompatible, Stops: true}, ""
		if !latest && !level.Transitive() {
			if i != s.initial-1 {
				continue
			}
			f, condition = Finding{Code: registrySkipped}, " if no row changes between the statements"
		}
		for _, b := range level.Breaks(schemaType, old, next.Text) {
			reason := b.String()
			if b.Field != "" {
				reason = "field " + b.Column() + ": " + reason
			}
			if key := b.Column() + b.Rule; !conflict[key] {
				conflict[key] = true
				if latest || !s.conflict[key] {
					f.Message = fmt.Sprintf("subject %s rejects the new schema at compatibility %s%s: %s", next.Subject, level, condition, reason)
					found = append(found, f)
				}
			}
		}
	}
	s.conflict = conflict
	return found
}
