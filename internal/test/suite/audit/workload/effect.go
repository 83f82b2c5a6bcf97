package workload

import (
	"slices"

	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
)

// trait is a set of things that steps may do to a table.
type trait int

const (
	inserts trait = 1 << iota // with row events, like the next two
	updates
	deletes
	dropsKeys // without row events
)

// effect describes what a proposal does to one table.
type effect struct {
	before, after *oracle.Table
	traits        trait
	session       session
}

// touch returns an effect that keeps the definition.
func touch(t *oracle.Table, traits trait) effect { return effect{before: t, after: t, traits: traits} }

// observe derives an effect from a table's state before and after it.
func observe(before, after *oracle.Table, traits trait) effect {
	e, dropped := effect{before: before, after: after, traits: traits}, map[string]bool{}
	if before.KeyColumns() == nil {
		return e
	}
	for _, row := range before.Rows {
		dropped[row.Identify(before.KeyColumns())] = true
	}
	for _, row := range after.Rows {
		delete(dropped, row.Identify(after.KeyColumns()))
	}
	if len(dropped) > 0 {
		e.traits |= dropsKeys
	}
	return e
}

func (e effect) in(s session) effect {
	e.session = s
	return e
}

// has reports whether the effect has any of the traits.
func (e effect) has(traits trait) bool { return e.traits&traits != 0 }

// anyColumn reports whether a column matches afterwards.
func (e effect) anyColumn(match func(c *sqlgen.Column) bool) bool {
	return slices.ContainsFunc(e.after.Columns, func(c sqlgen.Column) bool { return match(&c) })
}

// anyKept reports whether a column that exists before and afterwards matches.
func (e effect) anyKept(match func(old, c *sqlgen.Column) bool) bool {
	return e.anyColumn(func(c *sqlgen.Column) bool {
		old := e.before.Column(c.Name)
		return old != nil && match(old, c)
	})
}

func (e effect) inKey(c *sqlgen.Column) bool { return slices.Contains(e.after.KeyColumns(), c.Name) }

// orphansChildren reports whether a foreign key to the table may become invalid.
func (e effect) orphansChildren() bool {
	return e.has(dropsKeys) || e.anyKept(func(old, c *sqlgen.Column) bool { return e.inKey(c) && *old != *c })
}

// situation is an effect with its circumstances.
type situation struct {
	effect
	scenario.Settings

	topic *oracle.Topic
}
