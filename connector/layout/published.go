package layout

import (
	"context"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Published lists the columns of a table that reach the change topic or a contract's topic. Each
// list is a subset of the previous one. A column that a transform converts is in none.
type Published struct {
	Present   []int // some records contain the column, possibly masked
	Unchanged []int // every snapshot record of a topic contains its value
	EveryRow  []int // that topic omits no rows
}

func (p *Published) add(present, unchanged []int, omitsRows bool) {
	p.Present, p.Unchanged = append(p.Present, present...), append(p.Unchanged, unchanged...)
	if !omitsRows {
		p.EveryRow = append(p.EveryRow, unchanged...)
	}
}

// Published returns the published columns of t. cfg must contain the format of d. After an error,
// all lists are empty.
func (d *Describer) Published(cfg *config.Config, t *schema.Table) (p Published, err error) {
	isMapped := func(i int) bool {
		return slices.ContainsFunc(cfg.Format.Mappers, func(m format.Mapper) bool {
			return !strings.HasSuffix(m.Property, ".propagate.source.type") && m.Matches(t.ID, t.Columns[i].Name, "")
		})
	}
	if cfg.Filter.HasChangeTopic(t.ID) {
		if p, err = d.describeChangeTopic(t, isMapped); err != nil {
			return p, err
		}
	}
	for _, c := range cfg.Format.Contracts {
		for _, source := range c.Sources {
			if source.Matches(t.ID) {
				present := slices.DeleteFunc(contractColumns(c, source, t), func(i int) bool { return !cfg.Filter.Column(t.ID, t.Columns[i].Name) })
				p.add(present, slices.DeleteFunc(slices.Clone(present), isMapped), source.Where != nil)
			}
		}
	}
	return p, nil
}

// describeChangeTopic follows a snapshot row through the transforms.
func (d *Describer) describeChangeTopic(t *schema.Table, isMapped func(column int) bool) (p Published, err error) {
	templates, err := d.Encoder.Templates(t)
	if err != nil {
		return p, err
	}
	read := templates[slices.IndexFunc(templates, func(t format.Template) bool { return t.Op == event.Read })]
	sample := SampleRow(t, templates[0].Record)
	e := d.transforms.Explore(read.Record, sample, read.Compile)
	if len(e.Errors) > 0 || e.Incomplete {
		return p, nil
	}
	var present, unchanged []int
	for i, b := range e.Branches {
		var copied []int
		visitRecord(b.Record, func(c *shape.Column) {
			present = append(present, c.Index)
			if c.Image == shape.Key || !isMapped(c.Index) { // mappers do not affect keys
				copied = append(copied, c.Index)
			}
		})
		if i > 0 {
			copied = slices.DeleteFunc(copied, func(column int) bool { return !slices.Contains(unchanged, column) })
		}
		unchanged = copied
	}
	p.add(present, unchanged, e.Drops || d.hasPredicateAfterRouting(read.Record, sample))
	return p, nil
}

// hasPredicateAfterRouting reports whether a predicate follows a transform that derives the topic from
// the row. That predicate may treat other rows differently from the sample.
func (d *Describer) hasPredicateAfterRouting(r transform.Record, sample *shape.Row) bool {
	for i, step := range slices.Backward(d.transforms) {
		if step.Predicate != nil {
			e := d.transforms[:i].Explore(r, sample, func([]shape.Value) error { return nil })
			return slices.ContainsFunc(e.Branches, func(b transform.Branch) bool { return b.RowTopic })
		}
	}
	return false
}

func visitRecord(r transform.Record, visit func(*shape.Column)) {
	visitColumns(r.Key, visit)
	visitColumns(r.Value, visit)
	for _, h := range r.Headers {
		visitColumns(h.Value, visit)
	}
}

func contractColumns(c *contract.Contract, source *contract.Source, t *schema.Table) (columns []int) {
	bound, err := c.Bind(source, t)
	if err != nil {
		return nil
	}
	for i, column := range bound {
		if column >= 0 && !source.Fields[i].Hidden {
			columns = append(columns, column)
		}
	}
	return columns
}

// FindPublished is like [Describer.Published], for a single table. The lists are empty if the table
// cannot be encoded.
func FindPublished(ctx context.Context, cfg *config.Config, t *schema.Table) (p Published) {
	if d, err := New(ctx, cfg.Format); err == nil {
		p, _ = d.Published(cfg, t) // the connector's encoder reports the error
	}
	return p
}
