package impact

import (
	"cmp"
	"context"
	"slices"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/registry"
)

// connector holds the topics of one connector after the statements so far.
type connector struct {
	cfg       config.Config
	tracker   *schema.Tracker
	describer *layout.Describer
	registry  registryModel
	hidden    *hiddenData
	// tables holds the last description under each name, even after the table is dropped, because a
	// new table with that name continues its topic.
	tables   map[schema.ID]*description
	existing []Finding // the problems of change topics before the migration

	bindings          map[*contract.Source]binding // the last version that fitted each source
	violations        map[contract.Violation]bool  // reported and not yet resolved
	initialViolations []contract.Violation
	unread            map[schema.ID]string // the tables with unknown definitions before the migration
}

func newConnector(ctx context.Context, cfg config.Config, tracker *schema.Tracker, tables []*version, level registry.Level) (*connector, error) {
	describer, err := layout.New(ctx, cfg.Format)
	if err != nil {
		return nil, err
	}
	c := &connector{
		cfg: cfg, tracker: tracker, describer: describer, tables: map[schema.ID]*description{},
		registry: registryModel{level: level, subjects: map[registry.Schema]*subject{}},
		bindings: map[*contract.Source]binding{}, violations: map[contract.Violation]bool{},
	}
	for _, v := range tables {
		if cfg.Filter.HasChangeTopic(v.ID) {
			d := c.describe(v)
			c.tables[v.ID], c.existing = d, append(c.existing, d.failures...)
			c.checkRegistries(d, true)
		}
	}
	c.existing = append(c.existing, c.findUnmatchedFields()...)
	c.startContracts(tables)
	return c, c.openLedger()
}

// existingFindings returns the problems that precede the migration. Call it after the last statement.
func (c *connector) existingFindings() (found []Finding) {
	limitToWarnings(c.existing) // the table may never receive such a row
	for _, f := range slices.Concat(c.existingViolations(), c.existing) {
		f.Connector, f.Existing = c.cfg.Name, true
		found = append(found, f)
	}
	return found
}

func (c *connector) checkStatement(out schema.Outcome, changes []*tableChange) []Finding {
	contracts := c.checkContracts(out, changes)
	topics := slices.DeleteFunc(c.checkChangeTopics(changes), func(f Finding) bool { // both checks detect a collision
		return slices.ContainsFunc(contracts, func(v Finding) bool { return v.Code == format.CodeTopicCollision && v.Topic == f.Topic })
	})
	found := slices.Concat(contracts, topics, c.checkRows(out, changes), c.checkCopies(out.Copies), c.checkContractCopies(out.Copies))
	found = c.addHiddenStop(out, found)
	for i := range found {
		found[i].Connector = c.cfg.Name
	}
	return found
}

// topicsOf returns the change topics of a table.
func (c *connector) topicsOf(id schema.ID) []string {
	if d := c.tables[id]; d != nil {
		return d.topics
	}
	if c.cfg.Filter.HasChangeTopic(id) {
		topic, _ := c.describer.Encoder.Topic(&schema.Table{ID: id}) // an invalid name is omitted
		return []string{topic}
	}
	return nil
}

// forTopics returns a copy of each finding for each topic of a table.
func forTopics(id schema.ID, topics []string, findings ...Finding) (found []Finding) {
	for _, f := range findings {
		for _, topic := range topics {
			f.Table, f.Topic = id.String(), topic
			found = append(found, f)
		}
	}
	return found
}

// limitToWarnings downgrades the errors among findings.
func limitToWarnings(found []Finding) {
	for i, f := range found {
		if cmp.Or(f.Severity, codes[f.Code].severity) == Error {
			found[i].Severity = Warning
		}
	}
}
