package ledger

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/contract/publish"
	"cdcd/internal/hide"
	"cdcd/internal/hide/exposure"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// part is a column of a table or, if index is rows, its rows.
type part struct {
	table *schema.Table
	index int
}

const rows = -1

func (p part) name() hide.Name {
	if p.index == rows {
		return hide.Name{Table: p.table.ID}
	}
	return hide.Name{Table: p.table.ID, Column: p.table.Columns[p.index].Name}
}

// renamed returns the definition in which p has another name. A column with that name takes p's.
func (p part) renamed(to hide.Name) *schema.Table {
	t, own := *p.table, p.name().Column
	t.ID = to.Table
	if to.Column != own {
		t.Columns = slices.Clone(t.Columns)
		if other := t.Column(to.Column); other >= 0 {
			t.Columns[other].Name = own
		}
		t.Columns[p.index].Name = to.Column
	}
	return &t
}

func partsOf(t *schema.Table) (parts []part) {
	for i := rows; t != nil && i < len(t.Columns); i++ {
		parts = append(parts, part{t, i})
	}
	return parts
}

// findPart returns the named part of t, which may be nil.
func findPart(t *schema.Table, column string) (part, bool) {
	if !hide.Has(t, column) {
		return part{}, false
	}
	return part{t, t.Column(column)}, true
}

// protection holds the settings that apply to a part under one name. The lists hold properties.
type protection struct {
	rule     hide.Rule
	hiddenBy []string // they remove or mask the column
	neededBy []string // they hide rows or other columns, and depend on the name

	silent     bool // the change topic receives no rows
	published  bool // without the rule, the change topic has the column
	inKey      bool
	inContract bool
}

func (p protection) hidesColumn() bool { return p.rule.Strength > 0 || len(p.hiddenBy) > 0 }

func (p protection) isEmpty() bool {
	return !p.hidesColumn() && len(p.neededBy) == 0
}

// findLost returns a property by which former hides more than p, or "".
func (p protection) findLost(former protection) string {
	switch {
	case former.rule.Strength > p.rule.Strength:
		return former.rule.Property
	case !p.silent && len(former.neededBy) > 0 && (former.silent || len(former.neededBy) > len(p.neededBy)):
		return findMissing(former.neededBy, p.neededBy)
	case len(former.hiddenBy) == 0, p.rule.Strength >= hide.Masked && !p.inKey:
		return ""
	case p.published && (!former.published || len(former.hiddenBy) > len(p.hiddenBy)):
		return findMissing(former.hiddenBy, p.hiddenBy)
	case p.inContract && !former.inContract && !former.published:
		return property.Contracts
	}
	return ""
}

func findMissing(former, now []string) string {
	return former[max(0, slices.IndexFunc(former, func(name string) bool { return !slices.Contains(now, name) }))]
}

// policy evaluates a configuration for a given name.
type policy struct {
	*hide.Rules
	cfg       *config.Config
	analyzer  *exposure.Analyzer // nil if no transform hides data
	described map[variant]exposure.Table
}

// variant is a definition under another name, with at most one renamed column.
type variant struct {
	part
	as hide.Name
}

const maxDescribed = 64

func newPolicy(cfg *config.Config) (p *policy, err error) {
	p = &policy{Rules: &hide.Rules{Lists: cfg.Filter.Table, Requests: cfg.Filter.Table}, cfg: cfg, described: map[variant]exposure.Table{}}
	if view := cfg.Filter.Lineage(); view != nil {
		p.Rules = &view.Rules
	}
	if len(p.Steps) > 0 {
		p.analyzer, err = exposure.New(cfg.Format, p.Steps)
	}
	return p, err
}

// hidesAny reports whether any name may have a protection.
func (p *policy) hidesAny() bool {
	return p.Include != nil || len(p.Columns)+len(p.Steps)+len(p.Excluded)+len(p.cfg.Snapshot.Selects)+len(p.cfg.Format.Contracts) > 0
}

