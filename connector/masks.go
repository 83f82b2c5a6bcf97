package connector

import (
	"errors"

	"cdcd/schema"
	"cdcd/sink/format"
)

// checkMasks compiles the captured tables if columns are masked, so that an ineffective mask
// fails at startup rather than at the table's first row. It does not contact a schema registry,
// because a table may never have a row.
func (s *session) checkMasks(tables []*schema.Table) error {
	if !s.cfg.Format.Masks() {
		return nil
	}
	e, err := format.NewEncoder(s.cfg.Format)
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range tables {
		if s.cfg.Filter.Table(t.ID) {
			_, err := e.Plan(t)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
