package transform

import (
	"maps"
	"slices"
	"strings"

	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Exploration describes what a chain does to the records of one template.
type Exploration struct {
	Branches []Branch
	// Fields maps each field that a step names to whether the step's input contains it.
	Fields map[FieldUse]bool
	// Errors lists the failures that are not caused by an invalid value in a row.
	Errors []error
	// Incomplete is true if the chain has too many branches to follow.
	Incomplete bool
	// Drops is true if a branch produces no record.
	Drops bool
	// Conditions lists the values that select a branch.
	Conditions []*shape.Node
	// Routes is true if ContentBasedRouter reads a value that varies between records.
	Routes bool
	// Outbox and Shortens are true if EventRouter and EnforceRecordSize apply, respectively.
	Outbox, Shortens bool
}

// Branch is one possible result of a chain.
type Branch struct {
	Record

	RowTopic bool // the topic is derived from the sample row
}

// FieldUse is a field that the options or the script of a step name.
type FieldUse struct {
	Step, Field string
	Hides       bool // the step masks or removes the field
}

// maxRuns limits how often [Chain.Explore] runs the chain.
const maxRuns = 256

// Explore runs the chain on r for both results of each condition on row values, and for each topic
// that a script names. Other row values come from sample. It calls compile with the answers of each
// branch that produces a record.
func (chain Chain) Explore(r Record, sample *shape.Row, compile func(answers []shape.Value) error) Exploration {
	e := explorer{chain: chain, input: r, sample: sample, compile: compile}
	e.Fields = map[FieldUse]bool{}
	e.follow(nil, false)
	return e.Exploration
}

type explorer struct {
	Exploration

	chain   Chain
	input   Record
	sample  *shape.Row
	compile func([]shape.Value) error
	runs    int
	step    *Step // the step that ran last
}

// follow explores the branches that start with answers. sampled is true if they contain a string
// from the sample row.
func (e *explorer) follow(answers []shape.Value, sampled bool) {
	if e.runs++; e.runs > maxRuns {
		e.Incomplete = true
		return
	}
	r, c := e.input, Context{Answers: answers}
	r.Headers = slices.Clone(r.Headers)
	c.observe = func(s *Step, r *Record, applies bool) {
		if applies {
			e.noteStep(s, r)
		}
		// A predicate may match the topics of other rows.
		e.step = s
		if applies || (sampled && c.RowTopic != nil) {
			if err := e.noteFields(s, r); err != nil && applies {
				e.noteError(&StepError{Name: s.Name, Err: err})
			}
		}
	}
	keep, err := e.chain.Apply(&c, &r)
	e.noteError(err)
	if c.Asked != nil {
		e.Conditions = append(e.Conditions, &shape.Node{Source: c.Asked})
		choices, fixed := e.chooseAnswers(c.Asked)
		for i, answer := range choices {
			e.follow(append(slices.Clip(answers), answer), sampled || (i >= fixed && answer.Kind == shape.String))
		}
	}
	if !keep {
		e.Drops = e.Drops || c.Asked == nil
		return
	}
	e.noteError(e.compile(answers))
	e.evaluate(r.Key, r.Value, r.Partition, r.Timestamp)
	for _, h := range r.Headers {
		e.evaluate(h.Value)
	}
	e.Branches = append(e.Branches, Branch{r, sampled && c.RowTopic != nil})
}

// noteStep records the effects of a step that the sample row may not reveal.
func (e *explorer) noteStep(s *Step, r *Record) {
	switch t := s.currentTransform().(type) {
	case *outbox:
		e.Outbox = e.Outbox || r.IsEnvelope()
	case *recordSize:
		e.Shortens = true
	case *filter:
		e.Conditions = append(e.Conditions, t.reads(r)...)
	case *contentRouter:
		e.Routes = e.Routes || len(t.reads(r)) > 0
	}
}

// chooseAnswers returns the answers to explore. The first fixed of them are independent of the sample.
func (e *explorer) chooseAnswers(question shape.Computed) (answers []shape.Value, fixed int) {
	v, err := question(e.sample)
	e.noteError(err)
	if v.Kind == shape.Boolean {
		return []shape.Value{shape.Flag(false), shape.Flag(true)}, 2
	}
	switch t := e.step.currentTransform().(type) {
	case *filter:
		answers = []shape.Value{shape.Flag(true)}
	case *contentRouter:
		for _, topic := range t.expression.LiteralResults() {
			answers = append(answers, shape.Text(topic))
		}
		if err != nil {
			v, err = shape.Text("sample"), nil
		}
	}
	fixed = len(answers)
	if err == nil && !slices.ContainsFunc(answers, func(a shape.Value) bool { return a.Equal(&v) }) {
		answers = append(answers, v.Clone())
	}
	return answers, fixed
}

// evaluate finds the errors that a transform reports only when it computes a value.
func (e *explorer) evaluate(nodes ...*shape.Node) {
	for _, n := range nodes {
		if n == nil {
			continue
		}
		if compute, ok := n.Source.(shape.Computed); ok {
			_, err := compute(e.sample)
			e.noteError(err)
		}
		e.evaluate(n.Parts...)
	}
}

func (e *explorer) noteError(err error) {
	if err != nil && !rowerror.Is(err) {
		e.Errors = append(e.Errors, err)
	}
}

// noteFields records the fields that a step names. It omits those without which the step fails for
// every row.
func (e *explorer) noteFields(s *Step, r *Record) error {
	note := func(field string, hides, exists bool) {
		use := FieldUse{s.Name, field, hides}
		e.Fields[use] = e.Fields[use] || exists
	}
	noteAll := func(n *shape.Node, hides bool, fields ...string) {
		for _, field := range fields {
			if n != nil && field != "" {
				note(field, hides, n.Schema.Field(field) != nil)
			}
		}
	}
	switch t := s.currentTransform().(type) {
	case *maskField:
		noteAll(t.nonNullNode(r), true, t.fields...)
	case *replaceField:
		noteAll(t.nonNullNode(r), true, t.exclude...)
		noteAll(t.nonNullNode(r), false, slices.AppendSeq(slices.Clone(t.include), maps.Keys(t.renames))...)
	case *castTypes:
		noteAll(t.nonNullNode(r), false, slices.Collect(maps.Keys(t.fields))...)
	case *timestampConverter:
		noteAll(t.nonNullNode(r), false, t.field)
	case *headerFrom:
		noteAll(t.nonNullNode(r), false, t.fields...)
	case interface {
		inspect(*Record, func(string, bool)) error
	}:
		return t.inspect(r, func(field string, exists bool) { note(field, false, exists) })
	default:
		if r.IsEnvelope() {
			noteAll(r.Value.Field(envelopeAfter), false, namedColumns(t, r)...)
		}
	}
	return nil
}

// namedColumns returns the columns that a transform of change events names.
func namedColumns(t Transform, r *Record) (columns []string) {
	addPath := func(path ...string) {
		if len(path) > 1 && slices.Contains([]string{"change", envelopeBefore, envelopeAfter}, path[0]) {
			columns = append(columns, path[1])
		}
	}
	switch t := t.(type) {
	case *partitionRouting:
		for _, path := range t.paths {
			addPath(path...)
		}
	case *unwrap:
		for _, ref := range slices.Concat(t.fields, t.headers) {
			addPath(ref.parent, ref.field)
		}
	case *outbox:
		for _, p := range t.placements {
			columns = append(columns, p.column)
		}
	case *timezone:
		listed, _ := listedFields(parseZoneRules(t.items, isZoneScope), r)
		for _, name := range listed {
			if parent, field, ok := strings.Cut(name, "."); ok && hasTimestamps(parent) {
				addPath(parent, field)
			} else {
				columns = append(columns, name)
			}
		}
	}
	return columns
}

func (t *script) inspect(r *Record, visit func(field string, exists bool)) error {
	if applies, _, err := t.shouldEvaluate(r); !applies {
		return err
	}
	return t.annotateError(t.expression.Inspect(scriptInput(r), visit))
}

// reads returns the variable fields of r that the script may read.
func (t *script) reads(r *Record) []*shape.Node {
	if applies, _, _ := t.shouldEvaluate(r); !applies { // inspect reports the error
		return nil
	}
	return t.expression.Reads(scriptInput(r))
}
