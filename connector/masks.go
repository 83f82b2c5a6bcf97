package connector

import (
	"errors"

	"cdcd/connector/config"
	"cdcd/schema"
	"cdcd/sink/format"
)

// checkMasks verifies that the column masks can be applied to each captured table. A bad mask
// thus fails at startup rather than at the table's first row. The check registers nothing in
// the schema registry, because a table may never produce a record.
func checkMasks(c *config.Config, tables []*schema.Table) error {
	if !c.Format.Masks() {
		return nil
	}
	cfg := c.Format
	cfg.Contracts = nil // CheckContracts verifies their masks; their plans need the registry
	e, err := format.NewEncoder(cfg)
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range tables {
		if c.Filter.HasChangeTopic(t.ID) {
			_, err := e.Plan(t)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
