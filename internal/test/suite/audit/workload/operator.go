package workload

import (
	"slices"
	"strings"

	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
)

// The moves of this file change the topics or the connector.

func (g *Generator) expire(t *oracle.Table) *proposal {
	if generationOf(t) < 0 || len(g.family.Topic(t.Name).Records()) == 0 {
		return nil
	}
	return propose(touch(t, 0), scenario.Expire.With(t.Name, 1+g.Rand.IntN(2)))
}

func (g *Generator) snapshot(t *oracle.Table) *proposal {
	if generationOf(t) < 0 || t.KeyColumns() == nil {
		return nil
	}
	return propose(touch(t, 0), scenario.Snapshot.With(t.Name))
}

func (g *Generator) editColumnList(t *oracle.Table) *proposal {
	if !g.round.Edits || g.settings.Hide || t.Column(scenario.SecretColumn) == nil {
		return nil
	}
	return propose(touch(t, 0), scenario.Hide.With(t.Hidden == ""))
}

// editTableList removes the family from the list, or adds it again.
func (g *Generator) editTableList(*oracle.Table) *proposal {
	if !g.round.Edits && !g.excluded {
		return nil
	}
	p := &proposal{steps: []scenario.Step{scenario.Capture.With(g.excluded)}}
	if !g.excluded {
		for _, t := range g.family.Tables() { // the effect of the writes that the connector will miss
			p.effects = append(p.effects, touch(t, dropsKeys))
		}
	}
	return p
}

// editKey adds a column to the record key, which therefore remains unique.
func (g *Generator) editKey(t *oracle.Table) *proposal {
	after, c := *t, g.drawColumn(t)
	after.CustomKey = append(slices.Clone(t.KeyColumns()), c.Name)
	list := strings.Join(after.CustomKey, ",")
	isPlain := strings.Trim(strings.Join(after.CustomKey, ""), "abcdefghijklmnopqrstuvwxyz0123456789") == ""
	if !g.round.Edits || generationOf(t) < 0 || !isPlain || t.KeyColumns() == nil || slices.Contains(t.KeyColumns(), c.Name) {
		return nil
	}
	return propose(observe(t, &after, 0), scenario.Key.With(t.Name, list))
}
