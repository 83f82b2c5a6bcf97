package contract

import (
	"strings"

	"cdcd/sink/internal/expression"
	"cdcd/sink/shape"
)

// Condition is a type-checked "where" or "when" expression. It is immutable.
type Condition struct{ parsed *expression.Condition }

// Plan compiles the condition for two struct nodes, whose parts are all fields of the source in
// order. A "where" condition reads only after. The result is safe for concurrent use.
func (c *Condition) Plan(before, after *shape.Node) func(*shape.Row) (bool, error) {
	plan := c.parsed.Plan(before, after)
	return func(row *shape.Row) (bool, error) {
		v, err := plan.Evaluate(row)
		return v.Num != 0, err
	}
}

// Reads reports whether the condition reads the field. A nil condition reads none.
func (c *Condition) Reads(field string) bool { return c != nil && c.parsed.Reads(field) }

func (c *Condition) equal(other *Condition) bool {
	return c == other || (c != nil && other != nil && c.parsed.Equal(other.parsed))
}

// rowSchema returns a struct of all fields, including the hidden ones.
func (s *Source) rowSchema() *shape.Schema {
	row := shape.Plain(shape.Struct)
	for _, f := range s.Fields {
		row.Fields = append(row.Fields, shape.Field{Name: f.Name, Schema: f.Schema()})
	}
	return row
}

// parseCondition returns nil if n is nil.
func (p *parser) parseCondition(n *node, row *shape.Schema, images ...string) *Condition {
	if n == nil {
		return nil
	}
	if n.kind == nullNode {
		n.fail("the condition is missing; add one, or remove its key")
	}
	source := n.scalar()
	if p.conditionBytes += len(source); len(source) > maxConditionBytes || p.conditionBytes > maxBytes {
		n.fail("the condition exceeds the limit of %d KiB, or of %d KiB for all conditions; shorten it", maxConditionBytes>>10, maxBytes>>10)
	}
	parsed, offset, err := expression.ParseCondition(source, expression.RowScope{Schema: row, Images: images}, &p.patterns)
	if err != nil {
		at := n.locate(p.lines, source, offset)
		if hint := expression.SQLHint(source, offset); hint != "" {
			at.fail("conditions are Groovy, not SQL; %s", hint)
		}
		if at.line <= len(p.lines) && strings.Contains(p.lines[at.line-1], source+" #") {
			at.fail("invalid condition: %v; YAML reads # after a space as a comment, so quote a condition that contains it", err)
		}
		at.fail("invalid condition: %v", err)
	}
	return &Condition{parsed}
}
