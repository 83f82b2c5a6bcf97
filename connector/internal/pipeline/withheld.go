package pipeline

import (
	"context"
	"errors"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Withholder selects the tables that get a mark instead of records, because their records would stop the
// connector. Both methods return nil for the other tables.
type Withholder interface {
	// CheckTopic precedes the compilation of a table version, and each repair. It may wait for the sink.
	CheckTopic(ctx context.Context, t *schema.Table) (*Withheld, error)
	// CheckError receives the error of that compilation.
	CheckError(t *schema.Table, err error) *Withheld
}

// Withheld is the mark of a table whose rows are not published.
type Withheld struct {
	Cause mark.Cause
	Text  string
}

// withheldPlan counts rows as a filter that drops them would, so that a split transaction resumes alike.
type withheldPlan struct {
	*Withheld
	marks *mark.Recorder
}

// Append implements [format.Plan].
func (p withheldPlan) Append(b *format.Batch, r *event.Rows) (int, error) {
	p.marks.Repeat(p.Cause, p.Text, func() string { return txnIDOf(r) })
	b.Dropped = 0
	n, err := countRows(r)
	return int(n), err
}

// compileOrWithhold returns the result of compile, or a plan without records.
func (p *pipeline) compileOrWithhold(ctx context.Context, t *schema.Table, compile func() (format.Plan, error)) (format.Plan, error) {
	if p.Withholder == nil {
		return compile()
	}
	withheld, err := p.Withholder.CheckTopic(ctx, t)
	if err != nil {
		return nil, err
	}
	if withheld == nil {
		plan, err := compile()
		if withheld = p.Withholder.CheckError(t, err); withheld == nil {
			return plan, err
		}
	}
	return withheldPlan{withheld, p.Marks}, nil
}

// checkRepairTopic returns an error if the topic would reject the records of a repair.
func (p *pipeline) checkRepairTopic(ctx context.Context, r *Repair) error {
	if p.Withholder == nil {
		return nil
	}
	withheld, err := p.Withholder.CheckTopic(ctx, r.Table)
	if withheld != nil {
		return errors.New(withheld.Text)
	}
	r.Response.Unavailable = err != nil
	return err
}
