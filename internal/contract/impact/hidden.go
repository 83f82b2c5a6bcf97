package impact

import (
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/internal/hide/ledger"
	"cdcd/schema"
)

// hiddenData runs the connector's own check of hidden data. It has a copy of the tracker, because the
// ledger must see the tables before each statement.
type hiddenData struct {
	tracker *schema.Tracker
	ledger  *ledger.Ledger
}

func (h *hiddenData) copyTables(from *schema.Tracker) error {
	tables, newest := from.Versions(), schema.Version(0)
	for _, t := range tables {
		newest = max(newest, t.Version)
	}
	return h.tracker.Restore(tables, newest)
}

// openLedger starts a ledger at the current definitions. It does not change the connector's filter, so a
// rule that would follow a rename is still reported.
func (c *connector) openLedger() (err error) {
	options := []schema.Option{schema.WithFlavor(c.tracker.Flavor())}
	if upper := (schema.ID{Name: "A"}); c.tracker.Stored(upper) != upper {
		options = append(options, schema.WithLowerCaseNames())
	}
	h := &hiddenData{tracker: schema.New(options...)}
	if err := h.copyTables(c.tracker); err != nil {
		return err
	}
	cfg := ledger.Config{Connector: &c.cfg, Tracker: h.tracker, CanStore: func() bool { return true }}
	if h.ledger, err = ledger.Open(cfg, h.tracker.Versions(), event.Position{}, event.Position{}); err != nil {
		return err
	}
	c.hidden = h
	return h.ledger.FindHelpers()
}

// addHiddenStop completes the findings of a statement at which the connector stops to keep data hidden.
func (c *connector) addHiddenStop(out schema.Outcome, found []Finding) []Finding {
	if len(out.Changes) == 0 {
		return found
	}
	out.DDL.Group = fmt.Sprint(c.tracker.Version())
	_, stop := c.hidden.ledger.Follow(out.DDL, func(schema.DDL) ([]schema.Change, error) { return out.Changes, c.hidden.copyTables(c.tracker) })
	if stop == nil {
		return found
	}
	_ = c.openLedger() // it has succeeded with this configuration
	i := slices.IndexFunc(found, func(f Finding) bool { return f.Code == columnExposed || f.Code == tableExposed })
	if i < 0 && slices.ContainsFunc(found, func(f Finding) bool { return f.Code == transformFails }) {
		return found
	}
	if i < 0 {
		i, found = len(found), append(found, Finding{Code: columnExposed, Table: out.Changes[0].ID.String(), Message: stop.Error()})
	}
	found[i].Severity, found[i].Stops = Error, true
	return found
}
