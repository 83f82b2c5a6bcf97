package pipeline

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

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
	Reads *atomic.Int64 // counts the snapshot rows; may be nil
}

// recheckInterval is how long a table stays withheld without DDL, because an operator can also end the cause in Kafka.
const recheckInterval = time.Minute

// withheldPlan writes no records. It returns the number of rows, from which a split transaction resumes.
type withheldPlan struct {
	*Withheld
	marks *mark.Recorder
	since time.Time
}

// Append implements [format.Plan].
func (p withheldPlan) Append(b *format.Batch, r *event.Rows) (int, error) {
	p.marks.Repeat(p.Cause, p.Text, func() string { return txnIDOf(r) })
	b.Dropped = 0
	n, err := countRows(r)
	if r.Op == event.Read && p.Reads != nil {
		p.Reads.Add(n)
	}
	return int(n), err
}

// needsRecheck reports whether the plan has withheld its table for recheckInterval.
func (p tablePlan) needsRecheck() bool {
	withheld, ok := p.Plan.(withheldPlan)
	return ok && time.Since(withheld.since) >= recheckInterval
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
	return withheldPlan{withheld, p.Marks, time.Now()}, nil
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
	if _, ok := p.plans[r.Table].Plan.(withheldPlan); ok && err == nil {
		delete(p.plans, r.Table) // otherwise the next row would undo the repair
	}
	r.Response.Unavailable = err != nil
	return err
}
