package exposure

import (
	"slices"

	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/hide"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Table describes the effect of the transforms on a table's change topic.
type Table struct {
	Columns []Column
	// Filters lists the properties that may drop rows. A script appears again if it names the table.
	Filters []string
	// Silent is set if they drop every row.
	Silent bool
}

// Column describes the effect of the transforms on a column.
type Column struct {
	Published bool     // some field has its value
	HiddenBy  []string // a property for each of its fields that is masked or removed
	ReadBy    []string // the properties that select rows by its value
}

// Analyzer describes the tables of one configuration. It ignores column lists and masks.
type Analyzer struct {
	encoder *format.Encoder
	chain   transform.Chain
	steps   map[string]hide.Step
}

// New returns an Analyzer for the given steps of cfg.Transforms.
func New(cfg format.Config, steps map[string]hide.Step) (*Analyzer, error) {
	cfg.CaptureColumn, cfg.Mappers, cfg.Contracts, cfg.KeyPrinter, cfg.ValuePrinter = nil, nil, nil, nil, nil
	encoder, err := format.NewEncoder(cfg)
	return &Analyzer{encoder, cfg.Transforms, steps}, err
}

// Describe analyzes a table. If its rows cannot be encoded, nothing counts as hidden.
func (a *Analyzer) Describe(t *schema.Table) Table {
	r := &run{id: t.ID, result: Table{Columns: make([]Column, len(t.Columns))}}
	var templates []format.Template
	if len(a.steps) > 0 {
		templates, _ = a.encoder.Templates(t)
	}
	complete := len(templates) > 0
	if complete {
		r.sample, r.result.Silent = layout.SampleRow(t, templates[0].Record), true
	}
	chain := r.insertProbes(a.chain, a.steps)
	for _, template := range templates {
		if !template.Skipped && !template.IsTombstone() && template.Op != event.Truncate {
			complete = r.explore(chain, template.Record) && complete
		}
	}
	if !complete {
		r.result.Silent = false
		for i := range r.result.Columns {
			r.result.Columns[i].Published = true
		}
	}
	return r.result
}

// run is the analysis of one table.
type run struct {
	id     schema.ID
	sample *shape.Row
	reads  []int      // how often the current trace has read each column
	hidden [][]string // Column.HiddenBy in the current branch of the chain
	result Table
}

// explore reports whether it has followed every branch of the chain to its end.
func (r *run) explore(chain transform.Chain, record transform.Record) bool {
	record.Key, record.Value = r.instrument(record.Key), r.instrument(record.Value)
	e := chain.Explore(record, r.sample, compileNothing)
	for _, b := range e.Branches {
		r.result.Silent = false
		for i, n := range r.traceRecord(&b.Record) {
			r.result.Columns[i].Published = r.result.Columns[i].Published || n > 0
		}
	}
	return !e.Incomplete && len(e.Errors) == 0
}

func compileNothing([]shape.Value) error { return nil }

// probe is a step that observes the chain. It returns false to drop the record.
type probe func(*transform.Record) bool

func (p probe) Apply(_ *transform.Context, r *transform.Record) (bool, error) { return p(r), nil }

func (r *run) insertProbes(chain transform.Chain, steps map[string]hide.Step) transform.Chain {
	probed := transform.Chain{{Transform: probe(func(*transform.Record) bool {
		r.hidden = make([][]string, len(r.result.Columns))
		return true
	})}}
	for _, step := range chain {
		s := steps[step.Name]
		ifApplies := func(p probe) transform.Step {
			return transform.Step{Transform: p, Predicate: step.Predicate, Negate: step.Negate}
		}
		script := ifApplies(func(record *transform.Record) bool { return r.noteScript(step, s, record) })
		switch s.Kind {
		case hide.DropsRecords: // a filter that fails must not conceal the later steps
			probed = append(probed, script)
		case hide.RoutesRecords:
			probed = append(probed, script, step)
		case hide.RemovesFields, hide.MasksKey, hide.MasksValue:
			before, after := r.probeFields(s)
			probed = append(probed, ifApplies(before), step, transform.Step{Transform: after})
		default:
			probed = append(probed, step)
		}
	}
	return probed
}

// noteScript records the inputs of a filter or router, and reports whether some rows pass it.
func (r *run) noteScript(step transform.Step, s hide.Step, record *transform.Record) bool {
	e := transform.Chain{step}.Explore(*record, r.sample, compileNothing)
	for i, n := range r.trace(e.Conditions...) {
		if c := &r.result.Columns[i]; n > 0 && !slices.Contains(c.ReadBy, s.Property) {
			c.ReadBy = append(c.ReadBy, s.Property)
		}
	}
	mayDrop := s.Kind == hide.DropsRecords && !record.IsTombstone() && (e.Drops || len(e.Conditions) > 0)
	if mayDrop && !slices.Contains(r.result.Filters, s.Property) {
		for _, counts := range []bool{true, s.Quotes(r.id.Name), s.Quotes(r.id.Database)} {
			if counts {
				r.result.Filters = append(r.result.Filters, s.Property)
			}
		}
	}
	return len(e.Branches)+len(e.Errors) > 0
}

// probeFields returns the probes that surround a step which masks or removes fields.
func (r *run) probeFields(s hide.Step) (before, after probe) {
	var input []int // nil unless the step applies
	before = func(record *transform.Record) bool {
		input = r.traceRecord(record)
		return true
	}
	return before, func(record *transform.Record) bool {
		if input == nil {
			return true
		}
		if masked := map[hide.StepKind]**shape.Node{hide.MasksKey: &record.Key, hide.MasksValue: &record.Value}[s.Kind]; masked != nil {
			*masked = r.freeze(*masked, s.Fields)
		}
		for i, n := range r.traceRecord(record) {
			r.hidden[i] = append(r.hidden[i], slices.Repeat([]string{s.Property}, max(0, input[i]-n))...)
			if c := &r.result.Columns[i]; len(r.hidden[i]) > len(c.HiddenBy) {
				c.HiddenBy = r.hidden[i]
			}
		}
		input = nil
		return true
	}
}

// freeze replaces masked fields with constants. A mask reads its column, but only to keep a NULL.
func (r *run) freeze(n *shape.Node, fields []string) *shape.Node {
	if n == nil || n.Parts == nil {
		return n
	}
	frozen := &shape.Node{Schema: n.Schema, Parts: slices.Clone(n.Parts)}
	for i, part := range n.Parts {
		if slices.Contains(fields, n.Schema.Fields[i].Name) {
			v, _ := part.Value(r.sample) // a mask that fails publishes nothing
			frozen.Parts[i] = &shape.Node{Schema: part.Schema, Source: shape.Constant{Value: v.Clone()}}
		}
	}
	return frozen
}

// countedReading counts the reads of a column.
type countedReading struct {
	run    *run
	column *shape.Column
}

func (c countedReading) Read(v *event.Value, room *shape.Arena) shape.Value {
	if c.run.reads != nil {
		c.run.reads[c.column.Index]++
	}
	return c.column.Reading.Read(v, room)
}

func (r *run) instrument(n *shape.Node) *shape.Node {
	if n == nil {
		return nil
	}
	counted := &shape.Node{Schema: n.Schema, Source: n.Source}
	if c, ok := n.Source.(*shape.Column); ok {
		column := *c
		column.Reading, counted.Source = countedReading{r, c}, &column
	}
	for _, part := range n.Parts {
		counted.Parts = append(counted.Parts, r.instrument(part))
	}
	return counted
}

func (r *run) traceRecord(record *transform.Record) []int {
	nodes := []*shape.Node{record.Key, record.Value}
	for _, h := range record.Headers {
		nodes = append(nodes, h.Value)
	}
	return r.trace(nodes...)
}

// trace returns how often the nodes, which may be nil, read each column.
func (r *run) trace(nodes ...*shape.Node) []int {
	reads := make([]int, len(r.result.Columns))
	r.reads = reads
	r.evaluate(nodes)
	r.reads = nil
	return reads
}

func (r *run) evaluate(nodes []*shape.Node) {
	for _, n := range nodes {
		if n == nil {
			continue
		}
		switch from := n.Source.(type) { //nolint:gochecksumtype // the other sources read no column
		case *shape.Column:
			r.reads[from.Index]++
		case shape.Computed:
			_, _ = from(r.sample) // only the reads matter
		}
		r.evaluate(n.Parts)
	}
}
