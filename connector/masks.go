package connector

import (
	"errors"

	"cdcd/schema"
	"cdcd/sink/format"
)

// checkMasks compiles the captured tables where columns are masked: a mask without
// effect keeps the connector from starting, and does not wait for the first row of
// its table. No schema registry is asked: a table may never have one.
func (s *session) checkMasks(tables []*schema.Table) error {
	if !s.cfg.Format.Masks() {
		return nil
	}
	e, err := format.NewJSON(s.cfg.Format)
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
