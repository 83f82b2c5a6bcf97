package edit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/connector/property"
	"cdcd/internal/base/java"
	"cdcd/internal/verify/compare"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
)

// Edit is the difference between a note and a configuration.
type Edit struct {
	before, after *version
	// These fields are true if the digests of a part differ.
	rulesDiffer, hidersDiffer bool
	// These fields are true if the note lacks the text of a part.
	rulesUnknown, routingUnknown bool
}

// version describes records with the settings of one start. It must not publish any.
type version struct {
	format  format.Config
	encoder *format.Encoder
}

// Find returns the edit since a note was written. It returns nil if the note is empty or up to date.
func Find(ctx context.Context, cfg *config.Config, key property.Key, note string) (*Edit, error) {
	previous, current := decode(cfg.Name, key, note), settingsOf(cfg)
	if previous.Routing.Text == "" && previous.Routing.Digest == digest("") && current.Routing.Digest != digest("") {
		previous.Routing.Text = "topic.prefix=" + cfg.Format.TopicPrefix // the unknown transforms hid nothing
	}
	e := &Edit{
		rulesDiffer: previous.Rules.Digest != current.Rules.Digest, hidersDiffer: previous.Routing.Digest != current.Routing.Digest,
		rulesUnknown: previous.Rules.Text == "", routingUnknown: previous.Routing.Text == "",
	}
	rules, routing := cmp.Or(previous.Rules.Text, current.Rules.Text), cmp.Or(previous.Routing.Text, current.Routing.Text)
	if note == "" || (!e.rulesDiffer && !e.hidersDiffer && rules == current.Rules.Text && routing == current.Routing.Text) {
		return nil, nil
	}
	var err error
	if e.after, err = newVersion(ctx, cfg, current.Rules.Text, current.Routing.Text); err != nil {
		return nil, fmt.Errorf("compare the hidden columns with those of the previous configuration: %w", err)
	}
	if e.before, err = newVersion(ctx, cfg, rules, routing); err != nil { // they conflict with another current property
		e.before, e.rulesUnknown, e.routingUnknown = e.after, true, true
	}
	return e, nil
}

// Affects reports whether the edit changes how a column of t is hidden in contract c, or in the change
// topic if c is nil. A table whose definition is unknown has no columns. In doubt, it returns true.
//
// Records may still hold the dropped or renamed columns of t's earlier versions, so hiding one also counts.
func (e *Edit) Affects(t *schema.Table, c *contract.Contract, earlier ...*schema.Table) bool {
	if e.changesColumn(t, c, func(string, compare.ColumnHiding) bool { return true }) {
		return true
	}
	hidesFormer := func(name string, after compare.ColumnHiding) bool {
		return t.Column(name) < 0 && after != compare.ColumnHiding{}
	}
	return slices.ContainsFunc(earlier, func(old *schema.Table) bool {
		hasFormer := slices.ContainsFunc(old.Columns, func(column schema.Column) bool { return t.Column(column.Name) < 0 })
		return hasFormer && e.changesColumn(old, c, hidesFormer)
	})
}

// ChangesKeyMask reports whether the edit is known to mask the keys of t's change topic differently.
func (e *Edit) ChangesKeyMask(t *schema.Table) bool {
	before, after, err := e.describe(t, nil)
	return err == nil && !slices.EqualFunc(before, after, func(a, b compare.ColumnHiding) bool { return a.KeyMask == b.KeyMask })
}

func (e *Edit) describe(t *schema.Table, c *contract.Contract) (before, after []compare.ColumnHiding, _ error) {
	before, errBefore := compare.DescribeHiding(&e.before.format, e.before.encoder, c, t)
	after, errAfter := compare.DescribeHiding(&e.after.format, e.after.encoder, c, t)
	return before, after, errors.Join(errBefore, errAfter)
}

// changesColumn is like Affects for one version, and for the columns that counts selects.
func (e *Edit) changesColumn(t *schema.Table, c *contract.Contract, counts func(name string, after compare.ColumnHiding) bool) bool {
	hidersDiffer, unread := e.hidersDiffer && c == nil, len(t.Columns) == 0
	if (e.rulesDiffer && (e.rulesUnknown || unread)) || (hidersDiffer && (e.routingUnknown || unread)) {
		return true
	}
	before, after, err := e.describe(t, c)
	if err != nil { // the topic may have records of an even earlier configuration
		return hidersDiffer || !slices.Equal(e.before.listRules(t), e.after.listRules(t))
	}
	for i := range after {
		if before[i] != after[i] && counts(t.Columns[i].Name, after[i]) {
			return true
		}
	}
	return false
}

func newVersion(ctx context.Context, cfg *config.Config, rules, routing string) (*version, error) {
	var pairs [][2]string
	if err := json.Unmarshal([]byte(rules), &pairs); err != nil {
		return nil, err
	}
	f := cfg.FormatWithRouting(routing)
	f.Contracts, f.Mappers, f.CaptureColumn = cfg.Format.Contracts, nil, func(schema.ID, string) bool { return true }
	for _, pair := range pairs {
		m, err := java.ParseMatcher(pair[1])
		if err != nil {
			return nil, fmt.Errorf("%s is invalid", pair[0]) // err may quote a secret
		}
		matches := func(id schema.ID, column, _ string) bool { return cfg.Filter.Lineage().Matches(m, id, column) }
		switch name := pair[0]; name {
		case "column.include.list":
			f.CaptureColumn = func(id schema.ID, column string) bool { return cfg.Filter.Lineage().Includes(m, id, column) }
		case "column.exclude.list":
			f.CaptureColumn = func(id schema.ID, column string) bool { return !matches(id, column, "") }
		default:
			action, length := format.Mask(1), 0 // the property's name distinguishes masks and hashes
			if _, err := fmt.Sscanf(name, "column.truncate.to.%d.chars", &length); err == nil {
				action = format.Truncate(length)
			}
			f.Mappers = append(f.Mappers, format.Mapper{Property: name, Action: action, Matches: matches})
		}
	}
	for _, m := range cfg.Format.Mappers {
		if strings.HasSuffix(m.Property, ".propagate.source.type") { // a transform may need it
			f.Mappers = append(f.Mappers, m)
		}
	}
	d, err := layout.New(ctx, f)
	if err != nil {
		return nil, err
	}
	return &version{f, d.Encoder}, nil
}

// listRules returns the properties that match the columns of t.
func (v *version) listRules(t *schema.Table) (rules []string) {
	for _, c := range t.Columns {
		rules = append(rules, fmt.Sprint(v.format.CaptureColumn(t.ID, c.Name)))
		for _, m := range v.format.Mappers {
			if m.Matches(t.ID, c.Name, "") {
				rules = append(rules, m.Property)
			}
		}
	}
	return rules
}
