package advice

import (
	"context"
	"fmt"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// ExamineMasks returns a finding for each table that would stop a connector with masks, for example
// because a masked column is not text.
func ExamineMasks(ctx context.Context, cfg config.Config, tables []*schema.Table) (found []event.Finding) {
	if !cfg.Format.Masks() {
		return nil
	}
	records, err := layout.New(ctx, cfg.Format)
	if err != nil {
		return nil // the check of the sink reports it
	}
	for _, t := range tables {
		if !cfg.Filter.HasChangeTopic(t.ID) {
			continue
		}
		if _, err := records.Encoder.Templates(t); err != nil {
			withheld := cfg.MarksFailedTables && problem.Of(err).Naming
			found = append(found, event.Finding{Fatal: !withheld, Text: fmt.Sprintf("cannot publish table %s: %v", t.ID, err)})
		}
	}
	return found
}