// evaluate returns the protection that x has under the name of a link's origin, if that table is captured.
func (p *policy) evaluate(x part, link hide.Link) protection {
	as := link.Origin
	r := protection{rule: p.Match(as, link.Omitted), published: true}
	if !p.Lists(as.Table) && p.cfg.Filter.HasContract(as.Table) {
		r.silent, r.published = true, false
	} else if p.analyzer != nil {
		t := p.describe(x, as)
		r.silent, r.neededBy = t.Silent, t.Filters
		if x.index != rows {
			c := t.Columns[x.index]
			r.published, r.hiddenBy, r.neededBy = c.Published, c.HiddenBy, c.ReadBy
		}
	}
	p.addContracts(&r, as)
	if x.index != rows {
		p.addKey(&r, x, as)
		return r
	}
	if link.Renamed && p.cfg.Snapshot.Select(as.Table) != "" { // the rows of a copy are streamed, which ignores overrides
		r.neededBy = append(slices.Clip(r.neededBy), "snapshot.select.statement.overrides")
	}
	if link.Omitted && p.Excludes(as.Table) && !p.Requests(as.Table) {
		r.silent, r.neededBy = true, []string{"table.exclude.list"}
	}
	return r
}

func (p *policy) describe(x part, as hide.Name) exposure.Table {
	key := variant{x, as}
	if as.Column == x.name().Column {
		key = variant{part{x.table, rows}, hide.Name{Table: as.Table}}
	}
	t, ok := p.described[key]
	if !ok {
		if len(p.described) == maxDescribed {
			clear(p.described)
		}
		t = p.analyzer.Describe(x.renamed(as))
		p.described[key] = t
	}
	return t
}

// addContracts treats a contract as hiding the columns and rows that it omits, if the table has no change topic.
func (p *policy) addContracts(r *protection, as hide.Name) {
	publishes := func(f contract.Field) bool {
		return !f.Hidden && slices.ContainsFunc(f.From, func(name string) bool { return strings.EqualFold(name, as.Column) })
	}
	for _, c := range p.cfg.Format.Contracts {
		if s := publish.SourceOf(c, as.Table); s != nil {
			r.inContract = r.inContract || slices.ContainsFunc(s.Fields, publishes) || (as.Column == "" && s.Where == nil)
		}
	}
	switch {
	case r.inContract || p.Lists(as.Table) || !p.cfg.Filter.HasContract(as.Table):
	case as.Column == "":
		r.neededBy = []string{property.Contracts}
	default:
		r.hiddenBy = []string{property.Contracts}
	}
}

// addKey notes whether a column is in the key. Rules do not affect keys, so only message.key.columns hides a primary key.
func (p *policy) addKey(r *protection, x part, as hide.Name) {
	r.inKey = slices.Contains(x.table.Key, x.index)
	if p.cfg.Format.KeyColumns == nil {
		return
	}
	t := x.renamed(as)
	key := p.cfg.Format.KeyColumns(t)
	if len(key) == 0 {
		return
	}
	r.inKey = slices.Contains(key, x.index)
	isReplaced := func(i int) bool {
		name := part{t, i}.name()
		hidden := p.Match(name, true).Strength > 0 || slices.ContainsFunc(p.cfg.Filter.Lineage().Aliases(name.Table, name.Column), func(l hide.Link) bool {
			return p.Match(l.Origin, l.Omitted).Strength > 0
		})
		return !slices.Contains(key, i) && (hidden || (p.analyzer != nil && len(p.describe(x, as).Columns[i].HiddenBy) > 0))
	}
	if r.inKey && slices.ContainsFunc(t.Key, isReplaced) {
		r.neededBy = append(slices.Clip(r.neededBy), "message.key.columns")
	}
}

// evaluateOwn returns the protection of x under its own name, or under the same name in another table.
func (p *policy) evaluateOwn(x part, in schema.ID) protection {
	return p.evaluate(x, hide.Link{Origin: hide.Name{Table: cmp.Or(in, x.table.ID), Column: x.name().Column}, Omitted: true, Renamed: true})
}

// includesSome reports whether column.include.list would select any column of t in a table named id.
func (p *policy) includesSome(t *schema.Table, id schema.ID) bool {
	return p.Include != nil && slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return p.Include.Match(id.String() + "." + c.Name) })
}

// omitsAll reports whether column.include.list selects no column of t.
func (p *policy) omitsAll(t *schema.Table) bool { return p.Include != nil && !p.includesSome(t, t.ID) }
